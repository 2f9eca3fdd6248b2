package io.kvorum.operator.shared.objects;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.operator.backups.job.BackupJob;
import io.kvorum.operator.cluster.desired.Examples;
import io.kvorum.operator.cluster.desired.Storage;
import io.kvorum.operator.cluster.member.TemplateHash;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.shared.keys.ClusterKeys;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The user's labels and annotations on PVCs and Jobs. */
class UserMetadataTest {
  private static KvorumCluster cluster(String storage) {
    return Examples.cluster("  storage: {size: 1Gi, " + storage + "}");
  }

  private static PersistentVolumeClaim claim(KvorumCluster cluster) {
    return Storage.claim(cluster, "kv-0", "data", new Quantity("1Gi"));
  }

  @Test
  void aNewPvcHasThemExceptForTheOperatorsOwnKeys() {
    KvorumCluster cluster =
        cluster(
            "labels: {team: a, kvorum.io/former-member-id: x, app.kubernetes.io/instance: kv},"
                + " annotations: {note: b}");
    ObjectMeta metadata = claim(cluster).getMetadata();
    assertThat(metadata.getLabels())
        .containsEntry("team", "a")
        .doesNotContainKeys(ClusterKeys.FORMER_MEMBER_ID.name(), Names.INSTANCE);
    assertThat(metadata.getAnnotations()).containsEntry("note", "b");
    assertThat(SpecMetadata.ofClaims(cluster).patch(claim(cluster))).isEmpty();
    assertThat(SpecMetadata.ofClaims(cluster("")).patch(claim(cluster("")))).isEmpty();
  }

  @Test
  void anExistingPvcLosesOnlyWhatCameFromTheSpec() {
    PersistentVolumeClaim claim =
        claim(cluster("labels: {team: a, old: b}, annotations: {note: c}"));
    claim.getMetadata().getLabels().put("by-hand", "stays");

    Map<String, Object> patch =
        SpecMetadata.ofClaims(cluster("labels: {team: new}")).patch(claim).orElseThrow();

    assertThat(patch)
        .isEqualTo(
            Serialization.unmarshal(
                """
                metadata:
                  labels: {team: new, old: null}
                  annotations:
                    note: null
                    kvorum.io/annotations-from-spec: null
                    kvorum.io/labels-from-spec: team
                """,
                Map.class));
  }

  @Test
  void theJobTemplateOverridesThePodTemplateForJobsAlone() {
    String members =
        """
          backup: {destination: {pvc: {claimName: backups}}}
          podTemplate: {labels: {mesh: "true", team: a}, annotations: {inject: enabled}}
        """;
    KvorumCluster cluster =
        Examples.cluster(
            members
                + "  jobTemplate: {labels: {mesh: 'false', kvorum.io/cluster: kv},"
                + " annotations: {inject: disabled}}");
    BackupStorage storage = BackupStorage.of(cluster.getSpec().backup()).orElseThrow();

    Job job =
        BackupJob.list(
            cluster,
            Examples.DEFAULTS,
            new BackupJob.Run("j", "b", "id", storage, Duration.ofHours(1), Examples.owner()));

    ObjectMeta pod = job.getSpec().getTemplate().getMetadata();
    assertThat(pod.getLabels())
        .containsEntry("mesh", "false")
        .containsEntry("team", "a")
        .doesNotContainKey(ClusterKeys.CLUSTER.name());
    assertThat(pod.getAnnotations()).containsEntry("inject", "disabled");
    assertThat(job.getMetadata().getLabels()).containsEntry("mesh", "false");
    assertThat(job.getMetadata().getAnnotations()).containsEntry("inject", "disabled");
    assertThat(TemplateHash.of(cluster, Examples.DEFAULTS))
        .isEqualTo(TemplateHash.of(Examples.cluster(members), Examples.DEFAULTS));
  }
}
