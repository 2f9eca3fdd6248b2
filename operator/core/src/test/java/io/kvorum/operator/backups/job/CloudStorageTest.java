package io.kvorum.operator.backups.job;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.EnvVar;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodTemplateSpec;
import io.kvorum.operator.backups.catalog.Places;
import io.kvorum.operator.cluster.desired.Examples;
import io.kvorum.operator.cluster.desired.NetworkPolicies;
import io.kvorum.operator.cluster.member.MemberConfig;
import io.kvorum.operator.cluster.member.MemberPod;
import io.kvorum.operator.crd.KvorumBackupSpec;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.StartMode;
import io.kvorum.operator.shared.objects.BackupStorage;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class CloudStorageTest {
  private static final String LABEL = "azure.workload.identity/use";
  private static final String AZURE = "azure: {account: shop, container: safe, prefix: a/b}";

  private static KvorumCluster cluster(String destination, String more) {
    return Examples.cluster(
        "  backup: {serviceAccountName: cloud, destination: {%s}}\n  %s\n"
            .formatted(destination, more));
  }

  private static List<PodTemplateSpec> jobs(String destination) {
    KvorumCluster cluster = cluster(destination, "");
    BackupStorage storage = BackupStorage.of(cluster.getSpec().backup()).orElseThrow();
    BackupJob.Run run =
        new BackupJob.Run("job", "b", "b-1", storage, Duration.ofHours(1), Examples.owner());
    return Stream.of(
            BackupJob.backup(
                cluster, Examples.DEFAULTS, run, "kv-4", KvorumBackupSpec.Type.FULL, 0),
            BackupJob.verify(cluster, Examples.DEFAULTS, run, 1),
            BackupJob.list(cluster, Examples.DEFAULTS, run),
            BackupJob.delete(cluster, Examples.DEFAULTS, run))
        .map(job -> job.getSpec().getTemplate())
        .toList();
  }

  private static Container container(PodTemplateSpec pod) {
    return pod.getSpec().getContainers().getFirst();
  }

  @Test
  void everyJobAsksForAzuresWorkloadIdentity() {
    for (PodTemplateSpec pod : jobs(AZURE)) {
      assertThat(pod.getMetadata().getLabels()).containsEntry(LABEL, "true");
      assertThat(pod.getSpec().getServiceAccountName()).isEqualTo("cloud");
      assertThat(container(pod).getArgs())
          .contains("--destination=azblob://safe/a/b", "--azure-account=shop");
    }
  }

  @Test
  void aSecretReplacesAzuresWorkloadIdentity() {
    for (PodTemplateSpec pod :
        jobs("azure: {account: shop, container: safe, credentialsSecretRef: key}")) {
      assertThat(pod.getMetadata().getLabels()).doesNotContainKey(LABEL);
      assertThat(container(pod).getEnv())
          .extracting(EnvVar::getName)
          .contains("AZURE_STORAGE_KEY", "AZURE_STORAGE_SAS_TOKEN");
    }
  }

  @Test
  void googleNeedsOnlyTheServiceAccount() {
    for (PodTemplateSpec pod : jobs("gcs: {bucket: safe, endpoint: 'https://gcs.example'}")) {
      assertThat(pod.getSpec().getServiceAccountName()).isEqualTo("cloud");
      assertThat(container(pod).getEnv())
          .noneMatch(variable -> variable.getName().startsWith("AWS"));
      assertThat(container(pod).getArgs())
          .contains("--destination=gs://safe", "--gcs-endpoint=https://gcs.example");
    }
  }

  @Test
  void everyJobGetsTheServerSideEncryption() {
    for (PodTemplateSpec pod :
        jobs("s3: {bucket: safe, serverSideEncryption: 'aws:kms', kmsKeyID: alias/k}")) {
      assertThat(container(pod).getArgs())
          .contains("--s3-sse=aws:kms", "--s3-sse-kms-key-id=alias/k");
    }
  }

  @Test
  void aRestoreReadsEarlierVersionsWithTheWorkloadIdentity() {
    KvorumCluster cluster =
        cluster(
            AZURE,
            "bootstrap: {recovery: {location: 'azblob://old/p/backups/x.json', asOf:"
                + " '2026-01-02T03:04:05Z'}}");
    Places.Found found =
        Places.resolve(
            cluster.getSpec().bootstrap().recovery(),
            Optional.of(cluster.getSpec().backup()),
            List.of());
    assertRestores(
        cluster, found, "--destination=azblob://old/p", "--id=x", "--as-of=2026-01-02T03:04:05Z");
  }

  @Test
  void anEtcdSnapshotComesFromAzure() {
    KvorumCluster cluster =
        cluster(AZURE, "bootstrap: {etcdSnapshot: {location: 'azblob://old/etcd.db'}}");
    Places.Found found =
        Places.resolve(
            cluster.getSpec().bootstrap().etcdSnapshot(), Optional.of(cluster.getSpec().backup()));
    assertRestores(cluster, found, "import", "azblob://old/etcd.db");
  }

  private static void assertRestores(
      KvorumCluster cluster, Places.Found found, String... arguments) {
    MemberConfig.Beginning beginning =
        new MemberConfig.Beginning(StartMode.EXISTING, "t", List.of("kv-4=https://kv-4:2380"));
    Pod pod =
        MemberPod.pod(
            cluster,
            Examples.member("Learner"),
            Examples.owner(),
            Examples.DEFAULTS,
            new MemberPod.Start(beginning, true, false, found.restore()));
    assertThat(pod.getMetadata().getLabels()).containsEntry(LABEL, "true");
    assertThat(pod.getSpec().getServiceAccountName()).isEqualTo("cloud");
    assertThat(pod.getSpec().getInitContainers().getFirst().getArgs())
        .contains(arguments)
        .contains("--azure-account=shop");
  }

  @Test
  void egressReachesTokenEndpointsOnlyWithoutASecret() {
    assertThat(openNetworks("s3: {bucket: safe}"))
        .containsOnly("169.254.170.23/32", "fd00:ec2::23/128");
    assertThat(openNetworks("gcs: {bucket: safe}"))
        .containsOnly("169.254.169.254/32", "169.254.169.252/32");
    assertThat(openNetworks(AZURE)).isEmpty();
    assertThat(openNetworks("s3: {bucket: safe, credentialsSecretRef: key}")).isEmpty();
    assertThat(openNetworks("gcs: {bucket: safe, credentialsSecretRef: key}")).isEmpty();
  }

  private static Stream<String> openNetworks(String destination) {
    return NetworkPolicies.wanted(
            cluster(destination, "networkPolicy: {enabled: true, egress: true}"), "")
        .stream()
        .flatMap(policy -> policy.getSpec().getEgress().stream())
        .flatMap(rule -> rule.getTo().stream())
        .filter(peer -> peer.getIpBlock() != null)
        .map(peer -> peer.getIpBlock().getCidr());
  }
}
