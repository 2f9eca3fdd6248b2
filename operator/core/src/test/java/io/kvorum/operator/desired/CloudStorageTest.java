package io.kvorum.operator.desired;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.PodTemplateSpec;
import io.kvorum.operator.api.KvorumBackupSpec;
import io.kvorum.operator.api.KvorumCluster;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class CloudStorageTest {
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
            BackupJob.verify(cluster, Examples.DEFAULTS, run),
            BackupJob.list(cluster, Examples.DEFAULTS, run),
            BackupJob.delete(cluster, Examples.DEFAULTS, run))
        .map(job -> job.getSpec().getTemplate())
        .toList();
  }

  private static Container container(PodTemplateSpec pod) {
    return pod.getSpec().getContainers().getFirst();
  }

  @Test
  void googleNeedsOnlyTheServiceAccount() {
    for (PodTemplateSpec pod : jobs("gcs: {bucket: safe}")) {
      assertThat(pod.getSpec().getServiceAccountName()).isEqualTo("cloud");
      assertThat(container(pod).getEnv())
          .noneMatch(variable -> variable.getName().startsWith("AWS"));
      assertThat(container(pod).getArgs()).contains("--destination=gs://safe");
    }
  }

  @Test
  void egressReachesTokenEndpointsOnlyWithoutASecret() {
    assertThat(openNetworks("s3: {bucket: safe}"))
        .containsOnly("169.254.170.23/32", "fd00:ec2::23/128");
    assertThat(openNetworks("gcs: {bucket: safe}"))
        .containsOnly("169.254.169.254/32", "169.254.169.252/32");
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
