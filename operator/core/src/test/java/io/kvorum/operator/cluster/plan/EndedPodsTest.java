package io.kvorum.operator.cluster.plan;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.operator.cluster.observe.Observation.PodState;
import io.kvorum.operator.crd.CurrentAction;
import io.kvorum.operator.crd.CurrentAction.Type;
import io.kvorum.operator.crd.StartMode;
import io.kvorum.operator.shared.status.EventReason;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/**
 * A pod that was evicted, refused or has finished is replaced on its volume, whatever the cluster
 * is doing.
 */
class EndedPodsTest {
  private static final Action DELETED = new Action.DeletePod("c-0", "uid-0", "Ended");

  /** The first member's pod has ended, and it does not answer. */
  private static Scene evicted(int voters) {
    Scene scene = Scene.of(voters).pod(0, pod -> Change.ended(pod, "Evicted"));
    scene.member(0).answer = null;
    if (voters == 1) {
      scene.listKnown = false;
    }
    return scene;
  }

  private static Action afterwards(Scene scene) {
    scene.member(0).pod = null;
    return scene.plan().action().orElseThrow();
  }

  private static CurrentAction procedure(Type type, String step) {
    return Steps.begin(type, "c-0", step, Scene.NOW.minusSeconds(30), Duration.ofHours(1), "o", "");
  }

  @Test
  void theOnlyMemberComesBackWithoutAnybodysHelp() {
    Scene scene = evicted(1);
    Plan plan = scene.plan();
    assertThat(plan.action()).contains(DELETED);
    assertThat(plan.events())
        .extracting(event -> event.reason())
        .contains(EventReason.POD_RECREATED);
    assertThat(plan.progress().message()).contains("Evicted");
    assertThat(afterwards(scene))
        .isEqualTo(
            new Action.StartPod(
                "c-0", List.of("c-0=" + Scene.url("c-0")), "token", StartMode.EXISTING));
  }

  @Test
  void aMajorityComesBack() {
    Scene scene = evicted(3).pod(1, pod -> Change.ended(pod, "Evicted"));
    scene.member(1).answer = null;
    scene.listKnown = false;
    assertThat(scene.plan().action()).contains(DELETED);
    assertThat(afterwards(scene))
        .as("one after the other")
        .isEqualTo(new Action.DeletePod("c-1", "uid-1", "Ended"));
  }

  @Test
  void withQuorumItIsHealedAtOnce() {
    Scene scene = evicted(3);
    scene
        .answer(1, answer -> Change.leader(answer, 0x101, 8))
        .answer(2, answer -> Change.leader(answer, 0x101, 8));
    assertThat(scene.plan().action()).contains(DELETED);
    assertThat(afterwards(scene)).isInstanceOf(Action.StartPod.class);
  }

  @Test
  void theFirstMemberOfANewClusterIsStartedAgain() {
    Scene scene = evicted(1);
    scene.member(0).listed = null;
    scene.status.put("clusterID", "");
    scene.current(procedure(Type.BOOTSTRAP, "Create"));
    assertThat(scene.plan().action()).contains(DELETED);
    assertThat(afterwards(scene))
        .isInstanceOfSatisfying(
            Action.StartPod.class, start -> assertThat(start.mode()).isEqualTo(StartMode.NEW));
  }

  @Test
  void aForcedMemberThatEndedIsForcedAgain() {
    Scene scene =
        evicted(1).operation("o", Map.of("recoverQuorum", Map.of("acknowledgeDataLoss", true)));
    scene.current(procedure(Type.RECOVER_QUORUM, "Force"));
    assertThat(scene.plan().action()).contains(DELETED);
    assertThat(afterwards(scene))
        .isInstanceOfSatisfying(
            Action.StartPod.class,
            start -> assertThat(start.mode()).isEqualTo(StartMode.FORCE_NEW_CLUSTER));
  }

  @Test
  void itsProcedureGoesOn() {
    Scene scene = evicted(3).current(procedure(Type.RESTART_MEMBER, "Await"));
    Plan plan = scene.plan();
    assertThat(plan.action()).contains(DELETED);
    assertThat(plan.currentAction().orElseThrow().step()).isEqualTo("Await");
  }

  @Test
  void onesThatEndAsSoonAsTheyAreMadeAreMadeAnewEveryFewSecondsOnly() {
    Scene scene =
        evicted(1)
            .pod(
                0,
                pod ->
                    new PodState(
                        pod.member(),
                        pod.uid(),
                        Scene.NOW.minusSeconds(9),
                        pod.templateHash(),
                        pod.version(),
                        false,
                        false,
                        false,
                        pod.node(),
                        "OutOfmemory",
                        0,
                        true,
                        true));
    assertThat(scene.plan().action()).isEmpty();
    assertThat(scene.plan().requeueAfter()).isEqualTo(Draft.PROMPT);
  }

  @Test
  void beforeTheFinalBackupItComesBackAsWell() {
    Scene scene = evicted(1).spec("deletion", Map.of("finalBackup", true));
    scene.cluster.getMetadata().setDeletionTimestamp("2026-06-01T11:00:00Z");
    assertThat(scene.plan().action()).contains(DELETED);
  }
}
