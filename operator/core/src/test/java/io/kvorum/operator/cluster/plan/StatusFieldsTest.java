package io.kvorum.operator.cluster.plan;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.operator.cluster.observe.Observation;
import io.kvorum.operator.cluster.status.StatusAuthor;
import io.kvorum.operator.crd.KvorumClusterStatus;
import io.kvorum.operator.crd.KvorumClusterStatusBuilder;
import java.util.List;
import org.junit.jupiter.api.Test;

class StatusFieldsTest {
  private static final StatusAuthor AUTHOR = new StatusAuthor("pod_1", "system", false);
  private final Scene scene = Scene.of(1).answer(0, answer -> answer.withVersion("0.8.0", 5));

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
  void aStatusHasTheFieldsByDefault() {
    assertKnownWithoutMembers(
        KvorumClusterStatusBuilder.builder(written()).conditions(List.of()).build());
  }

  @Test
  void prunedFieldsLoseNoState() {
    assertKnownWithoutMembers(
        KvorumClusterStatusBuilder.builder(written()).featureLevel(null).operator(null).build());
  }
}
