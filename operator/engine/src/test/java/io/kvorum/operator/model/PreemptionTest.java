package io.kvorum.operator.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.operator.crd.CurrentAction;
import io.kvorum.operator.crd.KvorumOperation;
import io.kvorum.operator.crd.KvorumOperationStatus.Phase;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;

/** A procedure that waits for a member does not hold up what the user asks for. */
class PreemptionTest {
  private static History settled(int replicas) {
    History history = new History(7, replicas);
    history.spec("healing", Map.of("recreateAfter", "20s", "replaceAfter", "15m"));
    history.spec("update", Map.of("minReadySeconds", 2, "progressDeadlineSeconds", 1800));
    await(history, 200, history::settled);
    return history;
  }

  private static void await(History history, int seconds, BooleanSupplier reached) {
    assertThat(history.until(seconds, reached)).as(() -> history.tail(30)).isTrue();
  }

  private static boolean isIn(KvorumOperation operation, Phase phase) {
    return operation.getStatus() != null && operation.getStatus().phase() == phase;
  }

  private static String stuckInRestart(History history) {
    await(
        history,
        30,
        () -> {
          CurrentAction action = history.world.cluster.getStatus().currentAction();
          return action != null && action.step().equals("Await");
        });
    history.world.neverRuns = history.world.cluster.getStatus().currentAction().member();
    return history.world.neverRuns;
  }

  @Test
  void aMemberThatHealingHasRestartedIsReplacedOnRequest() {
    History history = settled(3);
    history.world.claims.get("c-1").faulty = true;
    await(history, 40, () -> history.world.members.get("c-1").getStatus().attempts() == 1);

    KvorumOperation replace = history.operation(Map.of("replaceMember", Map.of("member", "c-1")));

    await(history, 60, () -> isIn(replace, Phase.SUCCEEDED));
    assertThat(history.world.store.list).hasSize(3).doesNotContainKey("c-1");
  }

  @Test
  void deletingTheMemberEndsARolloutsRestartOfIt() {
    History history = settled(3);
    history.world.template = "t1";
    String stuck = stuckInRestart(history);

    history
        .world
        .members
        .get(stuck)
        .getMetadata()
        .setDeletionTimestamp(history.world.now.toString());

    await(history, 15, () -> !history.world.store.list.containsKey(stuck));
    await(history, 120, history::settled);
  }

  @Test
  void aReplacementOvertakesTheOperationThatItsMemberBlocks() {
    History history = settled(3);
    KvorumOperation restart =
        history.operation(Map.of("restart", Map.of("reason", "a new kernel")));
    String stuck = stuckInRestart(history);

    KvorumOperation replace = history.operation(Map.of("replaceMember", Map.of("member", stuck)));

    await(history, 60, () -> isIn(replace, Phase.SUCCEEDED));
    assertThat(restart.getStatus().phase()).isEqualTo(Phase.FAILED);
    assertThat(restart.getStatus().message())
        .contains("interrupted by the more urgent RemoveMember of " + stuck);
  }

  @Test
  void anOperationDoesNotWaitForALearnerThatNeverStarts() {
    History history = settled(3);
    history.world.neverRuns = "c-3";
    history.spec("replicas", 5);
    await(history, 30, () -> history.world.pods.containsKey("c-3"));

    KvorumOperation compact = history.operation(Map.of("compact", Map.of()));

    await(history, 90, () -> isIn(compact, Phase.SUCCEEDED));
    history.world.neverRuns = "";
    await(history, 90, history::settled);
    assertThat(history.world.members).as("the addition continued").containsKey("c-3");
  }

  @Test
  void anOperationDoesNotDelayTheRemovalOfAFaultyLearner() {
    History history = settled(3);
    ModelWorld world = history.world;
    history.spec("healing", Map.of("recreateAfter", "5m", "replaceAfter", "15m"));
    world.neverRuns = "c-3";
    history.spec("replicas", 5);
    await(history, 30, () -> world.pods.containsKey("c-3"));
    // Only a member that is down is restarted while the cluster has a learner.
    world.claims.get("c-2").faulty = true;
    KvorumOperation restart = history.operation(Map.of("restart", Map.of("reason", "it hangs")));
    await(history, 90, () -> isIn(restart, Phase.RUNNING));
    assertThat(world.cluster.getStatus().currentAction().type())
        .isEqualTo(CurrentAction.Type.RESTART_MEMBER);
    assertThat(world.store.list.get("c-3").learner).isTrue();

    world.claims.get("c-3").lost = true;

    await(history, 15, () -> !world.store.list.containsKey("c-3"));
  }

  @Test
  void aLongDefragmentationCompletesUnlessAMemberMustBeReplaced() {
    History history = settled(3);
    history.world.store.defragmentsUntil = history.world.now.plusSeconds(100);
    KvorumOperation first = history.operation(Map.of("defragment", Map.of()));
    await(history, 130, () -> isIn(first, Phase.SUCCEEDED));

    history.world.store.defragmentsUntil = history.world.now.plusSeconds(600);
    KvorumOperation second = history.operation(Map.of("defragment", Map.of()));
    await(history, 10, () -> isIn(second, Phase.RUNNING));
    history.world.claims.get("c-2").damaged = true;

    await(history, 15, () -> !history.world.store.list.containsKey("c-2"));
  }

  @Test
  void theFirstMemberServesClientsWhileAQuotaRefusesTheSecond() {
    History history = new History(7, 3);
    history.world.claimQuota = 1;

    await(
        history,
        30,
        () -> history.world.pods.containsKey("c-0") && history.world.pods.get("c-0").serves);
  }

  @Test
  void theFirstMemberThatFailsWithANewTemplateKeepsItsVolume() {
    History history = settled(3);
    history.spec("healing", Map.of("recreateAfter", "20s", "replaceAfter", "60s"));
    history.world.badTemplates.add("bad");
    history.world.template = "bad";

    assertThat(
            history.until(
                200, () -> !history.world.claims.keySet().equals(Set.of("c-0", "c-1", "c-2"))))
        .isFalse();
  }
}
