package io.kvorum.operator.injection.pod;

import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.api.model.Probe;
import io.kvorum.operator.injection.pod.Outcome.Operation;
import io.kvorum.operator.users.identity.AgentContainer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The changes that let the kubelet probe the agent beside the proxy of Istio or Linkerd.
 *
 * <p>A mesh redirects inbound connections to its proxy. The probes then fail while the proxy waits
 * for the agent to start, and whenever Istio demands mTLS. The agent's image has no shell for an
 * exec probe, so the probes' port is excluded from the redirection.
 *
 * <p>The changes are made only after the mesh's webhook has run. If that webhook runs after ours,
 * the API server calls ours again. Earlier, an annotation would hide the mesh's own defaults.
 *
 * @param operations changes to containers, by their positions in the given pod
 * @param annotations the pod's annotations to set
 */
record ServiceMesh(List<Operation> operations, Map<String, String> annotations) {
  private static final String ISTIO_PROXY = "istio-proxy";
  private static final String ISTIO_INIT = "istio-init";
  private static final String ISTIO_STATUS = "sidecar.istio.io/status";
  private static final String ISTIO_EXCLUDED = "traffic.sidecar.istio.io/excludeInboundPorts";
  private static final String ISTIO_EXCLUDED_FLAG = "-d";
  private static final String ISTIO_REWRITES = "sidecar.istio.io/rewriteAppHTTPProbers";
  private static final String LINKERD_PROXY = "linkerd-proxy";
  private static final String LINKERD_INIT = "linkerd-init";
  private static final String LINKERD_SKIPPED = "config.linkerd.io/skip-inbound-ports";

  /** With the annotation, CNI plugins before May 2025 forget to skip the proxy's own ports. */
  private static final String LINKERD_OWN_PORTS = "4190,4191";

  /** These are the texts that Go takes for true. */
  private static final Set<String> TRUE = Set.of("1", "t", "T", "true", "True", "TRUE");

  /**
   * Returns the changes, which are empty for a pod without a mesh or with all of them made.
   *
   * @param position the index that the agent has or will have among the init containers
   */
  static ServiceMesh adapt(Pod pod, int position, int probePort, Container agent) {
    ServiceMesh changes = new ServiceMesh(new ArrayList<>(), new TreeMap<>());
    PodSpec spec = pod.getSpec();
    Map<String, String> present =
        Objects.requireNonNullElse(pod.getMetadata().getAnnotations(), Map.of());
    boolean agentFirst = position < positionAfterProxy(spec) || positionAfterProxy(spec) == 0;
    // Before the injection, a pod can have a container of this name that only holds settings.
    if (present.containsKey(ISTIO_STATUS) && find(spec, ISTIO_PROXY).isPresent()) {
      changes.excludeFromIstio(spec, present, probePort);
      if (agentFirst) {
        changes.restoreProbes(spec, probePort);
      }
    }
    // Linkerd's proxy admits probes. Only its CNI plugin redirects them before the proxy starts.
    // A preStop hook, however, may meet a policy or a proxy that is already stopping.
    boolean hooks =
        agent.getVolumeMounts().stream().anyMatch(m -> Sidecar.LABEL.equals(m.getName()));
    if (hooks) {
      changes.addPort(spec, LINKERD_INIT, "--inbound-ports-to-ignore", probePort);
    }
    if ((agentFirst || hooks)
        && find(spec, LINKERD_PROXY).isPresent()
        && find(spec, LINKERD_INIT).isEmpty()) {
      String skipped = present.getOrDefault(LINKERD_SKIPPED, LINKERD_OWN_PORTS);
      with(skipped, probePort).ifPresent(ports -> changes.annotations.put(LINKERD_SKIPPED, ports));
    }
    return changes;
  }

  /** The CNI plugin reads the annotation, but istio-init has already got it as an argument. */
  private void excludeFromIstio(PodSpec spec, Map<String, String> present, int port) {
    String excluded = addPort(spec, ISTIO_INIT, ISTIO_EXCLUDED_FLAG, port);
    with(present.getOrDefault(ISTIO_EXCLUDED, excluded), port)
        .ifPresent(ports -> annotations.put(ISTIO_EXCLUDED, ports));
  }

