package io.kvorum.operator.cluster.plan;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.kvorum.operator.cluster.observe.Observation;
import io.kvorum.operator.cluster.status.StatusAuthor;
import io.kvorum.operator.crd.KvorumClusterStatus;
import io.kvorum.operator.crd.KvorumClusterStatusBuilder;
import io.kvorum.operator.release.Release;
import io.kvorum.operator.shared.objects.KubernetesJson;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

class StatusFieldsTest {
  private static final StatusAuthor AUTHOR = new StatusAuthor("pod_1", "system", false);
  private final Scene scene = Scene.of(1).answer(0, answer -> answer.withVersion("0.5.0", 5));

  private KvorumClusterStatus written() {
    return AUTHOR.sign(scene.written(), scene.cluster, Scene.NOW);
  }

  private void assertKnownWithoutMembers(KvorumClusterStatus status) {
    Observation seen = scene.dead(0, Scene.NOW.toString()).observe();
    seen.cluster().setStatus(status);
    assertThat(Rollback.featureLevel(new Situation(seen)))
        .contains(new KvorumClusterStatus.FeatureLevel(5, "0.4.0"));
    assertThat(StatusAuthor.of(status)).contains(AUTHOR);
  }

  @Test
  void anExtendedStatusNeedsNoMessage() {
    scene.spec("extendedStatus", true);
    assertKnownWithoutMembers(
        KvorumClusterStatusBuilder.builder(written()).conditions(List.of()).build());
  }

  @Test
  void prunedFieldsLoseNoState() {
    scene.spec("extendedStatus", true);
    assertKnownWithoutMembers(
        KvorumClusterStatusBuilder.builder(written()).featureLevel(null).operator(null).build());
  }

  @Test
  void byDefaultTheStatusHasNoFieldThatThePublishedRecordsReject() throws IOException {
    JsonNode status = KubernetesJson.mapper().valueToTree(written());
    Release release =
        Release.all().stream()
            .filter(one -> one.version().equals("0.5.0"))
            .findFirst()
            .orElseThrow();
    JsonNode fields =
        release.crds().stream()
            .filter(crd -> crd.at("/spec/names/kind").asText().equals("KvorumCluster"))
            .findFirst()
            .orElseThrow()
            .at("/spec/versions/0/schema/openAPIV3Schema/properties/status/properties");
    assertThat(status.properties()).allMatch(field -> fields.has(field.getKey()));
  }
}
