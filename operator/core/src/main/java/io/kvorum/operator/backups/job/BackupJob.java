package io.kvorum.operator.backups.job;

import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.ContainerBuilder;
import io.fabric8.kubernetes.api.model.EnvVar;
import io.fabric8.kubernetes.api.model.OwnerReference;
import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.api.model.ResourceRequirements;
import io.fabric8.kubernetes.api.model.ResourceRequirementsBuilder;
import io.fabric8.kubernetes.api.model.Volume;
import io.fabric8.kubernetes.api.model.VolumeBuilder;
import io.fabric8.kubernetes.api.model.VolumeMount;
import io.fabric8.kubernetes.api.model.VolumeMountBuilder;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.api.model.batch.v1.JobBuilder;
import io.kvorum.operator.cluster.member.MemberPod;
import io.kvorum.operator.cluster.member.PodConfig;
import io.kvorum.operator.cluster.member.Spread;
import io.kvorum.operator.cluster.member.StandbySource;
import io.kvorum.operator.crd.JobTemplate;
import io.kvorum.operator.crd.KvorumBackupSpec;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumClusterSpec;
import io.kvorum.operator.crd.PodTemplate;
import io.kvorum.operator.crd.StandbySpec;
import io.kvorum.operator.crd.TlsSpec;
import io.kvorum.operator.shared.keys.BackupKeys;
import io.kvorum.operator.shared.objects.BackupStorage;
import io.kvorum.operator.shared.objects.ContainerArguments;
import io.kvorum.operator.shared.objects.Defaults;
import io.kvorum.operator.shared.objects.Names;
import io.kvorum.operator.shared.objects.PodSecurity;
import io.kvorum.operator.shared.objects.Secrets;
import io.kvorum.operator.shared.objects.UserMetadata;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * Jobs of backups: each runs one command of the store's image once, to its end or to its deadline, and leaves the command's result as its termination message.
 * Kubernetes never repeats it; what is tried again is decided by the plan.
 */
public final class BackupJob {
  /** Name of the container. */
  public static final String CONTAINER = "kvorum";

  /** What a Job does; the name is the value of its label. */
  public enum Kind {
    BACKUP,
    VERIFY,
    DELETE,
    LIST;

    public String text() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  private static final String CLIENT_MOUNT = "/etc/kvorum/client";

  static final String SCRATCH_MOUNT = "/scratch";
  private static final String TMP_LIMIT = "64Mi";

  /** A backup holds up to 256 MiB of segments at a time, but versions before 0.4.0 have merged segments of up to 1 GiB. */
  private static final String SEGMENT_ROOM = "1280Mi";

  /** A finished Job goes by itself after this, should nobody have read and deleted it. */
  private static final int FORGOTTEN_SECONDS = 86_400;

  private static final Quantity CPU = new Quantity("100m");

  private BackupJob() {}

  /**
   * What every Job has.
   *
   * @param name of the Job, the same whenever the same run is asked for
   * @param backup name of the KvorumBackup
   * @param id of the backup in its repository
   * @param deadline after which Kubernetes ends it
   * @param owner the KvorumBackup
   */
  public record Run(String name, String backup, String id, BackupStorage storage, Duration deadline, OwnerReference owner) {}

  /** The Job that does this to a backup, on this attempt. */
  public static String name(String backup, Kind kind, int attempt) {
    String end = "-" + kind.text() + "-" + attempt;
    return Names.shortened(backup, Names.LABEL - end.length()) + end;
  }

  /** Lets the Job of a backup write to a repository that holds only other clusters' backups. */
  public static Job allowSharedRepository(Job job) {
    return new JobBuilder(job).editSpec().editTemplate().editSpec().editFirstContainer()
        .addToArgs("--allow-shared-repository")
        .endContainer().endSpec().endTemplate().endSpec().build();
  }

