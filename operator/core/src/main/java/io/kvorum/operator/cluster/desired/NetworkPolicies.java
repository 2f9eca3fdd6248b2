package io.kvorum.operator.cluster.desired;

import io.fabric8.kubernetes.api.model.IntOrString;
import io.fabric8.kubernetes.api.model.LabelSelector;
import io.fabric8.kubernetes.api.model.LabelSelectorBuilder;
import io.fabric8.kubernetes.api.model.networking.v1.IPBlockBuilder;
import io.fabric8.kubernetes.api.model.networking.v1.NetworkPolicy;
import io.fabric8.kubernetes.api.model.networking.v1.NetworkPolicyBuilder;
import io.fabric8.kubernetes.api.model.networking.v1.NetworkPolicyEgressRule;
import io.fabric8.kubernetes.api.model.networking.v1.NetworkPolicyIngressRule;
import io.fabric8.kubernetes.api.model.networking.v1.NetworkPolicyPeer;
import io.fabric8.kubernetes.api.model.networking.v1.NetworkPolicyPort;
import io.kvorum.operator.cluster.member.PodConfig;
import io.kvorum.operator.cluster.state.InitialBootstrap;
import io.kvorum.operator.crd.BackupSpec;
import io.kvorum.operator.crd.BootstrapSpec;
import io.kvorum.operator.crd.InjectionSpec;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.NetworkPolicySpec;
import io.kvorum.operator.shared.keys.BackupKeys;
import io.kvorum.operator.shared.keys.ClusterKeys;
import io.kvorum.operator.shared.keys.InjectionKeys;
import io.kvorum.operator.shared.objects.Names;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The NetworkPolicies of a cluster: one for its members and, with egress, one for its Jobs. */
public final class NetworkPolicies {
  private static final String NAMESPACE_NAME = "kubernetes.io/metadata.name";
  private static final Pattern ENDPOINT_PORT = Pattern.compile("https?://[^/]*:([0-9]{1,5})(/.*)?");
  private static final int HTTP = 80;
  private static final int HTTPS = 443;

  /** OpenShift's DNS pods listen on 5353, and a policy sees the pod's port, not the Service's. */
  private static final List<NetworkPolicyPort> DNS =
      List.of(port("UDP", 53), port("TCP", 53), port("UDP", 5353), port("TCP", 5353));

  private NetworkPolicies() {}

  /**
   * Returns the policies that the spec asks for.
   *
   * @param operatorNamespace empty if it is unknown; the operator's pods are then let in from any
   */
  public static List<NetworkPolicy> wanted(KvorumCluster cluster, String operatorNamespace) {
    NetworkPolicySpec spec = cluster.getSpec().networkPolicy();
    if (spec == null || !spec.enabled()) {
      return List.of();
    }
    NetworkPolicy members = members(cluster, spec, operatorNamespace);
    return spec.egress() ? List.of(members, jobs(cluster)) : List.of(members);
  }

  /** Returns the policies that have to be deleted if they exist, without their rules. */
  public static List<NetworkPolicy> unwanted(KvorumCluster cluster) {
    return Stream.of("members", "jobs")
        .skip(wanted(cluster, "").size())
        .map(suffix -> named(cluster, suffix).build())
        .toList();
  }

