package io.kvorum.operator.cluster.member;

import io.fabric8.kubernetes.api.model.Affinity;
import io.fabric8.kubernetes.api.model.AffinityBuilder;
import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.ContainerBuilder;
import io.fabric8.kubernetes.api.model.ContainerPortBuilder;
import io.fabric8.kubernetes.api.model.EnvVar;
import io.fabric8.kubernetes.api.model.EnvVarBuilder;
import io.fabric8.kubernetes.api.model.OwnerReference;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodBuilder;
import io.fabric8.kubernetes.api.model.PodSpecBuilder;
import io.fabric8.kubernetes.api.model.Probe;
import io.fabric8.kubernetes.api.model.ProbeBuilder;
import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.api.model.ResourceRequirements;
import io.fabric8.kubernetes.api.model.ResourceRequirementsBuilder;
import io.fabric8.kubernetes.api.model.Volume;
import io.fabric8.kubernetes.api.model.VolumeBuilder;
import io.fabric8.kubernetes.api.model.VolumeMount;
import io.fabric8.kubernetes.api.model.VolumeMountBuilder;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumClusterSpec;
import io.kvorum.operator.crd.KvorumMember;
import io.kvorum.operator.crd.KvorumMemberStatus;
import io.kvorum.operator.crd.StartMode;
import io.kvorum.operator.crd.TlsSpec;
import io.kvorum.operator.shared.keys.ClusterKeys;
import io.kvorum.operator.shared.objects.BackupStorage;
import io.kvorum.operator.shared.objects.ContainerArguments;
import io.kvorum.operator.shared.objects.Defaults;
import io.kvorum.operator.shared.objects.Images;
import io.kvorum.operator.shared.objects.Names;
import io.kvorum.operator.shared.objects.Names.Plane;
import io.kvorum.operator.shared.objects.PodSecurity;
import io.kvorum.operator.shared.objects.Secrets;
import io.kvorum.operator.shared.objects.SpecMetadata;
import io.kvorum.operator.shared.objects.UserMetadata;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The pod of a member: one container, no shell, nothing that it may write to but its volume and a small temporary folder. */
public final class MemberPod {
  /** Name of the container. */
  public static final String CONTAINER = "kvorum";

  /** Name of the container that makes a restored member's data directory. */
  public static final String RESTORE_CONTAINER = "restore";

  /** The store hands its leadership over at SIGTERM, well within this. */
  private static final long GRACE_SECONDS = 60;

  private static final String TMP_LIMIT = "64Mi";
  private static final String PROGRESS_VARIABLE = "KVORUM_PROGRESS_URL";

  /** Where the command writes its result, and where Kubernetes takes it from. */
  public static final String RESULT_FILE = "/dev/termination-log";

  /** Volume with root's password. */
  public static final String CREDENTIALS = "credentials";
  public static final String CREDENTIALS_MOUNT = "/etc/kvorum/credentials";
  public static final String PASSWORD_FILE = CREDENTIALS_MOUNT + "/" + Secrets.PASSWORD;

  /** An evicted command would have to begin again. */
  public static final Map<String, String> NO_CONSOLIDATION = Map.of("karpenter.sh/do-not-disrupt", "true", "cluster-autoscaler.kubernetes.io/safe-to-evict", "false");

  private MemberPod() {}

  /**
   * How one pod is made.
   *
   * @param beginning how the member starts
   * @param serving it goes behind the client Service once it is a voter
   * @param spreadHosts the scheduler must, not merely should, spread members over hosts; a claim that is bound already would make that a dead end
   * @param restore the pod only makes the data directory from a backup, and completes
   */
  public record Start(MemberConfig.Beginning beginning, boolean serving, boolean spreadHosts, Optional<SeedRestore> restore) {
    /** From what is in the volume. */
    public Start(MemberConfig.Beginning beginning, boolean serving, boolean spreadHosts) {
      this(beginning, serving, spreadHosts, Optional.empty());
    }
  }

  /** The image of a member. */
  public static String image(KvorumCluster cluster, Defaults defaults) {
    return Images.of(cluster.getSpec().image(), cluster.acceptedVersion(), defaults);
  }

