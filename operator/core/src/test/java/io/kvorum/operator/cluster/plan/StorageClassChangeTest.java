package io.kvorum.operator.cluster.plan;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.operator.cluster.observe.Observation.ClaimState;
import io.kvorum.operator.crd.Condition;
import io.kvorum.operator.crd.CurrentAction;
import io.kvorum.operator.crd.KvorumMemberStatus;
import io.kvorum.operator.shared.status.EventReason;
import io.kvorum.operator.shared.status.PlannedEvent;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** When a change of the storage class begins, and what it says while it cannot. */
class StorageClassChangeTest {
  private final Scene scene =
      Scene.of(3).spec("storage", Map.of("size", "1Gi", "storageClassName", "fast"));

  private void former(int... ordinals) {
    for (int ordinal : ordinals) {
      scene.member(ordinal).claim = Change.otherClass(scene.member(ordinal).claim, true);
    }
  }

  private Condition condition(String type) {
    return scene.written().condition(type).orElseThrow();
  }

  @Test
  void aMemberJoinsFirst() {
    former(0, 1, 2);
    assertThat(scene.plan().currentAction().orElseThrow().type())
        .isEqualTo(CurrentAction.Type.ADD_MEMBER);
    assertThat(condition("Progressing").reason()).isEqualTo("ChangingStorageClass");
    assertThat(condition("Progressing").message())
        .isEqualTo("adding c-10; not yet on the storage class fast: c-0, c-1, c-2");
  }

  @Test
  void aClassThatDoesNotExistIsNamedAndNothingBegins() {
    former(0, 1, 2);
    scene.storageClassMissing = true;
    assertThat(scene.plan().currentAction()).isEmpty();
    assertThat(scene.plan().events())
        .extracting(PlannedEvent::reason)
        .containsExactly(EventReason.STORAGE_CLASS_NOT_FOUND);
    assertThat(condition("StorageHealthy").reason()).isEqualTo("StorageClassNotFound");
    assertThat(condition("OperatorAttention").message())
        .startsWith("there is no StorageClass fast");
    assertThat(condition("Ready").status()).isEqualTo(Condition.Status.TRUE);
  }

  @Test
  void nothingBeginsWhileAVoterIsDown() {
    former(0, 1, 2);
    scene.dead(2, Scene.NOW.toString());
    assertThat(scene.plan().currentAction()).isEmpty();
    assertThat(scene.plan().progress().guard()).contains(GuardId.ALL_VOTERS_ANSWER);
  }

  @Test
  void aFirstMemberWithoutAVolumeSaysWhyAndStartsOverWhenTheClassIsCorrected() {
    Scene fresh = Scene.of(1).spec("storage", Map.of("size", "1Gi", "storageClassName", "fast"));
    fresh.status.put("clusterID", "");
    fresh.current(
        Steps.begin(
            CurrentAction.Type.BOOTSTRAP, "c-0", "Create", Scene.NOW, Duration.ofHours(1), "", ""));
    Scene.One seed = fresh.pod(0, pod -> Change.waiting(pod, "Unschedulable")).member(0);
    seed.answer = null;
    seed.listed = null;
    seed.status = KvorumMemberStatus.EMPTY;
    seed.claim = new ClaimState("c-0", "c-0", "u", false, false, false, 1L << 30, 0, false, false);
    fresh.storageClassMissing = true;
    assertThat(fresh.written().condition("Ready").orElseThrow().message())
        .contains("there is no StorageClass fast");

    seed.claim = Change.otherClass(seed.claim, true);
    assertThat(fresh.plan().action()).as("a bound volume may hold data").isEmpty();
    seed.claim = Change.otherClass(seed.claim, false);
    assertThat(fresh.plan().action()).contains(new Action.DeletePod("c-0", "uid-0", "Discarded"));
  }

  @Test
  void theUpdatePolicyHolds() {
    former(0);
    scene.spec("update", Map.of("strategy", "Manual"));
    assertThat(condition("Progressing").message()).startsWith("update.strategy is Manual");
    scene.spec("update", Map.of("leader", "WaitForUser"));
    assertThat(condition("Progressing").message()).startsWith("only the leader c-0");
    scene.spec(
        "update",
        Map.of(
            "maintenanceWindows", List.of(Map.of("schedule", "0 4 * * *", "durationMinutes", 60))));
    assertThat(condition("Progressing").message()).endsWith("waits for a maintenance window");
    assertThat(scene.plan().currentAction()).isEmpty();
  }

  @Test
  void aLearnerThatWaitsForAClassThatWasCorrectedIsGivenUpAtOnce() {
    former(0, 1, 2);
    Scene.One learner = scene.add(3, true);
    learner.claim = Change.otherClass(learner.claim, false);
    scene.current(
        Steps.begin(
            CurrentAction.Type.ADD_MEMBER,
            "c-3",
            "CatchUp",
            Scene.NOW,
            Duration.ofHours(1),
            "",
            ""));
    assertThat(scene.plan().currentAction().orElseThrow().cause())
        .isEqualTo(CurrentAction.Cause.ABANDONED);
  }
}
