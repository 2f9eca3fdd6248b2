package io.kvorum.operator.backups.job;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.EnvVar;
import io.fabric8.kubernetes.api.model.OwnerReference;
import io.fabric8.kubernetes.api.model.OwnerReferenceBuilder;
import io.fabric8.kubernetes.api.model.PodTemplateSpec;
import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.api.model.ResourceRequirements;
import io.fabric8.kubernetes.api.model.Volume;
import io.fabric8.kubernetes.api.model.VolumeMount;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.operator.cluster.desired.Examples;
import io.kvorum.operator.cluster.desired.Golden;
import io.kvorum.operator.cluster.member.MemberConfig;
import io.kvorum.operator.cluster.member.MemberPod;
import io.kvorum.operator.cluster.member.SeedRestore;
import io.kvorum.operator.cluster.member.TemplateHash;
import io.kvorum.operator.crd.BackupSpec;
import io.kvorum.operator.crd.KvorumBackupSpec;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.StartMode;
import io.kvorum.operator.shared.keys.ClusterKeys;
import io.kvorum.operator.shared.objects.BackupStorage;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class BackupJobTest {
  private static final String S3 =
      """
      destination:
        s3: {bucket: safe, prefix: /kvorum/shop/, endpoint: "https://s3.shop:9000", region: eu-1, pathStyle: true, caSecretRef: s3-ca, credentialsSecretRef: s3-key}
      encryptionKeySecretRef: backup-key
      """;
  private static final String GCS = "destination: {gcs: {bucket: safe, prefix: a/b, credentialsSecretRef: gcs-key}}";
  private static final String PVC = "destination: {pvc: {claimName: backups, path: shop/kv}}";
  private static final String SECURED =
      """
        auth: {enabled: true}
        image: {repository: store/kvorum, pullPolicy: Never, pullSecrets: [pull]}
        resources: {requests: {cpu: "1", memory: 2Gi}, limits: {memory: 2Gi}}
        jvmOptions: ["-XX:MaxRAMPercentage=40"]
        podTemplate:
          tolerations: [{key: dedicated, operator: Equal, value: kvorum, effect: NoSchedule}]
          securityContext: {runAsUser: 1000, fsGroup: 1000}
      """;

  private static BackupStorage storage(String spec) {
    return BackupStorage.of(Serialization.unmarshal(spec, BackupSpec.class)).orElseThrow();
  }

  private static BackupJob.Run run(BackupJob.Kind kind, BackupStorage storage) {
    OwnerReference owner =
        new OwnerReferenceBuilder().withApiVersion("kvorum.io/v1alpha1").withKind("KvorumBackup").withName("nightly-1").withUid("77").withController(true).build();
    return new BackupJob.Run(BackupJob.name("nightly-1", kind, 1), "nightly-1", "nightly-1-77", storage, Duration.ofHours(2), owner);
  }

  private static Job backup(KvorumCluster cluster, BackupStorage storage, KvorumBackupSpec.Type type, long rate) {
    return BackupJob.backup(cluster, Examples.DEFAULTS, run(BackupJob.Kind.BACKUP, storage), "kv-4", type, rate);
  }

  @Test
  void aFullBackupToABucketAsRoot() {
    Golden.matches("job-backup", backup(Examples.cluster(SECURED), storage(S3), KvorumBackupSpec.Type.FULL, 10_000_000));
  }

  @Test
  void aDeltaToAClaimInTheClear() {
    KvorumCluster cluster = Examples.cluster("  tls: {client: {mode: Disabled}, peer: {mode: Disabled}}\n");
    Golden.matches("job-backup-plain", backup(cluster, storage(PVC), KvorumBackupSpec.Type.DELTA, 0));
  }

  @Test
  void theOperatorsCopyOfAGivenCertificateAndTheGivenPasswordAreUsed() {
    KvorumCluster cluster =
        Examples.cluster("  auth: {enabled: true, rootCredentialsSecretRef: mine}\n  tls: {client: {mode: Secret, secretRef: given}, peer: {mode: Managed}}\n");
    Job job = backup(cluster, storage(PVC), KvorumBackupSpec.Type.FULL, 0);

    assertThat(job.getSpec().getTemplate().getSpec().getVolumes().stream().filter(volume -> volume.getSecret() != null).map(volume -> volume.getSecret().getSecretName()))
        .containsExactlyInAnyOrder("kv-operator-tls", "mine");
  }

  @Test
  void aVerificationHasTheRoomAndTheMemoryOfAMember() {
    Golden.matches("job-verify", BackupJob.verify(Examples.cluster(SECURED), Examples.DEFAULTS, run(BackupJob.Kind.VERIFY, storage(S3)), 100 << 20));
  }

  @Test
  void aVerificationCannotChangeTheClaimNorReachTheCluster() {
    Container container = container(BackupJob.verify(Examples.cluster(SECURED), Examples.DEFAULTS, run(BackupJob.Kind.VERIFY, storage(PVC)), 100 << 20));

    assertThat(container.getVolumeMounts()).filteredOn(mount -> mount.getMountPath().equals("/backup")).singleElement().extracting(VolumeMount::getReadOnly)
        .isEqualTo(true);
    assertThat(container.getVolumeMounts()).extracting(VolumeMount::getName).doesNotContain("client", "credentials");
  }

  @Test
  void aVerificationOfALargeBackupAsksForItsScratchSpace() {
    BackupJob.Run run = run(BackupJob.Kind.VERIFY, storage(S3));
    String limited = "  resources: {limits: {ephemeral-storage: 1Gi}}\n";

    Job onNode = BackupJob.verify(Examples.cluster(limited), Examples.DEFAULTS, run, 20L << 30);
    assertThat(container(onNode).getResources().getRequests()).containsEntry("ephemeral-storage", new Quantity("25Gi"));
    assertThat(container(onNode).getResources().getLimits()).containsEntry("ephemeral-storage", new Quantity("62Gi"));
    assertThat(onNode.getSpec().getTemplate().getSpec().getVolumes().getFirst().getEmptyDir().getSizeLimit()).isEqualTo(new Quantity("61Gi"));

    Job onClaim = BackupJob.verify(Examples.cluster(limited + "  backup: {scratchStorageClassName: cheap}\n"), Examples.DEFAULTS, run, 20L << 30);
    var claim = onClaim.getSpec().getTemplate().getSpec().getVolumes().getFirst().getEphemeral().getVolumeClaimTemplate().getSpec();
    assertThat(claim.getStorageClassName()).isEqualTo("cheap");
    assertThat(claim.getResources().getRequests()).containsEntry("storage", new Quantity("61Gi"));
    assertThat(container(onClaim).getResources().getRequests()).isEmpty();
  }

  @Test
  void aBackupIsCompressedOnlyIfTheSpecSaysSo() {
    for (boolean compress : List.of(true, false)) {
      Job job = backup(Examples.cluster("  backup: {compress: " + compress + "}\n"), storage(PVC), KvorumBackupSpec.Type.FULL, 0);
      assertThat(container(job).getArgs().contains("--compress")).isEqualTo(compress);
      assertThat(container(job).getEnv().stream().map(variable -> variable.getName() + "=" + variable.getValue()))
          .containsExactly("KVORUM_PROGRESS_JSON=true", "KVORUM_BACKUP_WARN_ONLY=true");
    }
  }

  @Test
  void aListingThatFindsABrokenBackupDoesNotFailItsJob() {
    Job job = BackupJob.list(Examples.cluster(""), Examples.DEFAULTS, run(BackupJob.Kind.LIST, storage(PVC)));
    assertThat(container(job).getEnv()).contains(new EnvVar("KVORUM_BACKUP_WARN_ONLY", "true", null));
  }

  @Test
  void theSchedulerAndTheRuntimeClassReachEveryPodAndTheTemplateHash() {
    KvorumCluster cluster = Examples.cluster("  podTemplate: {schedulerName: mine, runtimeClassName: kata}\n");
    var member = Examples.member("Voter");

    assertThat(List.of(
            backup(cluster, storage(PVC), KvorumBackupSpec.Type.FULL, 0).getSpec().getTemplate().getSpec(),
            MemberPod.inspection(cluster, member, Examples.owner(), Examples.DEFAULTS).getSpec(),
            MemberPod.pod(cluster, member, Examples.owner(), Examples.DEFAULTS, new MemberPod.Start(Examples.joining(), true, false)).getSpec()))
        .allMatch(pod -> "mine".equals(pod.getSchedulerName()) && "kata".equals(pod.getRuntimeClassName()));
    assertThat(List.of("", "podTemplate: {schedulerName: a}", "podTemplate: {runtimeClassName: a}", "spread: {require: Node}"))
        .extracting(spec -> TemplateHash.of(Examples.cluster("  " + spec + "\n"), Examples.DEFAULTS)).doesNotHaveDuplicates();
  }

  @Test
  void aDeletion() {
    Golden.matches("job-delete", BackupJob.delete(Examples.cluster(SECURED), Examples.DEFAULTS, run(BackupJob.Kind.DELETE, storage(GCS))));
  }

  @Test
  void whatAUserWritesReachesTheCommandAsItIs() {
    String place = "destination: {pvc: {claimName: backups, path: 'a $(AWS_SECRET_ACCESS_KEY) $$'}}";
    KvorumCluster cluster = Examples.cluster(SECURED);

    assertThat(container(backup(cluster, storage(place), KvorumBackupSpec.Type.FULL, 0)).getArgs())
        .as("Kubernetes takes one dollar of each two away, and replaces nothing")
        .contains("--destination=/backup/a $$(AWS_SECRET_ACCESS_KEY) $$$$");
    MemberConfig.Beginning beginning = new MemberConfig.Beginning(StartMode.EXISTING, "t", List.of("kv-4=https://kv-4:2380"));
    SeedRestore restore = new SeedRestore(storage(place), "", Optional.empty(), Optional.empty(), 0, false);
    MemberPod.Start start = new MemberPod.Start(beginning, true, false, Optional.of(restore));
    assertThat(
            MemberPod.pod(cluster, Examples.member("Learner"), Examples.owner(), Examples.DEFAULTS, start).getSpec().getInitContainers().getFirst().getArgs())
        .contains("--destination=/backup/a $$(AWS_SECRET_ACCESS_KEY) $$$$");
  }

  @Test
  void aJobRunsWhereAndHowMembersMay() {
    Job job =
        backup(
            Examples.cluster(
                """
                  resources: {limits: {cpu: 50m, memory: 2Gi}}
                  podTemplate:
                    labels: {team: shop, kvorum.io/cluster: kv}
                    annotations: {sidecar.istio.io/inject: "false"}
                    nodeSelector: {pool: data}
                    priorityClassName: high
                    affinity:
                      nodeAffinity:
                        requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [{matchExpressions: [{key: disk, operator: Exists}]}]}
                      podAntiAffinity:
                        requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {team: shop}}}]
                  backup: {serviceAccountName: to-the-bucket}
                """),
            storage(PVC), KvorumBackupSpec.Type.FULL, 0);
    PodTemplateSpec pod = job.getSpec().getTemplate();

    assertThat(pod.getMetadata().getLabels()).containsEntry("team", "shop").doesNotContainKey(ClusterKeys.CLUSTER.name());
    assertThat(pod.getMetadata().getAnnotations()).containsEntry("sidecar.istio.io/inject", "false");
    assertThat(pod.getSpec().getNodeSelector()).containsEntry("pool", "data");
    assertThat(pod.getSpec().getPriorityClassName()).isEqualTo("high");
    assertThat(pod.getSpec().getServiceAccountName()).isEqualTo("to-the-bucket");
    assertThat(pod.getSpec().getAffinity().getNodeAffinity()).isNotNull();
    assertThat(pod.getSpec().getAffinity().getPodAntiAffinity()).as("it would keep the Job off all nodes that have a member").isNull();
    ResourceRequirements resources = container(job).getResources();
    assertThat(resources.getLimits()).as("a quota of limits.cpu asks every container").containsEntry("cpu", new Quantity("50m"));
    assertThat(resources.getRequests()).as("no more than the limit").containsEntry("cpu", new Quantity("50m"));
  }

  @Test
  void resourcesOfJobsCanBeSaid() {
    KvorumCluster cluster = Examples.cluster("  backup: {resources: {limits: {cpu: \"2\", memory: 1Gi}}}\n");

    assertThat(container(backup(cluster, storage(PVC), KvorumBackupSpec.Type.FULL, 0)).getResources().getLimits()).containsEntry("cpu", new Quantity("2"));
  }

  @Test
  void noSecretIsInAnArgumentNorInAVariable() {
    for (String destination : List.of(S3, GCS, PVC)) {
      Container container = container(backup(Examples.cluster(SECURED), storage(destination), KvorumBackupSpec.Type.FULL, 0));
      assertThat(container.getEnv().stream().filter(variable -> variable.getName().startsWith("AWS_")).map(EnvVar::getValue).collect(Collectors.toSet()))
          .as("a reference and no value")
          .allMatch(value -> value == null);
    }
  }

  @Test
  void theFirstMemberOfARestoredCluster() {
    MemberConfig.Beginning beginning = new MemberConfig.Beginning(StartMode.EXISTING, "token-2", List.of("kv-4=https://kv-4.kv-peer.shop.svc:2380"));
    SeedRestore restore = new SeedRestore(storage(S3), "nightly-1-77", Optional.of(1234L), Optional.empty(), 1_000_000_000L, true);
    KvorumCluster cluster = Examples.cluster(SECURED);

    Golden.matches(
        "pod-restored",
        MemberPod.pod(
            cluster, Examples.member("Learner"), Examples.owner(), Examples.DEFAULTS, new MemberPod.Start(beginning, true, false, Optional.of(restore))));
  }

  @Test
  void theNewestBackupUpToAMoment() {
    MemberConfig.Beginning beginning = new MemberConfig.Beginning(StartMode.EXISTING, "t", List.of("kv-4=https://kv-4:2380"));
    SeedRestore restore = new SeedRestore(storage(PVC), "", Optional.empty(), Optional.of("2026-01-02T03:04:05Z"), 0, false);

    assertThat(restore.arguments("kv-4", beginning, "https://kv-4:2380"))
        .containsExactly(
            "restore", "--destination=/backup/shop/kv", "--latest", "--time=2026-01-02T03:04:05Z", "--data-dir=/var/lib/kvorum/data", "--revision-bump=0",
            "--mark-compacted=false", "--name=kv-4", "--initial-cluster=kv-4=https://kv-4:2380", "--initial-cluster-token=t",
            "--initial-advertise-peer-urls=https://kv-4:2380");
  }

  @Test
  void namesOfJobsFitAndDiffer() {
    String one = "a".repeat(63);
    String other = "a".repeat(62) + "b";

    assertThat(BackupJob.name(one, BackupJob.Kind.VERIFY, 12)).hasSizeLessThanOrEqualTo(63).endsWith("-verify-12");
    assertThat(BackupJob.name(one, BackupJob.Kind.VERIFY, 12)).isNotEqualTo(BackupJob.name(other, BackupJob.Kind.VERIFY, 12));
    assertThat(BackupJob.name("nightly", BackupJob.Kind.BACKUP, 1)).isEqualTo("nightly-backup-1");
  }

  @Test
  void aFolderOfAClaimIsNamedWithoutItsSlashes() {
    assertThat(storage("destination: {pvc: {claimName: backups, path: /shop/kv/}}").location()).isEqualTo("/backup/shop/kv");
    assertThat(storage("destination: {pvc: {claimName: backups}}").location()).isEqualTo("/backup");
    assertThat(storage("destination: {s3: {bucket: b}}").location()).isEqualTo("s3://b");
    assertThat(BackupStorage.of(null)).isEmpty();
  }

  private static Container container(Job job) {
    assertThat(job.getSpec().getTemplate().getSpec().getVolumes()).extracting(Volume::getName).doesNotHaveDuplicates();
    return job.getSpec().getTemplate().getSpec().getContainers().getFirst();
  }
}
