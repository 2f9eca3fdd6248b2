package io.kvorum.operator.injection.pod;

import io.fabric8.kubernetes.api.model.Affinity;
import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.ContainerPort;
import io.fabric8.kubernetes.api.model.EnvVar;
import io.fabric8.kubernetes.api.model.LocalObjectReference;
import io.fabric8.kubernetes.api.model.NodeAffinity;
import io.fabric8.kubernetes.api.model.NodeSelector;
import io.fabric8.kubernetes.api.model.NodeSelectorTerm;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodSecurityContext;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.api.model.ResourceRequirements;
import io.fabric8.kubernetes.api.model.SecurityContext;
import io.fabric8.kubernetes.api.model.Volume;
import io.kvorum.operator.cluster.member.Revision;
import io.kvorum.operator.cluster.member.RevisionRecord;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.TlsSpec;
import io.kvorum.operator.injection.pod.Outcome.Operation;
import io.kvorum.operator.shared.keys.InjectionKeys;
import io.kvorum.operator.shared.objects.Defaults;
import io.kvorum.operator.shared.objects.Images;
import io.kvorum.operator.shared.objects.Names;
import io.kvorum.operator.shared.objects.PodSecurity;
import io.kvorum.operator.shared.objects.Unsupported;
import io.kvorum.operator.shared.status.Text;
import io.kvorum.operator.users.identity.AgentContainer;
import io.kvorum.operator.users.identity.AgentSecret;
import io.kvorum.operator.users.identity.CredentialChoice;
import io.kvorum.operator.users.identity.Declaration;
import io.kvorum.operator.users.identity.Verdict;
import io.kvorum.operator.users.identity.Workload;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** What a pod that asks for an agent gets: a patch, or the reasons why it stays as it is. */
public final class Injection {
  private static final String MIRROR_POD = "kubernetes.io/config.mirror";
  private static final int FIRST_PROBE_PORT = 2381;
  private static final long DEFAULT_GRACE = 30;
  private static final int DEFAULT_DRAIN = 5;
  private static final int RECORDED_WARNINGS_MAX = 16;
  private static final int WARNING_BYTES_MAX = 512;

  /** An injected agent is OOMKilled at its start with 96Mi. */
  private static final Quantity MIN_JVM_MEMORY = new Quantity("100Mi");
  static final Quantity SAFE_JVM_MEMORY = new Quantity("192Mi");

  private final Pod pod;
  private final String namespace;
  private final Wish wish;
  private final List<String> problems;
  private final List<String> warnings = new ArrayList<>();

  private Injection(Pod pod, String namespace, Wishes.Reading reading) {
    this.pod = pod;
    this.namespace = namespace;
    this.wish = reading.wish();
    this.problems = new ArrayList<>(reading.problems());
    warnings.addAll(Annotations.warnings(annotations(pod), pod.getMetadata().getLabels().keySet()));
  }

  /**
   * Decides about one pod.
   *
   * @param pod as the API server shows it, which may be without name and namespace
   * @param namespace of the pod
   * @param facts about the cluster that the pod asks and the namespace; what it throws is the caller's
   */
  public static Outcome decide(Pod pod, String namespace, InjectionContext facts, Defaults defaults) {
    if (AgentContainer.isIn(pod)) {
      return reinvoked(pod);
    }
    Optional<Wishes.Reading> reading = Wishes.read(pod, namespace);
    if (reading.isEmpty()) {
      return new Outcome.Refused(List.of("the label " + InjectionKeys.INJECT + " does not contain a valid name of a KvorumCluster"));
    }
    Optional<KvorumCluster> cluster = facts.cluster(reading.get().wish().declaration().cluster());
    if (cluster.isEmpty() && reading.get().wish().declaration().cluster().name().equalsIgnoreCase("false")) {
      return new Outcome.Present();
    }
    Injection injection = new Injection(pod, namespace, reading.get());
    injection.checkCluster(cluster);
    Optional<RegisteredPort> port = injection.checkPod(defaults);
    if (!injection.problems.isEmpty()) {
      return new Outcome.Refused(Stream.concat(injection.problems.stream(), injection.warnings.stream()).toList());
    }
    CredentialChoice choice = CredentialChoice.of(pod, injection.wish.declaration(), facts::agentSecret, job -> facts.job(namespace, job));
    Workload workload = choice.workload();
    if (choice.secret().filter(secret -> AgentSecret.cluster(secret).isEmpty()).isPresent()) {
      return new Outcome.Refused(List.of("the Secret " + workload.secret() + " exists already and was not created by the operator; rename it or the workload"));
    }
    Revision.Effective served = RevisionRecord.forClients(cluster.orElseThrow(), defaults);
    Optional<String> tooOld = Unsupported.image(served.cluster());
    if (tooOld.isPresent()) {
      return new Outcome.Refused(List.of(tooOld.get()));
    }
    return injection.inject(served.cluster(), workload, port, facts, served.defaults());
  }

