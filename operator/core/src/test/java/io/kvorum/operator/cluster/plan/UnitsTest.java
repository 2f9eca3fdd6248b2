package io.kvorum.operator.cluster.plan;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.operator.cluster.member.MemberConfig;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.shared.status.EventReason;
import io.kvorum.operator.shared.status.PlannedEvent;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Durations and sizes as people type them. */
class UnitsTest {
  private static String options(String field, Object value) {
    return MemberConfig.sharedHash(Scene.of(3).spec(field, value).cluster.getSpec());
  }

  @Test
  void aDayHas24Hours() {
    assertThat(Api.duration("1d12h")).isEqualTo(Duration.ofHours(36));
    assertThat(options("autoCompaction", Map.of("retention", "7d")))
        .isEqualTo(options("autoCompaction", Map.of("retention", "604800s")))
        .isNotEqualTo(options("autoCompaction", Map.of("retention", "6d")));
  }

  @Test
  void aQuotaWithAUnitIsTheSameAsItsBytes() {
    assertThat(options("quotaBytes", "8Gi"))
        .isEqualTo(options("quotaBytes", 8L << 30))
        .isNotEqualTo(options("quotaBytes", "8G"));
    assertThat(options("quotaBytes", "1.5Gi")).isEqualTo(options("quotaBytes", 3L << 29));
  }

  @Test
  void aRetentionWithoutAUnitGetsOneWarning() {
    Scene scene = Scene.of(3).spec("autoCompaction", Map.of("retention", "10000"));
    assertThat(scene.plan().events())
        .filteredOn(event -> event.reason() == EventReason.SPEC_AMBIGUOUS)
        .map(PlannedEvent::message)
        .singleElement()
        .asString()
        .contains("means 10000 hours");
    scene.conditions = scene.written().conditions();
    assertThat(scene.plan().events()).isEmpty();

    scene.spec("autoCompaction", Map.of("retention", "10000", "mode", "Revision"));
    assertThat(scene.written().condition("SpecAccepted").orElseThrow().message()).isEmpty();
  }
}
