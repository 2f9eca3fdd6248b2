package io.kvorum.operator.injection.pod;

import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.PodDNSConfig;
import io.fabric8.kubernetes.api.model.PodDNSConfigBuilder;
import io.fabric8.kubernetes.api.model.PodDNSConfigOption;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.kvorum.operator.injection.dns.ClusterDns;
import io.kvorum.operator.injection.dns.IpAddresses;
import io.kvorum.operator.injection.pod.Outcome.Operation;
import io.kvorum.operator.shared.keys.InjectionKeys;
import io.kvorum.operator.users.identity.AgentContainer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Makes the agent the resolver of its pod.
 *
 * <p>Only {@code dnsPolicy: None} can put a nameserver before the cluster's. So this class computes
 * the {@code resolv.conf} that the kubelet would have written, keeps its search domains and
 * options, and hands its nameservers to the agent. If it cannot compute that file, the pod keeps
 * its DNS settings.
 *
 * <p>The agent is the only nameserver by default. musl asks all nameservers at once, and would take
 * the cluster's NXDOMAIN for a registered service whenever that arrives first.
 *
 * @param upstreams the nameservers that the pod would have had
 * @param config the pod's new {@code dnsConfig}
 */
record PodResolver(List<String> upstreams, PodDNSConfig config) {
  /** A {@code resolv.conf} cannot name another port. */
  static final int PORT = 53;

  /** Pods have this address on their loopback interface in IPv6-only clusters too. */
  static final String ADDRESS = "127.0.0.1";

  private static final String FORWARD = "--dns-forward=";

  private static final String NAMESERVERS = "/spec/dnsConfig/nameservers";
  private static final String LOOP =
      "Istio's DNS proxy would send the agent's queries back to the agent; set"
          + " ISTIO_META_DNS_CAPTURE to false in the annotation proxy.istio.io/config";

  // The API server rejects a dnsConfig above these limits.
  private static final int NAMESERVERS_MAX = 3;
  private static final int SEARCHES_MAX = 32;
  private static final int SEARCH_CHARACTERS_MAX = 2048;

  /** Kubernetes 1.30 accepts only such search domains in a pod, although a node can have others. */
  private static final Pattern SEARCH =
      Pattern.compile(
          "(?=.{1,253}$)[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*");

  /**
   * Returns the pod's new settings.
   *
   * @param fallback whether the previous nameservers follow the agent
   * @return empty, after a warning, if the agent cannot be the pod's resolver
   */
  static Optional<PodResolver> of(
      PodSpec spec,
      String namespace,
      ClusterDns cluster,
      boolean fallback,
      Consumer<String> warnings) {
    PodDNSConfig original = original(spec, namespace, cluster);
    Optional<String> obstacle =
        obstacleInPod(spec)
            .or(() -> obstacleInCluster(spec, namespace, cluster))
            .or(() -> obstacleInSettings(original))
            .or(() ->
                Optional.of(LOOP)
                    .filter(_ -> ServiceMesh.capturesForwardedQueries(spec, fallback)));
    if (obstacle.isPresent()) {
      warnings.accept(InjectionKeys.DNS + " is ignored, because " + obstacle.get());
      return Optional.empty();
    }
    boolean rotates = hasOption(original.getOptions(), "rotate");
    if (fallback && rotates) {
      warnings.accept(
          InjectionKeys.DNS_FALLBACK
              + " is ignored, because the option rotate would send queries for services to the"
              + " other nameservers; remove that option from dnsConfig");
    }
    containers(spec)
        .filter(PodResolver::hasOwnResolvConf)
        .forEach(container ->
            warnings.accept(
                InjectionKeys.DNS
                    + " does not affect the container "
                    + container.getName()
                    + ", because it mounts its own /etc/resolv.conf"));
    List<String> upstreams = original.getNameservers();
    List<String> nameservers = afterAgent(fallback && !rotates ? upstreams : List.of());
    return Optional.of(
        new PodResolver(
            upstreams, new PodDNSConfigBuilder(original).withNameservers(nameservers).build()));
  }

  /** Merges the policy's settings with the pod's {@code dnsConfig}, as the kubelet does. */
  private static PodDNSConfig original(PodSpec spec, String namespace, ClusterDns cluster) {
    PodDNSConfig own = Objects.requireNonNullElseGet(spec.getDnsConfig(), PodDNSConfig::new);
    boolean clusterFirst = !"None".equals(spec.getDnsPolicy());
    List<PodDNSConfigOption> options = new ArrayList<>(own.getOptions());
    if (clusterFirst && !hasOption(options, "ndots")) {
      options.addFirst(new PodDNSConfigOption("ndots", "5"));
    }
    List<String> nameservers = clusterFirst ? cluster.nameservers() : List.of();
    List<String> searches = clusterFirst ? cluster.searches(namespace) : List.of();
    return new PodDNSConfigBuilder()
        .withNameservers(merge(nameservers, own.getNameservers()).limit(NAMESERVERS_MAX).toList())
        .withSearches(merge(searches, own.getSearches()).toList())
        .withOptions(options)
        .build();
  }

