package io.kvorum.operator.process;

import io.kvorum.operator.crd.ImageSpec;
import io.kvorum.operator.injection.dns.ClusterDns;
import io.kvorum.operator.injection.kubernetes.webhook.Admission.FailurePolicy;
import io.kvorum.operator.shared.objects.Defaults;
import io.kvorum.operator.shared.objects.RestoreSources;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;

/**
 * How this operator was installed.
 *
 * @param namespaces namespaces to watch, empty for all
 * @param instance name of this pod
 * @param leaseNamespace where the lease is, empty to go without a lease (outside of Kubernetes)
 * @param webhookService name of the Service that API servers find the webhook by, empty to go without a webhook; its objects are named after it
 * @param webhookPort where the webhook listens
 * @param updatesKinds the operator brings the definitions of its kinds up to date when it starts
 * @param dnsNameservers the cluster's DNS servers, or none to take those of the operator's pod
 * @param dnsSearches the nodes' search domains, or none to take those of the operator's pod
 * @param publicLease every user may read the lease
 * @param failurePolicy what the webhook does with a pod that cannot get its agent
 * @param repairsAgents whether the operator evicts pods that have no working agent
 */
public record Settings(
    Set<String> namespaces, Defaults defaults, String instance, String leaseNamespace, String webhookService, int webhookPort, boolean updatesKinds,
    List<String> dnsNameservers, List<String> dnsSearches, boolean publicLease, FailurePolicy failurePolicy, boolean repairsAgents) {

  /**
   * From the environment: KVORUM_NAMESPACES (by commas), KVORUM_IMAGE_REPOSITORY, KVORUM_IMAGE_DIGESTS (VERSION@DIGEST by commas), KVORUM_IMAGE_PULL_SECRETS (by
   * commas), KVORUM_IMAGE_ARCHITECTURE, KVORUM_ASSIGNED_USERS (true where the platform gives pods their users, auto for "on OpenShift"), KVORUM_CLUSTER_DOMAIN, KVORUM_WEBHOOK_SERVICE, KVORUM_WEBHOOK_PORT, KVORUM_UPDATE_KINDS,
   * KVORUM_AGENT_REPOSITORY, KVORUM_AGENT_DIGESTS, KVORUM_DNS_NAMESERVERS and KVORUM_DNS_SEARCHES (by commas), KVORUM_WEBHOOK_FAILURE_POLICY (Ignore or Fail),
   * KVORUM_REPAIR_AGENTS, KVORUM_PUBLIC_LEASE, POD_NAME, POD_NAMESPACE.
   */
  public static Settings of(Map<String, String> environment, BooleanSupplier onOpenShift) {
    String users = environment.get("KVORUM_ASSIGNED_USERS");
    boolean assignedUsers = "auto".equals(users) ? onOpenShift.getAsBoolean() : Boolean.parseBoolean(users);
    ImageSpec agents = new ImageSpec(environment.get("KVORUM_AGENT_REPOSITORY"), digests(environment, "KVORUM_AGENT_DIGESTS"), null, null);
    Defaults defaults =
        new Defaults(
            environment.getOrDefault("KVORUM_IMAGE_REPOSITORY", "kvorum/kvorum"), environment.getOrDefault("KVORUM_CLUSTER_DOMAIN", "cluster.local"),
            digests(environment, "KVORUM_IMAGE_DIGESTS"), entries(environment, "KVORUM_IMAGE_PULL_SECRETS"), assignedUsers,
            environment.getOrDefault("KVORUM_IMAGE_ARCHITECTURE", ""), agents);
    return new Settings(
        Set.copyOf(entries(environment, "KVORUM_NAMESPACES")), defaults, environment.getOrDefault("POD_NAME", "kvorum-operator"),
        environment.getOrDefault("POD_NAMESPACE", ""), environment.getOrDefault("KVORUM_WEBHOOK_SERVICE", ""),
        Integer.parseInt(environment.getOrDefault("KVORUM_WEBHOOK_PORT", "8443")), Boolean.parseBoolean(environment.get("KVORUM_UPDATE_KINDS")),
        entries(environment, "KVORUM_DNS_NAMESERVERS"), entries(environment, "KVORUM_DNS_SEARCHES"), Boolean.parseBoolean(environment.get("KVORUM_PUBLIC_LEASE")),
        "Fail".equals(environment.get("KVORUM_WEBHOOK_FAILURE_POLICY")) ? FailurePolicy.FAIL : FailurePolicy.IGNORE, Boolean.parseBoolean(environment.get("KVORUM_REPAIR_AGENTS")));
  }

  /** Reads KVORUM_RESTORE_SOURCES. A mistyped value must not lift the restriction, so it stops the operator. */
  static RestoreSources restoreSources(Map<String, String> environment) {
    String value = environment.getOrDefault("KVORUM_RESTORE_SOURCES", "Any");
    return switch (value) {
      case "Any" -> RestoreSources.ANY;
      case "Own" -> RestoreSources.OWN;
      default -> throw new IllegalArgumentException("KVORUM_RESTORE_SOURCES is \"" + value + "\"; set it to Any or Own");
    };
  }

  /** Returns the DNS settings of pods, given the resolv.conf of the operator's own pod. */
  ClusterDns clusterDns(String resolvConf) {
    return ClusterDns.fromResolvConf(resolvConf, leaseNamespace).overriddenBy(dnsNameservers, dnsSearches, defaults.clusterDomain());
  }

  private static Map<String, String> digests(Map<String, String> environment, String name) {
    return entries(environment, name).stream().map(one -> one.split("@", 2)).collect(Collectors.toMap(one -> one[0], one -> one[1]));
  }

  private static List<String> entries(Map<String, String> environment, String name) {
    return Arrays.stream(environment.getOrDefault(name, "").split(",")).map(String::strip).filter(entry -> !entry.isEmpty()).distinct().toList();
  }
}