  public static Pod pod(KvorumCluster cluster, KvorumMember member, OwnerReference owner, Defaults defaults, Start start) {
    KvorumClusterSpec spec = cluster.getSpec();
    String name = member.getSpec().memberName();
    Pod pod = new PodBuilder()
        .withNewMetadata()
        .withName(name)
        .withNamespace(cluster.getMetadata().getNamespace())
        .withLabels(labels(cluster, member, start.serving()))
        .addToLabels(start.restore().map(one -> one.storage().podLabels()).orElse(Map.of()))
        .withAnnotations(annotations(cluster, member, defaults, start.beginning()))
        .withOwnerReferences(owner)
        .endMetadata()
        .withSpec(
            common(spec, defaults)
                .withHostname(name)
                .withSubdomain(Names.peerService(cluster.getMetadata().getName()))
                // Started once only when it forces a new cluster: a second time would throw away members that have joined since.
                .withRestartPolicy(start.beginning().mode() == StartMode.FORCE_NEW_CLUSTER ? "Never" : start.restore().isPresent() ? "OnFailure" : "Always")
                .withTerminationGracePeriodSeconds(
                    spec.podTemplate().terminationGracePeriodSeconds() == null ? GRACE_SECONDS : spec.podTemplate().terminationGracePeriodSeconds())
                .withServiceAccountName(start.restore().map(one -> backupServiceAccount(spec)).orElse(null))
                .withInitContainers(start.restore().map(one -> restore(cluster, member, defaults, start.beginning(), one)).stream().toList())
                .withContainers(AuthAtStart.container(cluster, name, container(cluster, defaults)))
                .withVolumes(volumes(spec.tls(), name, member.getSpec().volumeClaimName()))
                .addAllToVolumes(start.restore().map(one -> restoreVolumes(cluster, one)).orElse(List.of()))
                .addAllToVolumes(AuthAtStart.volumes(cluster))
                .addAllToVolumes(StandbySource.volumes(spec))
                .withAffinity(spec.podTemplate().affinity())
                .withTopologySpreadConstraints(Spread.constraints(cluster, start.spreadHosts()))
                .build())
        .build();
    // The old members may still serve. Running the member's container anyway shows that its image and its mounts work.
    start.restore().ifPresent(_ -> pod.getSpec().getContainers().getFirst().setArgs(List.of("--version")));
    return SpecMetadata.ofPods(cluster).addTo(pod);
  }

  /** Returns what the pods of members, inspections and Jobs have in common. */
  public static PodSpecBuilder common(KvorumClusterSpec spec, Defaults defaults) {
    return new PodSpecBuilder()
        .withAutomountServiceAccountToken(false)
        .withEnableServiceLinks(false)
        .withImagePullSecrets(Images.pullSecrets(spec.image(), defaults))
        .withSecurityContext(PodSecurity.pod(spec.podTemplate().securityContext(), defaults))
        .withNodeSelector(Images.nodes(spec.podTemplate().nodeSelector(), defaults))
        .addToNodeSelector(spec.podTemplate().nodeSelector())
        .withTolerations(spec.podTemplate().tolerations())
        .withPriorityClassName(orNull(spec.podTemplate().priorityClassName()))
        .withSchedulerName(orNull(spec.podTemplate().schedulerName()))
        .withRuntimeClassName(orNull(spec.podTemplate().runtimeClassName()));
  }

  public static String orNull(String name) {
    return name.isEmpty() ? null : name;
  }

  /** The operator's own labels of a pod. They may change while it runs. */
  public static Map<String, String> labels(KvorumCluster cluster, KvorumMember member, boolean serving) {
    Map<String, String> labels = new LinkedHashMap<>(Names.labels(cluster.getMetadata().getName(), member.getSpec().memberName()));
    labels.put(ClusterKeys.ROLE.name(), voter(member) ? Names.VOTER : Names.LEARNER);
    labels.put(ClusterKeys.SERVING.name(), Boolean.toString(serving));
    return labels;
  }