  /** The API server calls the webhook again if a later one has changed the pod. */
  private static Outcome reinvoked(Pod pod) {
    List<String> added = new ArrayList<>();
    List<Operation> patch = new ArrayList<>(PodResolver.repair(pod.getSpec(), added::add).stream().toList());
    Map<String, String> annotations = new TreeMap<>();
    int position = ServiceMesh.indexOf(pod.getSpec(), AgentContainer.NAME).orElseThrow();
    Container agent = pod.getSpec().getInitContainers().get(position);
    Sidecar.probePort(agent).map(port -> ServiceMesh.adapt(pod, position, port, agent)).ifPresent(mesh -> {
      patch.addAll(mesh.operations());
      annotations.putAll(mesh.annotations());
    });
    if (!added.isEmpty()) {
      annotations.put(InjectionKeys.INJECTION_WARNINGS.name(), lines(Stream.concat(warnings(pod).stream(), added.stream()).toList()));
    }
    if (!annotations.isEmpty()) {
      annotate(patch, pod, annotations);
    }
    return patch.isEmpty() ? new Outcome.Present() : new Outcome.Patched(List.copyOf(patch), List.copyOf(added));
  }

  /** Returns the warnings that the pod got with its agent. */
  public static List<String> warnings(Pod pod) {
    return annotations(pod).getOrDefault(InjectionKeys.INJECTION_WARNINGS.name(), "").lines().toList();
  }

  private Outcome inject(KvorumCluster cluster, Workload workload, Optional<RegisteredPort> port, InjectionContext facts, Defaults defaults) {
    Quantity memory = wish.resources().getLimits().getOrDefault("memory", SAFE_JVM_MEMORY);
    if (memory.compareTo(SAFE_JVM_MEMORY) < 0 && !Images.hasNativeAgents(cluster, defaults)) {
      String risk = InjectionKeys.AGENT_RESOURCES + ": an agent on the JVM can be OOMKilled with " + memory + " of memory; allow at least " + SAFE_JVM_MEMORY;
      if (memory.compareTo(MIN_JVM_MEMORY) < 0) {
        return new Outcome.Refused(List.of(risk));
      }
      warnings.add(risk);
    }
    List<String> registration = port.map(one -> RegistrationArguments.of(pod, wish, one, warnings::add)).orElse(List.of());
    AgentDns dns = AgentDns.of(spec(), wish, facts.clusterDns(), warnings::add);
    AgentStorage storage = new AgentStorage(!wish.mirror().isEmpty(), wish.staleReads(), dns.isServed());
    AgentResources.Result share = AgentResources.of(spec(), wish.resources(), storage.bytes(wish.resources()), facts.limitRanges(namespace));
    if (!share.problems().isEmpty()) {
      return new Outcome.Refused(share.problems());
    }
    if (annotations(pod).containsKey(InjectionKeys.AGENT_RESOURCES.name())) {
      share.reductions().forEach(reduction -> warnings.add(InjectionKeys.AGENT_RESOURCES + ": " + reduction));
    }
    return patch(
        new Sidecar(
            cluster, defaults, workload, wish, probePort(), share.resources(), PodSecurity.sidecar(spec(), defaults), callers(),
            storage.arguments(Sidecar.DATA_DIR, share.resources(), warnings::add), dns, registration,
            pod.getMetadata().getLabels().containsKey(Sidecar.VERSION_LABEL), UUID.randomUUID().toString()));
  }

  private void checkCluster(Optional<KvorumCluster> cluster) {
    Declaration declaration = wish.declaration();
    if (cluster.isEmpty()) {
      problems.add(Verdict.none(declaration));
    } else if (Verdict.of(declaration, cluster.get().getSpec().injection()) instanceof Verdict.Refused(String why)) {
      problems.add(why);
    } else if (unissued(cluster.get())) {
      problems.add("the cluster requires client certificates, which the operator issues only with tls.client.mode Managed");
    }
  }

  static boolean isStatic(Pod pod) {
    return annotations(pod).containsKey(MIRROR_POD);
  }