  private static Optional<String> obstacleInPod(PodSpec spec) {
    if (Boolean.TRUE.equals(spec.getHostNetwork())) {
      return Optional.of("the pod uses its host's network, where port 53 belongs to the node");
    }
    if ("Default".equals(spec.getDnsPolicy())) {
      return Optional.of(
          "dnsPolicy Default uses the node's nameservers, which the operator does not know; use"
              + " ClusterFirst, or None with dnsConfig");
    }
    return containers(spec)
        .filter(one ->
            one.getPorts().stream().anyMatch(p -> Objects.equals(p.getContainerPort(), PORT)))
        .findFirst()
        .map(one ->
            "the container " + one.getName() + " uses port 53; use " + InjectionKeys.DNS_PORT)
        .or(() -> UnprivilegedPorts.obstacle(spec, PORT));
  }

  private static Optional<String> obstacleInCluster(
      PodSpec spec, String namespace, ClusterDns cluster) {
    if ("None".equals(spec.getDnsPolicy())) {
      return Optional.empty();
    }
    if (cluster.nameservers().isEmpty()) {
      return Optional.of(
          "the operator does not know the cluster's DNS servers; set the chart value"
              + " injection.dns.nameservers");
    }
    return cluster.searches(namespace).stream()
        .filter(search -> !SEARCH.matcher(search).matches())
        .findFirst()
        .map(search ->
            "a pod cannot name the search domain \""
                + search
                + "\"; set the chart value injection.dns.searches");
  }

  private static Optional<String> obstacleInSettings(PodDNSConfig original) {
    if (original.getNameservers().isEmpty()) {
      return Optional.of("dnsConfig has no nameserver for the other names");
    }
    if (original.getSearches().size() > SEARCHES_MAX
        || String.join(" ", original.getSearches()).length() > SEARCH_CHARACTERS_MAX) {
      return Optional.of(
          "the pod would have more than %d search domains, or more than %d characters in them"
              .formatted(SEARCHES_MAX, SEARCH_CHARACTERS_MAX));
    }
    return original.getNameservers().stream()
        .filter(nameserver -> !IpAddresses.isRemote(nameserver))
        .findFirst()
        .map(bad -> "the nameserver \"" + bad + "\" is not an IP address outside the pod");
  }

  boolean isOnlyNameserver() {
    return config.getNameservers().size() == 1;
  }

  /** Returns the agent's argument that forwards all other names. */
  String argument() {
    return FORWARD + String.join(",", upstreams);
  }

  List<Operation> patch() {
    return List.of(
        Operation.add("/spec/dnsPolicy", "None"), Operation.add("/spec/dnsConfig", config));
  }

  /**
   * Repairs an injected pod in which a later webhook has put containers before the agent. They
   * would have no DNS, and the agent would wait for them forever. Moving the agent is no remedy,
   * because a service mesh's proxy must start first.
   *
   * <p>If Istio's DNS proxy and the agent would forward queries to each other, the pod gets only
   * its previous nameservers.
   *
   * @return the patch of the nameservers, or empty if the pod needs none
   */
  static Optional<Operation> repair(PodSpec spec, Consumer<String> warnings) {
    List<String> nameservers =
        spec.getDnsConfig() == null ? List.of() : spec.getDnsConfig().getNameservers();
    Optional<List<String>> upstreams =
        spec.getInitContainers().stream()
            .filter(container -> container.getName().equals(AgentContainer.NAME))
            .flatMap(agent -> agent.getArgs().stream())
            .filter(argument -> argument.startsWith(FORWARD))
            .findFirst()
            .map(argument -> List.of(argument.substring(FORWARD.length()).split(",")));
    if (upstreams.isEmpty() || !nameservers.contains(ADDRESS)) {
      return Optional.empty();
    }
    Container first = spec.getInitContainers().getFirst();
    boolean agentFirst = first.getName().equals(AgentContainer.NAME);
    boolean hasFallback = nameservers.size() > 1;
    if (ServiceMesh.capturesForwardedQueries(spec, hasFallback || !agentFirst)) {
      warnings.accept(InjectionKeys.DNS + " is ignored, because " + LOOP);
      return Optional.of(Operation.add(NAMESERVERS, upstreams.get()));
    }
    if (agentFirst || hasFallback) {
      return Optional.empty();
    }
    warnings.accept(
        "the container "
            + first.getName()
            + " starts before the agent, so the pod gets "
            + InjectionKeys.DNS_FALLBACK
            + "; programs that use musl or the option rotate can then fail to resolve services");
    return Optional.of(Operation.add(NAMESERVERS, afterAgent(upstreams.get())));
  }

  private static List<String> afterAgent(List<String> others) {
    return merge(List.of(ADDRESS), others).limit(NAMESERVERS_MAX).toList();
  }

  private static Stream<String> merge(List<String> first, List<String> second) {
    return Stream.concat(first.stream(), second.stream()).distinct();
  }

  private static boolean hasOption(List<PodDNSConfigOption> options, String name) {
    return options.stream().anyMatch(option -> name.equals(option.getName()));
  }

  private static boolean hasOwnResolvConf(Container container) {
    return container.getVolumeMounts().stream()
        .anyMatch(mount -> "/etc/resolv.conf".equals(mount.getMountPath()));
  }

  private static Stream<Container> containers(PodSpec spec) {
    return Stream.concat(spec.getContainers().stream(), spec.getInitContainers().stream());
  }
}