  private static boolean voter(KvorumMember member) {
    KvorumMemberStatus.Role role = member.getStatus() == null ? null : member.getStatus().role();
    return role == KvorumMemberStatus.Role.VOTER || role == KvorumMemberStatus.Role.LEADER;
  }

  private static Map<String, String> annotations(KvorumCluster cluster, KvorumMember member, Defaults defaults, MemberConfig.Beginning beginning) {
    // What is in the volume for temporary files is not missed: the cluster autoscaler may take the node away.
    Map<String, String> annotations = new LinkedHashMap<>(Map.of(Names.SAFE_TO_EVICT, "tmp"));
    annotations.put(ClusterKeys.TEMPLATE_HASH.name(), TemplateHash.of(cluster, defaults, beginning.mode()));
    annotations.put(ClusterKeys.VERSION.name(), cluster.acceptedVersion());
    annotations.put(ClusterKeys.IMAGE.name(), image(cluster, defaults));
    annotations.put(ClusterKeys.START_MODE.name(), ClusterKeys.START_MODE.encode(beginning.mode()));
    annotations.put(ClusterKeys.START_TOKEN.name(), beginning.clusterToken());
    annotations.put(ClusterKeys.START_PEERS.name(), ClusterKeys.START_PEERS.encode(beginning.initialPeers()));
    annotations.put(ClusterKeys.CONFIG_HASH.name(), PodConfig.options(cluster, member.getSpec(), beginning).hash());
    return annotations;
  }

  private static Container container(KvorumCluster cluster, Defaults defaults) {
    KvorumClusterSpec spec = cluster.getSpec();
    return new ContainerBuilder()
        .withName(CONTAINER)
        .withImage(image(cluster, defaults))
        .withImagePullPolicy(pullPolicy(spec))
        .withArgs("--config-file=" + PodConfig.CONFIG_MOUNT + "/" + PodConfig.FILE)
        .withEnv(environment(spec))
        .withPorts(
            new ContainerPortBuilder().withName("client").withContainerPort(PodConfig.CLIENT_PORT).withProtocol("TCP").build(),
            new ContainerPortBuilder().withName("peer").withContainerPort(PodConfig.PEER_PORT).withProtocol("TCP").build(),
            new ContainerPortBuilder().withName("metrics").withContainerPort(PodConfig.METRICS_PORT).withProtocol("TCP").build())
        .withResources(resources(spec.resources()))
        .withSecurityContext(PodSecurity.container())
        // Its last lines are in the status of the pod, and so in the cluster's, when it cannot start.
        .withTerminationMessagePolicy("FallbackToLogsOnError")
        // /livez succeeds for as long as the start advances.
        .withStartupProbe(probe("/livez", 2, 5, 450))
        .withLivenessProbe(probe("/livez", 10, 5, 6))
        // A learner is ready when it serves; the label of its role keeps it away from clients.
        .withReadinessProbe(probe("/readyz?exclude=non_learner", 2, 3, 2))
        .withVolumeMounts(mounts(spec.tls()))
        .addAllToVolumeMounts(StandbySource.mounts(spec))
        .build();
  }

  /** Makes the data directory of a restored cluster's first member; it has what the member has, and the repository to read. */
  private static Container restore(KvorumCluster cluster, KvorumMember member, Defaults defaults, MemberConfig.Beginning beginning, SeedRestore restore) {
    String name = member.getSpec().memberName();
    List<String> arguments = restore.arguments(name, beginning, PodConfig.peerUrl(cluster, name));
    if (restore.format() == SeedRestore.Format.BACKUP) {
      arguments.add("--result-file=" + RESULT_FILE);
    }
    List<EnvVar> environment = new ArrayList<>(environment(cluster.getSpec()));
    environment.addAll(restore.storage().environment());
    environment.add(progressUrl());
    if (restore.id().isEmpty()) {
      // The container runs again with each restart of its pod, when the source may have newer backups.
      environment.add(new EnvVar("KVORUM_RESTORE_ONCE", "true", null));
    }
    List<VolumeMount> mounts = new ArrayList<>(List.of(dataMount(), tmpMount()));
    mounts.addAll(restore.storage().mounts(false));
    if (cluster.getSpec().wantsAuth()) {
      // The users are those of the backup; root's password is this cluster's, or nobody could log in any more.
      arguments.add("--root-password-file=" + PASSWORD_FILE);
      mounts.add(BackupStorage.mount(CREDENTIALS, CREDENTIALS_MOUNT));
    }
    return new ContainerBuilder()
        .withName(RESTORE_CONTAINER)
        .withImage(image(cluster, defaults))
        .withImagePullPolicy(pullPolicy(cluster.getSpec()))
        .withArgs(ContainerArguments.literal(arguments))
        .withEnv(environment)
        .withResources(resources(cluster.getSpec().resources()))
        .withSecurityContext(PodSecurity.container())
        .withTerminationMessagePath(RESULT_FILE)
        .withTerminationMessagePolicy("FallbackToLogsOnError")
        .withVolumeMounts(mounts)
        .build();
  }