  /** Adds variables, and for a deletion of a whole chain its option. */
  public static Job withScope(Job job, Map<String, String> environment, boolean cascade) {
    return job.edit().editSpec().editTemplate().editSpec().editFirstContainer().addAllToArgs(cascade ? List.of("--cascade") : List.of())
        .addAllToEnv(environment.keySet().stream().sorted().map(name -> new EnvVar(name, environment.get(name), null)).toList())
        .endContainer().endSpec().endTemplate().endSpec().build();
  }

  /** Keeps the Job on the node where its backup PVC is in use. The scheduler lets the first such pod run anywhere, because it matches its own affinity. */
  public static Job besideOtherUsers(Job job, BackupStorage storage) {
    return job.edit().editSpec().editTemplate().editSpec().editOrNewAffinity().withNewPodAffinity()
        .addNewRequiredDuringSchedulingIgnoredDuringExecution()
        .withTopologyKey(Spread.HOST).withNewLabelSelector().withMatchLabels(storage.podLabels()).endLabelSelector()
        .endRequiredDuringSchedulingIgnoredDuringExecution()
        .endPodAffinity().endAffinity().endSpec().endTemplate().endSpec().build();
  }

  /** Lists the backups of a repository. It also prints the list, because a termination message holds only a few entries. */
  public static Job list(KvorumCluster cluster, Defaults defaults, Run run) {
    return job(cluster, defaults, run, new Work(Kind.LIST, List.of("backup", "list", "--chains", "--json"), List.of(), List.of(), false, null));
  }

  /**
   * Takes a backup from one member.
   *
   * @param source name of the member
   * @param bytesPerSecond that it reads at most; 0 for as fast as it can
   */
  public static Job backup(KvorumCluster cluster, Defaults defaults, Run run, String source, KvorumBackupSpec.Type type, long bytesPerSecond) {
    List<String> arguments = new ArrayList<>(List.of("backup", "--endpoints=" + PodConfig.clientUrl(cluster, source)));
    List<Volume> volumes = new ArrayList<>();
    List<VolumeMount> mounts = new ArrayList<>();
    access(cluster, arguments, volumes, mounts);
    arguments.add("--type=" + type.name().toLowerCase(Locale.ROOT));
    arguments.add("--scratch=" + SCRATCH_MOUNT);
    volumes.add(ScratchSpace.emptyDir(new Quantity(SEGMENT_ROOM)));
    mounts.add(scratchMount());
    if (bytesPerSecond > 0) {
      arguments.add("--throttle=" + bytesPerSecond);
    }
    if (cluster.getSpec().backup() != null && cluster.getSpec().backup().wantsCompression()) {
      arguments.add("--compress");
    }
    return job(cluster, defaults, run, new Work(Kind.BACKUP, arguments, volumes, mounts, true, null));
  }

  /**
   * Restores a backup into a scratch folder and compares.
   *
   * @param bytes the size of the backup and of those that it builds on, before compression
   */
  public static Job verify(KvorumCluster cluster, Defaults defaults, Run run, long bytes) {
    ScratchSpace scratch = new ScratchSpace(cluster.getSpec(), bytes);
    // It opens what a member opens: it gets what a member gets.
    ResourceRequirements resources = scratch.addTo(MemberPod.resources(cluster.getSpec().resources()));
    return job(
        cluster, defaults, run, new Work(Kind.VERIFY, List.of("verify", "--scratch=" + SCRATCH_MOUNT), List.of(scratch.volume()), List.of(scratchMount()), false, resources));
  }

  private static VolumeMount scratchMount() {
    return new VolumeMountBuilder().withName(ScratchSpace.VOLUME).withMountPath(SCRATCH_MOUNT).build();
  }

  /** Deletes a backup and what only it needed. */
  public static Job delete(KvorumCluster cluster, Defaults defaults, Run run) {
    return job(cluster, defaults, run, new Work(Kind.DELETE, List.of("backup", "delete"), List.of(), List.of(), true, null));
  }