  private static NetworkPolicy members(
      KvorumCluster cluster, NetworkPolicySpec spec, String operatorNamespace) {
    List<NetworkPolicyPeer> clients = new ArrayList<>();
    clients.add(operator(operatorNamespace));
    clients.add(local(jobPods(cluster)));
    clients.addAll(agents(cluster));
    clients.addAll(spec.clients().isEmpty() ? List.of(local(new LabelSelector())) : spec.clients());
    List<NetworkPolicyPeer> scrapers =
        spec.metrics().isEmpty()
            ? List.of(new NetworkPolicyPeer(null, new LabelSelector(), null))
            : Stream.concat(spec.metrics().stream(), Stream.of(operator(operatorNamespace)))
                .toList();
    return named(cluster, "members")
        .withNewSpec()
        .withPodSelector(memberPods(cluster))
        .withPolicyTypes(spec.egress() ? List.of("Ingress", "Egress") : List.of("Ingress"))
        .withIngress(
            new NetworkPolicyIngressRule(
                List.of(local(memberPods(cluster))),
                tcp(PodConfig.PEER_PORT, PodConfig.CLIENT_PORT)),
            new NetworkPolicyIngressRule(clients, tcp(PodConfig.CLIENT_PORT)),
            new NetworkPolicyIngressRule(scrapers, tcp(PodConfig.METRICS_PORT)))
        // A member's init container reads the bucket during a restore.
        .withEgress(
            spec.egress()
                ? egress(
                    cluster, tcp(PodConfig.PEER_PORT, PodConfig.CLIENT_PORT), sourcePorts(cluster))
                : List.of())
        .endSpec()
        .build();
  }

  private static NetworkPolicy jobs(KvorumCluster cluster) {
    return named(cluster, "jobs")
        .withNewSpec()
        .withPodSelector(jobPods(cluster))
        .withPolicyTypes("Egress")
        .withEgress(egress(cluster, tcp(PodConfig.CLIENT_PORT), List.of()))
        .endSpec()
        .build();
  }

  private static List<NetworkPolicyEgressRule> egress(
      KvorumCluster cluster,
      List<NetworkPolicyPort> memberPorts,
      List<NetworkPolicyPort> otherPorts) {
    List<NetworkPolicyPort> anywhere = new ArrayList<>(DNS);
    anywhere.addAll(bucketPorts(cluster));
    anywhere.addAll(otherPorts);
    return Stream.concat(
            Stream.of(
                new NetworkPolicyEgressRule(memberPorts, List.of(local(memberPods(cluster)))),
                new NetworkPolicyEgressRule(anywhere, List.of())),
            buckets(cluster).flatMap(NetworkPolicies::identityEndpoints).distinct())
        .toList();
  }

  /** Where a pod without static credentials gets a token. */
  private static Stream<NetworkPolicyEgressRule> identityEndpoints(BackupSpec.Destination bucket) {
    if (!bucket.credentialsSecretRef().isEmpty()) {
      return Stream.empty();
    }
    if (bucket.gcs() != null) {
      // GKE's metadata server, with and without Dataplane V2.
      return Stream.of(
          to(tcp(HTTP, 8080), "169.254.169.254/32"), to(tcp(987, 988), "169.254.169.252/32"));
    }
    // AWS STS and Microsoft Entra ID have no fixed addresses, but the EKS Pod Identity agent has.
    return bucket.s3() == null
        ? Stream.of(to(tcp(HTTPS)))
        : Stream.of(to(tcp(HTTPS)), to(tcp(HTTP), "169.254.170.23/32", "fd00:ec2::23/128"));
  }

  private static NetworkPolicyEgressRule to(List<NetworkPolicyPort> ports, String... networks) {
    return new NetworkPolicyEgressRule(
        ports,
        Stream.of(networks)
            .map(cidr ->
                new NetworkPolicyPeer(new IPBlockBuilder().withCidr(cidr).build(), null, null))
            .toList());
  }

  /** A policy cannot name a host, so it opens a bucket's port to every address. */
  private static List<NetworkPolicyPort> bucketPorts(KvorumCluster cluster) {
    return buckets(cluster)
        .map(bucket -> port("TCP", portOf(bucket.endpoint())))
        .distinct()
        .toList();
  }