  private static List<Volume> restoreVolumes(KvorumCluster cluster, SeedRestore restore) {
    List<Volume> volumes = new ArrayList<>(restore.storage().volumes());
    if (cluster.getSpec().wantsAuth()) {
      volumes.add(BackupStorage.secretFile(CREDENTIALS, Secrets.rootCredentials(cluster), Secrets.PASSWORD));
    }
    return volumes;
  }

  /** A command reports its progress on the port where the member would. */
  private static EnvVar progressUrl() {
    return new EnvVar(PROGRESS_VARIABLE, "http://0.0.0.0:" + PodConfig.METRICS_PORT, null);
  }

  private static VolumeMount dataMount() {
    return new VolumeMountBuilder().withName("data").withMountPath(PodConfig.DATA_MOUNT).build();
  }

  private static VolumeMount tmpMount() {
    return new VolumeMountBuilder().withName("tmp").withMountPath("/tmp").build();
  }

  /** When the image is pulled, as a container says it. */
  public static String pullPolicy(KvorumClusterSpec spec) {
    return switch (spec.image().pullPolicy()) {
      case ALWAYS -> "Always";
      case IF_NOT_PRESENT -> "IfNotPresent";
      case NEVER -> "Never";
    };
  }

  private static Probe probe(String path, int period, int timeout, int failures) {
    return new ProbeBuilder()
        .withNewHttpGet()
        .withPath(path)
        .withNewPort("metrics")
        .withScheme("HTTP")
        .endHttpGet()
        .withPeriodSeconds(period)
        .withTimeoutSeconds(timeout)
        .withFailureThreshold(failures)
        .build();
  }

  public static List<EnvVar> environment(KvorumClusterSpec spec) {
    List<EnvVar> environment = new ArrayList<>();
    if (!spec.jvmOptions().isEmpty()) {
      // The one variable that counts after the options that the image itself gives.
      // Kubernetes expands $(NAME) in it, as in extraEnv, which the same person writes.
      environment.add(new EnvVarBuilder().withName("_JAVA_OPTIONS").withValue(String.join(" ", spec.jvmOptions())).build());
    }
    environment.addAll(spec.podTemplate().extraEnv());
    return environment;
  }

  public static ResourceRequirements resources(ResourceRequirements wanted) {
    return wanted != null
        ? wanted
        : new ResourceRequirementsBuilder().withRequests(Map.of("cpu", new Quantity("100m"), "memory", new Quantity("384Mi"))).build();
  }

  private static List<Volume> volumes(TlsSpec tls, String member, String claim) {
    List<Volume> volumes = new ArrayList<>();
    volumes.add(new VolumeBuilder().withName("data").withNewPersistentVolumeClaim().withClaimName(claim).endPersistentVolumeClaim().build());
    volumes.add(new VolumeBuilder().withName("config").withNewConfigMap().withName(Names.config(member)).endConfigMap().build());
    volumes.add(new VolumeBuilder().withName("tmp").withNewEmptyDir().withSizeLimit(new Quantity(TMP_LIMIT)).endEmptyDir().build());
    for (Plane plane : planes(tls)) {
      String secret = Names.certificate(member, plane);
      volumes.add(new VolumeBuilder().withName("tls-" + plane.text()).withNewSecret().withSecretName(secret).withDefaultMode(PodSecurity.SECRET_MODE).endSecret().build());
    }
    return volumes;
  }