  /** The operator's own certificate and root's password, as files: a backup is for root. */
  static void access(KvorumCluster cluster, List<String> arguments, List<Volume> volumes, List<VolumeMount> mounts) {
    TlsSpec.Plane client = cluster.getSpec().tls().client();
    if (client.on()) {
      String secret = Names.operatorCertificate(cluster.getMetadata().getName());
      volumes.add(
          new VolumeBuilder().withName("client").withNewSecret().withSecretName(secret).withDefaultMode(PodSecurity.SECRET_MODE).endSecret().build());
      mounts.add(BackupStorage.mount("client", CLIENT_MOUNT));
      arguments.add("--cacert=" + CLIENT_MOUNT + "/" + Secrets.AUTHORITY);
      arguments.add("--cert=" + CLIENT_MOUNT + "/" + Secrets.CERTIFICATE);
      arguments.add("--key=" + CLIENT_MOUNT + "/" + Secrets.KEY);
    }
    Optional<StandbySpec> source = StandbySource.loginOfJobs(cluster);
    if (source.isPresent() || cluster.getSpec().wantsAuth()) {
      volumes.add(BackupStorage.secretFile(MemberPod.CREDENTIALS, source.map(StandbySpec::passwordSecretRef).orElse(Secrets.rootCredentials(cluster)), Secrets.PASSWORD));
      mounts.add(BackupStorage.mount(MemberPod.CREDENTIALS, MemberPod.CREDENTIALS_MOUNT));
      arguments.add("--user=" + source.map(StandbySpec::username).orElse("root"));
      arguments.add("--password-file=" + MemberPod.PASSWORD_FILE);
    }
  }

  /** @param resources null for those of a command that only copies */
  private record Work(
      Kind kind, List<String> arguments, List<Volume> volumes, List<VolumeMount> mounts, boolean writes, ResourceRequirements resources) {}

  private static Job job(KvorumCluster cluster, Defaults defaults, Run run, Work work) {
    PodTemplate template = cluster.getSpec().podTemplate();
    JobTemplate extra = cluster.getSpec().jobTemplate();
    Map<String, String> labels = labels(cluster, run, work.kind());
    List<String> arguments = new ArrayList<>(work.arguments());
    arguments.addAll(run.storage().arguments());
    if (work.kind() != Kind.LIST) {
      arguments.add("--id=" + run.id());
    }
    arguments.add("--result-file=" + MemberPod.RESULT_FILE);
    List<Volume> volumes = new ArrayList<>(work.volumes());
    volumes.add(new VolumeBuilder().withName("tmp").withNewEmptyDir().withSizeLimit(new Quantity(TMP_LIMIT)).endEmptyDir().build());
    volumes.addAll(run.storage().volumes());
    List<VolumeMount> mounts = new ArrayList<>(work.mounts());
    mounts.add(new VolumeMountBuilder().withName("tmp").withMountPath("/tmp").build());
    mounts.addAll(run.storage().mounts(work.writes()));
    return new JobBuilder()
        .withNewMetadata()
        .withName(run.name())
        .withNamespace(cluster.getMetadata().getNamespace())
        .withLabels(UserMetadata.merge(extra.labels(), labels))
        .withAnnotations(UserMetadata.merge(extra.annotations(), Map.of()))
        .withOwnerReferences(run.owner())
        .endMetadata()
        .withNewSpec()
        .withBackoffLimit(0)
        .withActiveDeadlineSeconds(run.deadline().toSeconds())
        .withTtlSecondsAfterFinished(FORGOTTEN_SECONDS)
        .withNewTemplate()
        .withNewMetadata()
        .withLabels(UserMetadata.merge(template.labels(), UserMetadata.merge(extra.labels(), labels)))
        .addToLabels(run.storage().podLabels())
        .withAnnotations(template.annotations())
        .addToAnnotations(MemberPod.NO_CONSOLIDATION)
        .addToAnnotations(UserMetadata.merge(extra.annotations(), Map.of()))
        .endMetadata()
        .withSpec(
            MemberPod.common(cluster.getSpec(), defaults)
                .withRestartPolicy("Never")
                .withServiceAccountName(MemberPod.backupServiceAccount(cluster.getSpec()))
                .withContainers(container(cluster, defaults, run, work, arguments, mounts))
                .withVolumes(volumes)
                .withTerminationGracePeriodSeconds(template.terminationGracePeriodSeconds())
                .withAffinity(MemberPod.nodes(template.affinity()))
                .build())
        .endTemplate()
        .endSpec()
        .build();
  }

