package io.kvorum.operator.cluster.status;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.operator.crd.Condition;
import io.kvorum.operator.crd.Condition.Status;
import io.kvorum.operator.crd.KvorumClusterStatus;
import io.kvorum.operator.shared.status.EventReason;
import io.kvorum.operator.shared.status.Refusal;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

class RefusalConditionsTest {
  private static final Instant NOW = Instant.parse("2026-01-02T00:00:00Z");
  private static final Refusal QUOTA =
      new Refusal("Pod c-0", true, EventReason.OBJECT_REFUSED, "exceeded quota: q");
  private static final Refusal KIND =
      new Refusal("ServiceMonitor c", false, EventReason.OBJECT_REFUSED, "no such kind");

  private static KvorumClusterStatus status(String ready, String since) {
    return Serialization.unmarshal(
        """
        conditions:
        - {type: Ready, status: "%s", reason: R, message: as before, lastTransitionTime: "%s"}
        - {type: Progressing, status: "True", reason: Bootstrapping, message: the first member is c-0, lastTransitionTime: "2026-01-01T00:00:00Z"}
        - {type: Degraded, status: "False", reason: Healthy}
        """
            .formatted(ready, since),
        KvorumClusterStatus.class);
  }

  private static Condition condition(KvorumClusterStatus status, String type) {
    return status.condition(type).orElseThrow();
  }

  @Test
  void whatIsMissingKeepsAClusterFromBeingReadyInTheServersWords() {
    KvorumClusterStatus told =
        RefusalConditions.with(List.of(QUOTA), status("True", "t"), status("True", "t"), NOW);

    assertThat(condition(told, "Ready").status()).isEqualTo(Status.FALSE);
    assertThat(condition(told, "Ready").reason()).isEqualTo("ObjectRefused");
    assertThat(condition(told, "Ready").message())
        .isEqualTo(
            "Pod c-0: exceeded quota: q; correct the spec, or the quota or policy that refuses it,"
                + " and the operator retries; as before");
    assertThat(condition(told, "Ready").lastTransitionTime()).isEqualTo("2026-01-02T00:00:00Z");
    assertThat(condition(told, "Progressing").message())
        .isEqualTo("the first member is c-0; Pod c-0: exceeded quota: q");
    assertThat(condition(told, "Degraded").message()).isEmpty();
  }

  @Test
  void whileItStaysSoTheStatusIsNotAnotherOneInEachPass() {
    KvorumClusterStatus first =
        RefusalConditions.with(List.of(QUOTA), status("True", "t"), status("True", "t"), NOW);
    // The stored Ready is False, so each reconcile computes a new transition to True.
    KvorumClusterStatus second =
        RefusalConditions.with(List.of(QUOTA), status("True", "later"), first, NOW.plusSeconds(60));

    assertThat(second).isEqualTo(first);
  }

  @Test
  void whatIsNotNeededLeavesItReady() {
    KvorumClusterStatus told =
        RefusalConditions.with(List.of(KIND), status("True", "t"), status("True", "t"), NOW);

    assertThat(condition(told, "Ready")).isEqualTo(condition(status("True", "t"), "Ready"));
    assertThat(condition(told, "Progressing").message())
        .endsWith("; ServiceMonitor c: no such kind");
  }
}