  /** Returns what keeps the pod from getting an agent of any cluster. */
  static List<String> mistakes(Pod pod, Defaults defaults) {
    String namespace = pod.getMetadata().getNamespace();
    Optional<Injection> injection = Wishes.read(pod, namespace).map(reading -> new Injection(pod, namespace, reading));
    injection.ifPresent(one -> one.checkPod(defaults));
    return injection.map(one -> one.problems).orElse(List.of());
  }

  private Optional<RegisteredPort> checkPod(Defaults defaults) {
    if (isStatic(pod)) {
      problems.add("a static pod cannot get an agent");
    }
    if (spec().getOs() != null && "windows".equals(spec().getOs().getName())) {
      problems.add("the agent runs only on Linux");
    }
    if (elsewhere(defaults.architecture())) {
      problems.add("the agent's image runs only on " + defaults.architecture() + " nodes, but the pod selects others");
    }
    if (hostNetwork() && spec().getContainers().stream().anyMatch(one -> user(one).isEmpty())) {
      problems.add("the pod uses its host's network; set runAsUser for each container, so that the agent can refuse other processes of the node");
    }
    free(wish.port(), InjectionKeys.AGENT_PORT.name());
    wish.dns().port().ifPresent(port -> free(port, InjectionKeys.DNS_PORT.name()));
    wish.metricsPort().ifPresent(port -> free(port, InjectionKeys.AGENT_METRICS_PORT.name()));
    if (wish.metricsPort().equals(OptionalInt.of(wish.port())) || (wish.metricsPort().isPresent() && wish.metricsPort().equals(wish.dns().port()))) {
      problems.add(InjectionKeys.AGENT_METRICS_PORT + " must differ from the agent's other ports");
    }
    if (wish.dns().port().equals(OptionalInt.of(wish.port()))) {
      problems.add(InjectionKeys.DNS_PORT + " must differ from the agent's client port");
    }
    if (hostNetwork() && wish.dns().port().isPresent()) {
      problems.add(InjectionKeys.DNS_PORT + " cannot be used in the host's network, where every process of the node could query it");
    }
    wish.dns().port().ifPresent(port -> UnprivilegedPorts.obstacle(spec(), port).ifPresent(why -> problems.add(InjectionKeys.DNS_PORT + ": " + why)));
    for (Volume volume : spec().getVolumes()) {
      if (List.of(Sidecar.CREDENTIALS, Sidecar.DATA, Sidecar.LABEL).contains(volume.getName())) {
        problems.add("the volume name " + volume.getName() + " is reserved for the agent");
      }
    }
    if (spec().getContainers().stream().anyMatch(one -> one.getName().equals(AgentContainer.NAME))) {
      problems.add("the container name " + AgentContainer.NAME + " is reserved for the agent");
    }
    return wish.registration().flatMap(registration -> RegisteredPort.of(spec(), registration.port(), problems::add));
  }

  /** The pod asks for nodes of other architectures than this one; an empty one is any. */
  private boolean elsewhere(String architecture) {
    boolean selected = !spec().getNodeSelector().getOrDefault(Images.ARCHITECTURE, architecture).equals(architecture);
    List<NodeSelectorTerm> terms =
        Optional.ofNullable(spec().getAffinity())
            .map(Affinity::getNodeAffinity)
            .map(NodeAffinity::getRequiredDuringSchedulingIgnoredDuringExecution)
            .map(NodeSelector::getNodeSelectorTerms)
            .orElse(List.of());
    return !architecture.isEmpty() && (selected || (!terms.isEmpty() && terms.stream().allMatch(term -> excludes(term, architecture))));
  }

  private static boolean excludes(NodeSelectorTerm term, String architecture) {
    return term.getMatchExpressions().stream()
        .filter(one -> one.getKey().equals(Images.ARCHITECTURE))
        .anyMatch(one -> one.getOperator().equals("In") != one.getValues().contains(architecture));
  }

  private void free(int port, String annotation) {
    String taken = ports().get(port);
    if (taken != null) {
      problems.add("port " + port + " is used by the container " + taken + "; choose another port with " + annotation);
    }
  }

  private static boolean unissued(KvorumCluster cluster) {
    TlsSpec.Plane tls = cluster.getSpec().tls().client();
    String authority = Names.authority(cluster.getMetadata().getName(), Names.Plane.CLIENT);
    return tls.on() && tls.clientAuth() == TlsSpec.ClientAuth.REQUIRED && tls.mode() != TlsSpec.Mode.MANAGED
        && cluster.known().certificates().stream().noneMatch(certificate -> certificate.name().equals(authority));
  }