  private static List<VolumeMount> mounts(TlsSpec tls) {
    List<VolumeMount> mounts = new ArrayList<>();
    mounts.add(dataMount());
    mounts.add(new VolumeMountBuilder().withName("config").withMountPath(PodConfig.CONFIG_MOUNT).withReadOnly(true).build());
    mounts.add(tmpMount());
    for (Plane plane : planes(tls)) {
      String path = PodConfig.TLS_MOUNT + "/" + plane.text();
      mounts.add(new VolumeMountBuilder().withName("tls-" + plane.text()).withMountPath(path).withReadOnly(true).build());
    }
    return mounts;
  }

  /** A pod that prints what is in a member's data directory, as one line of JSON, and ends. */
  public static Pod inspection(KvorumCluster cluster, KvorumMember member, OwnerReference owner, Defaults defaults) {
    KvorumClusterSpec spec = cluster.getSpec();
    String name = member.getSpec().memberName();
    Container container =
        new ContainerBuilder(container(cluster, defaults))
            .withArgs("inspect", PodConfig.DATA_DIRECTORY, "--json")
            .withStartupProbe(null)
            .withLivenessProbe(null)
            .withReadinessProbe(null)
            .withPorts()
            .addToEnv(progressUrl())
            .withVolumeMounts(dataMount(), tmpMount())
            .build();
    return new PodBuilder()
        .withNewMetadata()
        .withName(Names.inspection(name))
        .withNamespace(cluster.getMetadata().getNamespace())
        .withLabels(
            UserMetadata.merge(
                spec.podTemplate().labels(),
                UserMetadata.merge(spec.jobTemplate().labels(), Map.of(ClusterKeys.INSPECTION.name(), cluster.getMetadata().getName(), ClusterKeys.MEMBER.name(), name))))
        .withAnnotations(
            UserMetadata.merge(
                UserMetadata.merge(spec.podTemplate().annotations(), NO_CONSOLIDATION),
                UserMetadata.merge(spec.jobTemplate().annotations(), Map.of(ClusterKeys.TEMPLATE_HASH.name(), TemplateHash.of(cluster, defaults)))))
        .withOwnerReferences(owner)
        .endMetadata()
        .withSpec(
            common(spec, defaults)
                .withRestartPolicy("Never")
                .withContainers(container)
                .withVolumes(
                    volumes(spec.tls(), name, member.getSpec().volumeClaimName()).stream().filter(volume -> List.of("data", "tmp").contains(volume.getName())).toList())
                .withAffinity(nodes(spec.podTemplate().affinity()))
                .withTerminationGracePeriodSeconds(spec.podTemplate().terminationGracePeriodSeconds())
                .build())
        .build();
  }

  /** The planes that are encrypted. */
  public static List<Plane> planes(TlsSpec tls) {
    List<Plane> planes = new ArrayList<>();
    for (Plane plane : Plane.values()) {
      if (of(tls, plane).on()) {
        planes.add(plane);
      }
    }
    return planes;
  }

  /** The specification of one plane. */
  public static TlsSpec.Plane of(TlsSpec tls, Plane plane) {
    return switch (plane) {
      case CLIENT -> tls.client();
      case PEER -> tls.peer();
    };
  }

  /** What the cloud knows it as; null for the namespace's default. */
  public static String backupServiceAccount(KvorumClusterSpec spec) {
    return spec.backup() == null || spec.backup().serviceAccountName().isEmpty() ? null : spec.backup().serviceAccountName();
  }

  /** Which nodes; not which other pods, since those rules keep the members themselves apart, and would leave a Job no node. */
  public static Affinity nodes(Affinity members) {
    return members == null || members.getNodeAffinity() == null ? null : new AffinityBuilder().withNodeAffinity(members.getNodeAffinity()).build();
  }
}
