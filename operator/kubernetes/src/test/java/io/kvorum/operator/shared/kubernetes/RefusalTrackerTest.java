package io.kvorum.operator.shared.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.shared.status.EventReason;
import io.kvorum.operator.shared.status.Refusal;
import java.time.Clock;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@SuppressWarnings("deprecation")
class RefusalTrackerTest {
  private static KvorumCluster cluster(int generation, String member) {
    return Serialization.unmarshal(
        "metadata: {generation: %d}\nstatus: {currentAction: %s}"
            .formatted(
                generation,
                member.isEmpty() ? "null" : "{type: AddMember, member: " + member + "}"),
        KvorumCluster.class);
  }

  @ParameterizedTest
  @CsvSource({"'', 1, c-3, true", "c-3, 1, c-3, true", "c-3, 2, c-3, false", "c-3, 1, '', false"})
  void aRefusalLastsOnlyWhileItsWriteMayStillBeWanted(
      String before, int generation, String after, boolean kept) {
    RefusalTracker tracker = new RefusalTracker(Clock.systemUTC());
    tracker.observe(cluster(1, before));
    var _ = tracker.note(new Refusal("Pod c-3", true, EventReason.OBJECT_REFUSED, "quota"));
    tracker.observe(cluster(generation, after));
    assertThat(tracker.present()).hasSize(kept ? 1 : 0);
  }
}