  private Outcome patch(Sidecar sidecar) {
    PodSpec spec = spec();
    ResourceRequirements resources = sidecar.resources();
    if (hostNetwork() && !"ClusterFirstWithHostNet".equals(spec.getDnsPolicy())) {
      warnings.add("a pod in its host's network can resolve the cluster's name only with dnsPolicy ClusterFirstWithHostNet");
    } else if ("Default".equals(spec.getDnsPolicy())) {
      warnings.add("with dnsPolicy Default, the agent reaches the cluster only if the node resolves the names of Services; use ClusterFirst");
    }
    // After a mesh's proxy, the agent can reach the cluster from its start to its end. But the proxy needs a nameserver.
    int position = sidecar.dns().resolver().filter(PodResolver::isOnlyNameserver).isPresent() ? 0 : ServiceMesh.positionAfterProxy(spec);
    ServiceMesh mesh = ServiceMesh.adapt(pod, position, sidecar.probePort(), sidecar.container());
    List<Operation> patch = new ArrayList<>(mesh.operations());
    append(patch, "/spec/volumes", spec.getVolumes(), sidecar.volumes());
    if (position == 0) {
      prepend(patch, "/spec/initContainers", spec.getInitContainers(), List.of(sidecar.container()));
    } else {
      patch.add(Operation.add("/spec/initContainers/" + position, sidecar.container()));
    }
    for (int i = 0; i < spec.getContainers().size(); i++) {
      application(patch, "/spec/containers/" + i, spec.getContainers().get(i), sidecar);
      drain(patch, "/spec/containers/" + i, spec.getContainers().get(i), sidecar);
    }
    // The agent stands before them, so that they can use it too.
    int shift = 1;
    for (int i = position; i < spec.getInitContainers().size(); i++) {
      Container container = spec.getInitContainers().get(i);
      if (!"Always".equals(container.getRestartPolicy())) {
        application(patch, "/spec/initContainers/" + (i + shift), container, sidecar);
      }
    }
    if (spec.getResources() != null) {
      grow(patch, "/spec/resources/requests/", spec.getResources().getRequests(), resources.getRequests());
      grow(patch, "/spec/resources/limits/", spec.getResources().getLimits(), resources.getLimits());
    }
    patch.addAll(sidecar.dns().patch(spec));
    pullSecrets(patch, sidecar.cluster(), sidecar.defaults());
    Images.nodes(spec.getNodeSelector(), sidecar.defaults()).forEach((label, value) -> {
      if (spec.getNodeSelector().isEmpty()) {
        patch.add(Operation.add("/spec/nodeSelector", Map.of(label, value)));
      } else if (!spec.getNodeSelector().containsKey(label)) {
        patch.add(Operation.add("/spec/nodeSelector/" + label.replace("/", "~1"), value));
      }
    });
    annotate(patch, mesh);
    return new Outcome.Patched(List.copyOf(patch), List.copyOf(warnings));
  }

  /** What a pod has as a whole holds for all its containers: without the agent's share on top the API server refuses it, or the application has less than before. */
  private static void grow(List<Operation> patch, String path, Map<String, Quantity> whole, Map<String, Quantity> agent) {
    whole.forEach((resource, amount) -> {
      if (agent.containsKey(resource)) {
        patch.add(Operation.add(path + resource, LimitRangeBounds.text(resource, LimitRangeBounds.units(resource, amount).add(LimitRangeBounds.units(resource, agent.get(resource))))));
      }
    });
  }

  private static void application(List<Operation> patch, String path, Container container, Sidecar sidecar) {
    List<String> set = container.getEnv().stream().map(EnvVar::getName).toList();
    // Before the container's own, so that these can refer to them.
    prepend(patch, path + "/env", container.getEnv(), sidecar.told().stream().filter(one -> !set.contains(one.getName())).toList());
  }

  /** Between the end of the entry, at which clients turn away, and the application's SIGTERM. At most half of the grace period is taken from the application. */
  private void drain(List<Operation> patch, String path, Container container, Sidecar sidecar) {
    if (sidecar.registration().isEmpty() || (container.getLifecycle() != null && container.getLifecycle().getPreStop() != null)) {
      return;
    }
    long grace = spec().getTerminationGracePeriodSeconds() == null ? DEFAULT_GRACE : spec().getTerminationGracePeriodSeconds();
    int asked = wish.registration().orElseThrow().drainSeconds().orElse(DEFAULT_DRAIN);
    long seconds = Math.min(asked, grace / 2);
    String shortened = InjectionKeys.DRAIN_SECONDS + ": " + seconds + " instead of " + asked + ", because at most half of terminationGracePeriodSeconds is used";
    if (seconds < asked && !warnings.contains(shortened)) {
      warnings.add(shortened);
    }
    if (seconds > 0) {
      var preStop = sidecar.drain(seconds, grace / 2);
      patch.add(container.getLifecycle() == null ? Operation.add(path + "/lifecycle", Map.of("preStop", preStop)) : Operation.add(path + "/lifecycle/preStop", preStop));
    }
  }

