package io.kvorum.operator.injection.pod;

import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.ContainerBuilder;
import io.fabric8.kubernetes.api.model.ContainerPort;
import io.fabric8.kubernetes.api.model.ContainerPortBuilder;
import io.fabric8.kubernetes.api.model.EnvVar;
import io.fabric8.kubernetes.api.model.EnvVarBuilder;
import io.fabric8.kubernetes.api.model.Lifecycle;
import io.fabric8.kubernetes.api.model.LifecycleBuilder;
import io.fabric8.kubernetes.api.model.LifecycleHandler;
import io.fabric8.kubernetes.api.model.LifecycleHandlerBuilder;
import io.fabric8.kubernetes.api.model.Probe;
import io.fabric8.kubernetes.api.model.ProbeBuilder;
import io.fabric8.kubernetes.api.model.ResourceRequirements;
import io.fabric8.kubernetes.api.model.SecurityContext;
import io.fabric8.kubernetes.api.model.Volume;
import io.fabric8.kubernetes.api.model.VolumeBuilder;
import io.fabric8.kubernetes.api.model.VolumeMount;
import io.fabric8.kubernetes.api.model.VolumeMountBuilder;
import io.kvorum.operator.cluster.member.MemberPod;
import io.kvorum.operator.cluster.member.PodConfig;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumClusterStatus;
import io.kvorum.operator.crd.KvorumMemberStatus;
import io.kvorum.operator.crd.TlsSpec;
import io.kvorum.operator.shared.keys.InjectionKeys;
import io.kvorum.operator.shared.objects.ContainerArguments;
import io.kvorum.operator.shared.objects.Defaults;
import io.kvorum.operator.shared.objects.Images;
import io.kvorum.operator.shared.objects.Secrets;
import io.kvorum.operator.users.identity.AgentContainer;
import io.kvorum.operator.users.identity.AgentSecret;
import io.kvorum.operator.users.identity.Workload;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The agent's container and its volumes.
 *
 * @param probePort port of health and metrics
 * @param resources of the container
 * @param security the container's security context
 * @param callers users whose processes may call, of a pod whose loopback is the node's; empty where loopback is the pod's own
 * @param storage the arguments for the agent's files
 * @param registration the arguments that register the pod, or none
 * @param versioned the pod carries {@link #VERSION_LABEL}
 * @param hookPassword keeps others on the network from calling the preStop hooks
 */
record Sidecar(
    KvorumCluster cluster, Defaults defaults, Workload workload, Wish wish, int probePort, ResourceRequirements resources, SecurityContext security,
    Set<Long> callers, List<String> storage, AgentDns dns, List<String> registration, boolean versioned, String hookPassword) {
  static final String CREDENTIALS = AgentContainer.NAME + "-credentials";
  static final String DATA = AgentContainer.NAME + "-data";
  static final String LABEL = AgentContainer.NAME + "-label";
  static final String ZONE_LABEL = "topology.kubernetes.io/zone";
  static final String VERSION_LABEL = "app.kubernetes.io/version";
  static final String LIVE = "/livez";
  private static final String PROBE_PORT = "kvorum-metrics";
  private static final String CREDENTIALS_MOUNT = "/etc/kvorum";
  private static final String LABEL_MOUNT = "/etc/kvorum-pod";
  private static final String TMP = "/tmp";

  /** It lies in an emptyDir, which outlives the container, so a restarted agent finds what it has saved. */
  static final String DATA_DIR = TMP + "/copy";

  /** Readable by the agent's user, whichever group the pod's volumes are given; only the agent's container mounts them. */
  private static final int CREDENTIALS_MODE = 0444;

  Container container() {
    return new ContainerBuilder()
        .withName(AgentContainer.NAME)
        .withImage(Images.ofAgents(cluster, defaults))
        .withImagePullPolicy(MemberPod.pullPolicy(cluster.getSpec()))
        .withRestartPolicy("Always")
        .withArgs(arguments())
        .withEnv(environment())
        .withPorts(port(AgentContainer.NAME, wish.port()), port(PROBE_PORT, probePort))
        .withResources(resources)
        .withSecurityContext(security)
        // The application waits for this probe, so it must not depend on the cluster. Ten minutes at a request of 50m are 30 CPU seconds.
        .withStartupProbe(probe(LIVE, 1, 5, 600))
        .withLivenessProbe(probe(LIVE, 10, 5, 6))
        .withReadinessProbe(readiness())
        .withLifecycle(registers() ? deregister() : null)
        .withVolumeMounts(mount(CREDENTIALS, CREDENTIALS_MOUNT, true), mount(DATA, TMP, null))
        .addAllToVolumeMounts(registers() ? List.of(mount(LABEL, LABEL_MOUNT, true)) : List.of())
        .build();
  }

  /** Returns the port of an injected agent's probes, or empty if the user has written that container without one. */
  static Optional<Integer> probePort(Container agent) {
    return agent.getPorts().stream().filter(port -> PROBE_PORT.equals(port.getName())).findFirst().map(ContainerPort::getContainerPort);
  }

  /**
   * The threshold makes the kubelet ignore failures after the first success. The kubelet forgets that success when it or the agent restarts, so with
   * {@code once} the agent remembers it too.
   */
  private Probe readiness() {
    List<String> query = new ArrayList<>();
    if (registers()) {
      query.add("registered");
    }
    if (!survivesOutages() && !wish.continuousReadiness()) {
      query.add("once");
    }
    String path = (survivesOutages() ? LIVE : "/readyz") + (query.isEmpty() ? "" : "?" + String.join("&", query));
    return probe(path, 2, 3, wish.continuousReadiness() ? 2 : Integer.MAX_VALUE);
  }

  /** A pod without keys of its own needs only the last known records, or only its first registration. */
  private boolean survivesOutages() {
    return wish.staleReads() || ((dns.resolver().isPresent() || registers()) && wish.declaration().prefixes().isEmpty());
  }

  private List<String> arguments() {
    TlsSpec.Plane tls = cluster.getSpec().tls().client();
    List<String> arguments = new ArrayList<>();
    arguments.add("agent");
    arguments.add("--endpoints=" + String.join(",", endpoints()));
    if (tls.on()) {
      arguments.add("--cacert=" + file(Secrets.AUTHORITY));
    }
    if (tls.on() && tls.clientAuth() == TlsSpec.ClientAuth.REQUIRED) {
      arguments.add("--cert=" + file(Secrets.CERTIFICATE));
      arguments.add("--key=" + file(Secrets.KEY));
    }
    if (AgentSecret.needsPassword(cluster.getSpec())) {
      arguments.add("--user=" + workload.user());
      arguments.add("--password-file=" + file(Secrets.PASSWORD));
    }
    arguments.add("--listen-client-urls=http://127.0.0.1:" + wish.port());
    arguments.add("--listen-metrics-urls=http://0.0.0.0:" + probePort);
    if (!callers.isEmpty()) {
      arguments.add("--allowed-uids=" + callers.stream().sorted().map(String::valueOf).collect(Collectors.joining(",")));
    }
    arguments.addAll(storage);
    wish.mirror().forEach(prefix -> arguments.add("--mirror=" + ContainerArguments.literal(prefix)));
    if (wish.staleReads()) {
      arguments.add("--stale-reads");
    }
    arguments.addAll(dns.arguments());
    arguments.addAll(registration);
    return arguments;
  }

  /** Each voter by its name, so that another one is at hand at once, and the Service for those that will take their places. */
  private List<String> endpoints() {
    List<String> endpoints = new ArrayList<>();
    KvorumClusterStatus status = cluster.known();
    status.members().stream()
        .filter(member -> member.role() == KvorumMemberStatus.Role.VOTER || member.role() == KvorumMemberStatus.Role.LEADER)
        .forEach(member -> endpoints.add(PodConfig.clientUrl(cluster, member.name())));
    endpoints.add(PodConfig.serviceUrl(cluster));
    return endpoints;
  }

  private List<EnvVar> environment() {
    List<EnvVar> environment = new ArrayList<>();
    environment.add(downward("POD_NAME", "metadata.name"));
    environment.add(downward("POD_IP", "status.podIP"));
    // This is not an argument, which the repair compares between pods.
    environment.add(variable("KVORUM_AGENT_ADVERTISE_CLIENT_URL", "http://127.0.0.1:" + wish.port()));
    if (wish.port() != Wishes.DEFAULT_PORT) {
      // This is for `kvorum services` in the container. The agent itself has --endpoints.
      environment.add(variable("ETCDCTL_ENDPOINTS", "http://127.0.0.1:" + wish.port()));
    }
    if (registers()) {
      // Kubernetes gives a pod its node's topology labels when it is bound to it.
      environment.add(downward("POD_ZONE", "metadata.labels['" + ZONE_LABEL + "']"));
      if (versioned) {
        environment.add(downward("POD_VERSION", "metadata.labels['" + VERSION_LABEL + "']"));
      }
      // These are not arguments, which the repair compares between pods.
      environment.add(variable("KVORUM_AGENT_POD_LABEL", LABEL_MOUNT + "/inject=" + cluster.getMetadata().getName()));
      environment.add(variable("KVORUM_AGENT_POD_HOOK_PASSWORD", hookPassword));
    }
    if (wish.resources().getLimits().getOrDefault("memory", Injection.SAFE_JVM_MEMORY).compareTo(Injection.SAFE_JVM_MEMORY) < 0) {
      // The image's huge pages take a few MiB more, which so small a container cannot spare. The native executable ignores this.
      environment.add(variable("_JAVA_OPTIONS", "-XX:-UseTransparentHugePages"));
    }
    return environment;
  }

  private static EnvVar downward(String name, String path) {
    return new EnvVarBuilder().withName(name).withNewValueFrom().withNewFieldRef().withFieldPath(path).endFieldRef().endValueFrom().build();
  }

  private static String file(String name) {
    return CREDENTIALS_MOUNT + "/" + name;
  }

  private ContainerPort port(String name, int port) {
    return new ContainerPortBuilder().withName(name).withContainerPort(port).withHostPort(callers.isEmpty() ? null : port).withProtocol("TCP").build();
  }

  private Probe probe(String path, int period, int timeout, int failures) {
    return new ProbeBuilder()
        .withNewHttpGet()
        .withPath(path)
        .withNewPort(probePort)
        .withScheme("HTTP")
        .endHttpGet()
        .withPeriodSeconds(period)
        .withTimeoutSeconds(timeout)
        .withFailureThreshold(failures)
        .build();
  }

  /** Kubernetes runs it when the pod's end begins, beside the application's own, and long before the agent's SIGTERM. */
  private Lifecycle deregister() {
    return new LifecycleBuilder().withPreStop(hook("/deregister")).build();
  }

  private boolean registers() {
    return !registration.isEmpty();
  }

  /** Returns the preStop hook of an application's container. */
  LifecycleHandler drain(long seconds, long limitSeconds) {
    return registers()
        ? hook("/drain?seconds=" + seconds + "&limit=" + limitSeconds)
        : new LifecycleHandlerBuilder().withNewSleep(seconds).build();
  }

  private LifecycleHandler hook(String path) {
    // The kubelet knows no address of a pod in the host's network, and would fail the hook.
    String host = callers.isEmpty() ? null : "127.0.0.1";
    return new LifecycleHandlerBuilder().withNewHttpGet().withHost(host).withPath(path).withNewPort(probePort).addNewHttpHeader("Kvorum-Hook-Password", hookPassword).endHttpGet().build();
  }

  List<Volume> volumes() {
    List<Volume> volumes = new ArrayList<>();
    volumes.add(
        new VolumeBuilder().withName(CREDENTIALS).withNewSecret().withSecretName(workload.secret()).withDefaultMode(CREDENTIALS_MODE).endSecret().build());
    volumes.add(new VolumeBuilder().withName(DATA).withNewEmptyDir().endEmptyDir().build());
    if (registers()) {
      String field = "metadata.labels['" + InjectionKeys.INJECT + "']";
      volumes.add(new VolumeBuilder().withName(LABEL).withNewDownwardAPI().addNewItem().withPath("inject").withNewFieldRef("v1", field).endItem().endDownwardAPI().build());
    }
    return volumes;
  }

  /** What a container of the application is told; a name that it has set already is its own affair. */
  List<EnvVar> told() {
    String url = "http://127.0.0.1:" + wish.port();
    return List.of(variable("KVORUM_ENDPOINTS", url), variable("ETCDCTL_ENDPOINTS", url));
  }

  private static EnvVar variable(String name, String value) {
    return new EnvVarBuilder().withName(name).withValue(value).build();
  }

  static VolumeMount mount(String volume, String path, Boolean readOnly) {
    return new VolumeMountBuilder().withName(volume).withMountPath(path).withReadOnly(readOnly).build();
  }
}