  private static Stream<BackupSpec.Destination> buckets(KvorumCluster cluster) {
    return Stream.of(
            Optional.ofNullable(cluster.getSpec().backup()).map(BackupSpec::destination),
            InitialBootstrap.of(cluster)
                .map(BootstrapSpec::recovery)
                .map(BootstrapSpec.Recovery::source),
            InitialBootstrap.of(cluster)
                .map(BootstrapSpec::etcdSnapshot)
                .map(BootstrapSpec.EtcdSnapshot::source))
        .flatMap(Optional::stream)
        .filter(destination -> destination.pvc() == null);
  }

  /** The ports of a standby's source. They stay open after the promotion, for a failback. */
  private static List<NetworkPolicyPort> sourcePorts(KvorumCluster cluster) {
    return Stream.ofNullable(cluster.getSpec().standby())
        .flatMap(standby -> standby.endpoints().stream())
        .map(endpoint -> port("TCP", portOf(endpoint)))
        .distinct()
        .toList();
  }

  private static int portOf(String endpoint) {
    Matcher port = ENDPOINT_PORT.matcher(endpoint);
    if (port.matches()) {
      return Integer.parseInt(port.group(1));
    }
    return endpoint.startsWith("http://") ? HTTP : HTTPS;
  }

  private static NetworkPolicyPeer operator(String namespace) {
    return new NetworkPolicyPeer(
        null,
        matching(namespace.isEmpty() ? Map.of() : Map.of(NAMESPACE_NAME, namespace)),
        matching(Map.of("app.kubernetes.io/name", "kvorum-operator")));
  }

  /** The pods that ask for an agent, in the namespaces that spec.injection admits. */
  private static List<NetworkPolicyPeer> agents(KvorumCluster cluster) {
    InjectionSpec injection = cluster.getSpec().injection();
    if (!injection.enabled()) {
      return List.of();
    }
    List<String> namespaces =
        Stream.concat(
                Stream.of(cluster.getMetadata().getNamespace()),
                injection.namespaces().stream().map(InjectionSpec.Allowed::name))
            .distinct()
            .toList();
    LabelSelector admitted =
        new LabelSelectorBuilder()
            .addNewMatchExpression()
            .withKey(NAMESPACE_NAME)
            .withOperator("In")
            .withValues(namespaces)
            .endMatchExpression()
            .build();
    return List.of(
        new NetworkPolicyPeer(null, admitted, having(InjectionKeys.INJECT.name()).build()));
  }

  private static LabelSelector memberPods(KvorumCluster cluster) {
    return having(ClusterKeys.MEMBER.name())
        .addToMatchLabels(ClusterKeys.CLUSTER.name(), cluster.getMetadata().getName())
        .build();
  }

  private static LabelSelector jobPods(KvorumCluster cluster) {
    return having(BackupKeys.BACKUP_JOB.name())
        .addToMatchLabels(Names.INSTANCE, cluster.getMetadata().getName())
        .build();
  }

  private static LabelSelectorBuilder having(String label) {
    return new LabelSelectorBuilder()
        .addNewMatchExpression()
        .withKey(label)
        .withOperator("Exists")
        .endMatchExpression();
  }

  private static LabelSelector matching(Map<String, String> labels) {
    return new LabelSelectorBuilder().withMatchLabels(labels).build();
  }

  /** Returns the pods of the cluster's namespace that match. */
  private static NetworkPolicyPeer local(LabelSelector pods) {
    return new NetworkPolicyPeer(null, null, pods);
  }

  private static List<NetworkPolicyPort> tcp(Integer... ports) {
    return Stream.of(ports).map(port -> port("TCP", port)).toList();
  }

  private static NetworkPolicyPort port(String protocol, int port) {
    return new NetworkPolicyPort(null, new IntOrString(port), protocol);
  }

  private static NetworkPolicyBuilder named(KvorumCluster cluster, String suffix) {
    String name = cluster.getMetadata().getName();
    return new NetworkPolicyBuilder()
        .withNewMetadata()
        .withName(name + "-" + suffix)
        .withNamespace(cluster.getMetadata().getNamespace())
        .withLabels(Names.labels(name))
        .endMetadata();
  }
}