  private static Container container(
      KvorumCluster cluster, Defaults defaults, Run run, Work work, List<String> arguments, List<VolumeMount> mounts) {
    // Options of the runtime are made for the memory of a member.
    List<EnvVar> environment = new ArrayList<>(work.resources() == null ? cluster.getSpec().podTemplate().extraEnv() : MemberPod.environment(cluster.getSpec()));
    environment.addAll(run.storage().environment());
    if (work.kind() == Kind.BACKUP || work.kind() == Kind.VERIFY) {
      environment.add(new EnvVar("KVORUM_PROGRESS_JSON", "true", null));
    }
    if (work.kind() == Kind.BACKUP || work.kind() == Kind.LIST) {
      // The result names a hole or a broken backup. An exit code for it would fail the Job.
      environment.add(new EnvVar("KVORUM_BACKUP_WARN_ONLY", "true", null));
    }
    return new ContainerBuilder()
        .withName(CONTAINER)
        .withImage(MemberPod.image(cluster, defaults))
        .withImagePullPolicy(MemberPod.pullPolicy(cluster.getSpec()))
        .withArgs(ContainerArguments.literal(arguments))
        .withEnv(environment)
        .withResources(work.resources() == null ? copying(cluster.getSpec()) : work.resources())
        .withSecurityContext(PodSecurity.container())
        .withTerminationMessagePath(MemberPod.RESULT_FILE)
        // What ended it before it could write a result is in its last lines.
        .withTerminationMessagePolicy("FallbackToLogsOnError")
        .withVolumeMounts(mounts)
        .build();
  }

  /** What the specification says; else with a limit of the processor where members have one, since a quota may ask all containers for it. */
  private static ResourceRequirements copying(KvorumClusterSpec spec) {
    if (spec.backup() != null && spec.backup().resources() != null) {
      return spec.backup().resources();
    }
    Map<String, Quantity> limits = new LinkedHashMap<>(Map.of("memory", new Quantity("768Mi")));
    Quantity cpu = spec.resources() == null || spec.resources().getLimits() == null ? null : spec.resources().getLimits().get("cpu");
    if (cpu != null) {
      limits.put("cpu", cpu);
    }
    return new ResourceRequirementsBuilder().withRequests(Map.of("cpu", cpu != null && cpu.getNumericalAmount().compareTo(CPU.getNumericalAmount()) < 0 ? cpu : CPU, "memory", new Quantity("256Mi"))).withLimits(limits).build();
  }

  /** Labels that find the Jobs of a backup. */
  public static Map<String, String> selector(String backup) {
    return Map.of(BackupKeys.BACKUP.name(), Names.label(backup));
  }

  /** They have no label of a member's pod: no Service and no budget may find them. */
  private static Map<String, String> labels(KvorumCluster cluster, Run run, Kind kind) {
    Map<String, String> labels = new LinkedHashMap<>();
    labels.put(Names.INSTANCE, cluster.getMetadata().getName());
    labels.put("app.kubernetes.io/managed-by", Names.FIELD_MANAGER);
    labels.put("app.kubernetes.io/name", "kvorum-backup");
    labels.put(BackupKeys.BACKUP.name(), Names.label(run.backup()));
    labels.put(BackupKeys.BACKUP_JOB.name(), kind.text());
    return labels;
  }
}