  /** Adds the port to a flag of an init container, and returns the flag's previous value. */
  private String addPort(PodSpec spec, String container, String flag, int port) {
    String excluded = "";
    OptionalInt init = indexOf(spec, container);
    if (init.isPresent()) {
      List<String> arguments = spec.getInitContainers().get(init.getAsInt()).getArgs();
      int value = arguments.indexOf(flag) + 1;
      if (value > 0 && value < arguments.size()) {
        excluded = arguments.get(value);
        String path = "/spec/initContainers/" + init.getAsInt() + "/args/" + value;
        with(excluded, port)
            .ifPresent(ports -> operations.add(new Operation("replace", path, ports)));
      }
    }
    return excluded;
  }

  /**
   * Istio points all probes at its proxy, even if that starts after the agent. Only the readiness
   * probe can wait for it. The annotation keeps another call of Istio's webhook from undoing this.
   * It does not affect the application's probes, which Istio has already changed.
   */
  private void restoreProbes(PodSpec spec, int port) {
    OptionalInt index = indexOf(spec, AgentContainer.NAME);
    if (index.isEmpty()) {
      return;
    }
    Container agent = spec.getInitContainers().get(index.getAsInt());
    String path = "/spec/initContainers/" + index.getAsInt();
    restoreProbe(path + "/startupProbe", agent.getStartupProbe(), port);
    restoreProbe(path + "/livenessProbe", agent.getLivenessProbe(), port);
  }

  private void restoreProbe(String path, Probe probe, int port) {
    if (probe != null
        && probe.getHttpGet() != null
        && String.valueOf(probe.getHttpGet().getPath()).startsWith("/app-health/")) {
      operations.add(Operation.add(path + "/httpGet/path", Sidecar.LIVE));
      operations.add(Operation.add(path + "/httpGet/port", port));
      annotations.put(ISTIO_REWRITES, "false");
    }
  }

  /** Returns the list of ports with this one, or empty if the list has it already. */
  private static Optional<String> with(String ports, int port) {
    if (Stream.of(ports.split(",")).map(String::strip).anyMatch(String.valueOf(port)::equals)) {
      return Optional.empty();
    }
    return Optional.of(ports.isBlank() ? String.valueOf(port) : ports + "," + port);
  }

  static boolean isProxy(Container container) {
    return ISTIO_PROXY.equals(container.getName()) || LINKERD_PROXY.equals(container.getName());
  }

  /** Returns the index after a proxy that is a native sidecar, or else 0. */
  static int positionAfterProxy(PodSpec spec) {
    return Math.max(indexOf(spec, ISTIO_PROXY).orElse(-1), indexOf(spec, LINKERD_PROXY).orElse(-1))
        + 1;
  }

  /**
   * Whether Istio's DNS proxy would capture the queries that the agent forwards, and send them back
   * to the agent. With the CNI plugin it captures all queries, and otherwise those to the pod's
   * nameservers.
   *
   * @param fallback whether the pod's nameservers include those that the agent forwards to
   */
  static boolean capturesForwardedQueries(PodSpec spec, boolean fallback) {
    return (fallback || find(spec, ISTIO_INIT).isEmpty())
        && find(spec, ISTIO_PROXY).stream()
            .flatMap(proxy -> proxy.getEnv().stream())
            .filter(variable -> "ISTIO_META_DNS_CAPTURE".equals(variable.getName()))
            .anyMatch(variable -> TRUE.contains(String.valueOf(variable.getValue())));
  }

  static OptionalInt indexOf(PodSpec spec, String initContainer) {
    List<Container> all = spec.getInitContainers();
    return IntStream.range(0, all.size())
        .filter(index -> initContainer.equals(all.get(index).getName()))
        .findFirst();
  }

  private static Optional<Container> find(PodSpec spec, String name) {
    return Stream.concat(spec.getInitContainers().stream(), spec.getContainers().stream())
        .filter(container -> name.equals(container.getName()))
        .findFirst();
  }
}
