package io.kvorum.operator.backups.run;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.kvorum.operator.crd.KvorumBackupStatusBuilder;
import io.kvorum.operator.model.Specs;
import io.kvorum.operator.release.Release;
import io.kvorum.operator.shared.objects.KubernetesJson;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The plugin of 0.5.0 lists all backups, and fails on a field that its release did not have. */
class OlderPluginsTest {
  private final World world = new World();

  @BeforeEach
  void startABackupWithAServiceAccount() {
    world.cluster.setSpec(
        Specs.with(
            world.cluster.getSpec(),
            "backup",
            Map.of(
                "serviceAccountName",
                "cloud",
                "destination",
                Map.of("s3", Map.of("bucket", "b")))));
    world.backup("b", Map.of());
    world.later(Duration.ofSeconds(3)).pass("b");
    String amount = "uploaded: 5 MB";
    world
        .jobs
        .get("b")
        .replaceAll((name, job) ->
            new JobState(
                name,
                job.kind(),
                JobState.Phase.RUNNING,
                Optional.empty(),
                amount,
                false,
                "",
                amount));
  }

  private void assertOnlyReleasedFields() throws IOException {
    JsonNode status = KubernetesJson.mapper().valueToTree(world.status("b"));
    List<Release> releases =
        Release.all().stream().filter(one -> one.version().compareTo("0.5.0") >= 0).toList();
    assertThat(releases).isNotEmpty();
    for (Release release : releases) {
      JsonNode known =
          release.crds().stream()
              .filter(crd -> crd.at("/spec/names/kind").asText().equals("KvorumBackup"))
              .findFirst()
              .orElseThrow()
              .at("/spec/versions/0/schema/openAPIV3Schema/properties/status/properties");
      assertThat(status.properties()).allMatch(field -> known.has(field.getKey()));
    }
  }

  @Test
  void aRunningAndAFinishedBackupHaveOnlyReleasedFields() throws IOException {
    world.pass("b");
    assertOnlyReleasedFields();
    world.complete("b", "full", 10, "");
    assertOnlyReleasedFields();
    assertThat(world.status("b").jobServiceAccount()).isEqualTo("cloud");
  }

  @Test
  void aBackupOfRelease06LosesTheFieldAndKeepsItsServiceAccount() throws IOException {
    world.complete("b", "full", 10, "");
    world
        .backups
        .get("b")
        .setStatus(
            KvorumBackupStatusBuilder.builder(world.status("b"))
                .serviceAccountName("cloud")
                .build());
    world.pass("b");
    assertOnlyReleasedFields();
    assertThat(world.status("b").jobServiceAccount()).isEqualTo("cloud");
  }

  @Test
  void extendedStatusAddsTheFields() {
    world.cluster.setSpec(Specs.with(world.cluster.getSpec(), "extendedStatus", true));
    world.pass("b");
    assertThat(world.status("b").progress()).isEqualTo("uploaded: 5 MB");
    assertThat(world.status("b").serviceAccountName()).isEqualTo("cloud");
  }
}