  /** Secrets of the cluster's own namespace are of use to its own pods alone. */
  private void pullSecrets(List<Operation> patch, KvorumCluster cluster, Defaults defaults) {
    if (!namespace.equals(cluster.getMetadata().getNamespace())) {
      return;
    }
    List<LocalObjectReference> present = spec().getImagePullSecrets();
    List<LocalObjectReference> missing = Images.pullSecrets(cluster.getSpec().image(), defaults).stream().filter(one -> !present.contains(one)).toList();
    append(patch, "/spec/imagePullSecrets", present, missing);
  }

  private void annotate(List<Operation> patch, ServiceMesh mesh) {
    Map<String, String> added = new TreeMap<>(mesh.annotations());
    // The agent's copy can be made anew: it does not keep the cluster autoscaler from taking the node away.
    String others = annotations(pod).getOrDefault(Names.SAFE_TO_EVICT, "");
    added.put(Names.SAFE_TO_EVICT, others.isBlank() ? Sidecar.DATA : others + "," + Sidecar.DATA);
    if (!warnings.isEmpty()) {
      added.put(InjectionKeys.INJECTION_WARNINGS.name(), lines(warnings));
    }
    annotate(patch, pod, added);
  }

  private static void annotate(List<Operation> patch, Pod pod, Map<String, String> added) {
    if (annotations(pod).isEmpty()) {
      patch.add(Operation.add("/metadata/annotations", added));
    } else {
      added.forEach((name, value) -> patch.add(Operation.add("/metadata/annotations/" + name.replace("/", "~1"), value)));
    }
  }

  private static String lines(List<String> warnings) {
    return warnings.stream().limit(RECORDED_WARNINGS_MAX).map(text -> Text.bytes(Text.shown(text), WARNING_BYTES_MAX)).collect(Collectors.joining("\n"));
  }

  private static Map<String, String> annotations(Pod pod) {
    return Objects.requireNonNullElse(pod.getMetadata().getAnnotations(), Map.of());
  }

  private static <T> void append(List<Operation> patch, String path, List<T> present, List<T> more) {
    if (present.isEmpty() && !more.isEmpty()) {
      patch.add(Operation.add(path, more));
    } else {
      more.forEach(one -> patch.add(Operation.add(path + "/-", one)));
    }
  }

  private static <T> void prepend(List<Operation> patch, String path, List<T> present, List<T> more) {
    if (present.isEmpty() && !more.isEmpty()) {
      patch.add(Operation.add(path, more));
    } else {
      more.reversed().forEach(one -> patch.add(Operation.add(path + "/0", one)));
    }
  }

  private PodSpec spec() {
    return pod.getSpec();
  }

  private boolean hostNetwork() {
    return Boolean.TRUE.equals(spec().getHostNetwork());
  }

  /** Users of the application's containers where loopback is the node's; else none. */
  private Set<Long> callers() {
    return hostNetwork() ? spec().getContainers().stream().flatMap(one -> user(one).stream()).collect(Collectors.toSet()) : Set.of();
  }

  private Optional<Long> user(Container container) {
    Optional<Long> own = Optional.ofNullable(container.getSecurityContext()).map(SecurityContext::getRunAsUser);
    return own.or(() -> Optional.ofNullable(spec().getSecurityContext()).map(PodSecurityContext::getRunAsUser));
  }

  /** Ports of the pod's containers, as far as they declare them, by number. */
  private Map<Integer, String> ports() {
    Map<Integer, String> ports = new HashMap<>();
    Stream.concat(spec().getContainers().stream(), spec().getInitContainers().stream())
        .forEach(container -> container.getPorts().stream().map(ContainerPort::getContainerPort).forEach(port -> ports.putIfAbsent(port, container.getName())));
    return ports;
  }

  private int probePort() {
    if (wish.metricsPort().isPresent()) {
      return wish.metricsPort().getAsInt();
    }
    Map<Integer, String> taken = ports();
    int port = FIRST_PROBE_PORT;
    while (taken.containsKey(port) || port == wish.port() || wish.dns().port().equals(OptionalInt.of(port))) {
      port++;
    }
    return port;
  }
}
