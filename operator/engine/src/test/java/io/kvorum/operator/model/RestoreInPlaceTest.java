package io.kvorum.operator.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.operator.cluster.observe.Observation.NodeState;
import io.kvorum.operator.cluster.plan.Steps;
import io.kvorum.operator.cluster.procedure.RestoreInPlace;
import io.kvorum.operator.crd.CurrentAction;
import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumBackupSpec;
import io.kvorum.operator.crd.KvorumBackupStatus;
import io.kvorum.operator.crd.KvorumBackupStatusBuilder;
import io.kvorum.operator.crd.KvorumClusterStatus;
import io.kvorum.operator.crd.KvorumClusterStatusBuilder;
import io.kvorum.operator.crd.KvorumOperation;
import io.kvorum.operator.crd.KvorumOperationStatus;
import io.kvorum.operator.crd.KvorumOperationStatus.Phase;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A restore in place stops the old members last. It is undone if it fails, and never after it has
 * succeeded.
 */
class RestoreInPlaceTest {
  private static final String RESTORED = "c-3";

  private final History history = new History(1, 3);
  private final ModelWorld world = history.world;
  private long oldClusterId;

  private Map<String, ModelWorld.Pod> oldPods;

  @BeforeEach
  void requestARestore() {
    await(history::settled);
    oldClusterId = world.store.clusterId;
    oldPods = Map.copyOf(world.pods);
    PlannedWork.RESTORE_IN_PLACE.begin(history);
  }

  private void awaitRestoredMembersPod() {
    await(() -> world.pods.containsKey(RESTORED) && world.pods.get(RESTORED).restore.isEmpty());
  }

  private void awaitStep(String step) {
    await(() -> restore().step().equals(step));
  }

  private void cutOff(String member) {
    world.nodes.put("cut", new NodeState("cut", "zone0", true, false, false, false));
    world.pods.get(member).node = "cut";
  }

  /** Fails unless the restore ends within that time, and has stopped no old member. */
  private void assertEndsHarmlessly(int seconds, Phase phase, String message) {
    assertThat(history.until(seconds, () -> restore().phase().isFinal()))
        .as(() -> history.tail(30))
        .isTrue();
    assertThat(restore().phase()).isEqualTo(phase);
    assertThat(restore().message()).contains(message);
    await(() ->
        !world.members.containsKey(RESTORED) && world.cluster.getStatus().currentAction() == null);
    assertThat(world.pods).isEqualTo(oldPods);
    assertThat(world.pods.values()).allMatch(pod -> pod.goneIn < 0);
    assertThat(world.claims).containsOnlyKeys(oldPods.keySet());
    assertThat(world.store.clusterId).isEqualTo(oldClusterId);
  }

  @Test
  void anUnreadableBackupEndsItAtOnce() {
    world.unreadableBackups = "WrongKey: another key";
    assertEndsHarmlessly(15, Phase.FAILED, "WrongKey: another key");
  }

  @Test
  void aQuotaThatRefusesItsPvcEndsItAtOnce() {
    world.claimQuota = 3;
    assertEndsHarmlessly(15, Phase.FAILED, "exceeded quota");
  }

  @Test
  void aPodThatNeverFillsTheVolumeEndsItAtTheDeadline() {
    world.neverRuns = RESTORED;
    assertEndsHarmlessly(320, Phase.FAILED, "deadline");
  }

  @Test
  void anUnreachableMajorityThatMayStillServeRejectsIt() {
    cutOff("c-1");
    cutOff("c-2");
    assertEndsHarmlessly(2, Phase.REJECTED, "c-1, c-2");
  }

  @Test
  void anOperatorThatReturnsAfterTheDeadlineStopsNoMember() {
    awaitStep("Backup");
    world.tick(3600);
    history.restartOperator();
    assertEndsHarmlessly(2, Phase.FAILED, "deadline");
  }

  @Test
  void anEventSaysThatItIsUndoneAfterItsOperationWasDeleted() {
    awaitStep("Stop");
    world.operations.clear();
    await(history::settled);
    assertThat(world.store.clusterId).isEqualTo(oldClusterId);
    assertThat(world.events)
        .filteredOn(event -> event.message().contains("the restore is undone"))
        .singleElement()
        .matches(event -> event.message().contains("its operation was deleted"));
  }

  @Test
  void aRestoreThatTakesTheNameOfARunningOneReadsItsOwnBackup() {
    KvorumBackup other = history.backup("other");
    await(() -> other.known().usable());
    awaitStep("Backup");
    requestUnderTheSameName("other");
    await(() -> restore().phase() == Phase.SUCCEEDED);
    assertThat(world.members).doesNotContainKey(RESTORED);
    assertThat(restore().message()).contains("restored from KvorumBackup other as c-4");
  }

  @Test
  void aRestoreThatTakesTheNameOfTheLastOneShowsItsSteps() {
    await(() -> restore().phase() == Phase.SUCCEEDED && history.settled());
    KvorumBackup other = history.backup("other");
    await(() -> other.known().usable());
    requestUnderTheSameName("other");
    List.of("Fill", "Backup", "Stop", "Start", "Grow").forEach(this::awaitStep);
  }

  private void requestUnderTheSameName(String backup) {
    String name = world.operations.keySet().iterator().next();
    KvorumOperation next =
        history.operation(
            Map.of("restoreInPlace", Map.of("backupRef", backup, "acknowledgeDataLoss", true)));
    next.getMetadata().setName(name);
    world.operations.clear();
    world.operations.put(name, next);
  }

  @Test
  void aPodThatFindsNoNodeDoesNotKeepTheOldMembersDown() {
    world.neverRuns = RESTORED;
    world.unschedulable = RESTORED;
    awaitStep("Fill");
    world.pods.remove("c-1");
    assertThat(history.until(30, () -> world.pods.containsKey("c-1")))
        .as("a follower may make room")
        .isFalse();
    world.pods.remove("c-2");
    assertThat(history.until(30, () -> world.store.upVoters() >= 2))
        .as(() -> history.tail(30))
        .isTrue();
  }

  @Test
  void aPodThatCannotRestoreTheQuorumLeavesItsRoomToTheRestore() {
    world.neverRuns = RESTORED;
    world.unschedulable = RESTORED;
    awaitStep("Fill");
    world.pods.keySet().removeAll(oldPods.keySet());
    world.claims.get("c-0").lost = true;
    world.claims.get("c-1").lost = true;
    assertThat(history.until(30, () -> world.pods.containsKey("c-2"))).isFalse();
  }

  @Test
  void clientsWaitUntilTheBackupsRevokedUsersAreRemoved() {
    world.usersOutdated = true;
    awaitStep("Discard");
    assertThat(history.until(10, () -> world.pods.get(RESTORED).serves)).isFalse();
    world.usersOutdated = false;
    assertThat(history.until(2, () -> world.pods.get(RESTORED).serves)).isTrue();
    assertThat(world.events).noneMatch(event -> event.message().contains("may still work"));
  }

  @Test
  void usersThatCannotBeReconciledDoNotKeepClientsAway() {
    world.usersOutdated = true;
    awaitStep("Discard");
    assertThat(history.until(35, () -> world.pods.get(RESTORED).serves)).isTrue();
    assertThat(world.events)
        .filteredOn(event -> event.message().contains("revoked after the backup may still work"))
        .singleElement()
        .matches(event -> event.reason().warning());
  }

  @Test
  void itDoesNotWaitForAnUnreachableNode() {
    cutOff("c-2");
    assertThat(history.until(60, () -> restore().step().equals("Grow")))
        .as(() -> history.tail(30))
        .isTrue();
    assertThat(world.store.clusterId).isNotEqualTo(oldClusterId);
  }

  @Test
  void theLastWritesAreBackedUpAfterTheVolumeIsFilledAndBeforeAMemberStops() {
    await(() -> world.backups.size() == 2);
    assertThat(world.claims.get(RESTORED).restoredRevision).isPresent();
    assertThat(world.pods).as("no pod holds the backups' PVC").isEqualTo(oldPods);
    await(() -> oldPods.values().stream().anyMatch(pod -> pod.goneIn >= 0));
    assertThat(world.backups.values())
        .allMatch(backup -> backup.known().usable())
        .anyMatch(backup -> backup.getSpec().type() == KvorumBackupSpec.Type.DELTA);
  }

  @Test
  void aLastBackupThatHangsIsDeletedAndDoesNotFailIt() {
    await(() -> world.backups.size() == 2);
    String last =
        world.backups.keySet().stream().filter(name -> !name.equals("b")).findFirst().orElseThrow();
    world
        .backups
        .get(last)
        .setStatus(
            KvorumBackupStatusBuilder.builder().phase(KvorumBackupStatus.Phase.VERIFYING).build());
    await(() -> restore().phase() == Phase.SUCCEEDED);
    assertThat(world.backups).doesNotContainKey(last);
  }

  @Test
  void itsStatusNamesEachStepAndWhatItWaitsFor() {
    Map<String, String> shown = new LinkedHashMap<>();
    await(() -> {
      shown.put(restore().step(), restore().message());
      return restore().phase().isFinal();
    });
    assertThat(shown.keySet())
        .containsExactly("Create", "Fill", "Backup", "Stop", "Start", "Discard", "Grow", "");
    assertThat(shown.get("Backup")).contains("KvorumBackup c-before-restore-");
    assertThat(shown.get("Stop")).contains("waiting until these pods have stopped");
    assertThat(shown.get("Grow")).contains("waits for its backup");
  }

  @Test
  void anOldMemberGetsItsPodBackWhileTheVolumeIsFilled() {
    world.neverRuns = RESTORED;
    awaitStep("Fill");
    world.pods.remove("c-1");
    world.pods.remove("c-2");
    assertThat(history.until(30, () -> world.store.upVoters() == 3 && world.pods.get("c-2").serves))
        .as(() -> history.tail(30))
        .isTrue();
  }

  @Test
  void theRestoredMemberGetsClientsAsSoonAsTheRestoreCannotBeUndone() {
    awaitRestoredMembersPod();
    assertThat(RestoreInPlace.mayDiscard(world.cluster.known(), RESTORED)).isTrue();
    assertThat(RestoreInPlace.mayDiscard(world.cluster.known(), "c-0")).isFalse();
    await(() -> world.pods.get(RESTORED).serves);
    assertThat(world.cluster.known().currentAction().step()).isEqualTo("Discard");
    assertThat(world.members)
        .as("no old member is deleted first")
        .containsKeys("c-0", "c-1", "c-2");
    assertThat(RestoreInPlace.mayDiscard(world.cluster.known(), RESTORED)).isFalse();
  }

  @Test
  void theSameRequestIsRejectedWhileTheRestoredClusterGrows() {
    awaitStep("Grow");
    long restoredClusterId = world.store.clusterId;
    history.operation(
        Map.of("restoreInPlace", Map.of("backupRef", "b", "acknowledgeDataLoss", true)));
    await(() -> world.operations.values().stream().allMatch(one -> one.known().phase().isFinal()));
    assertThat(world.operations.values())
        .extracting(one -> one.known().phase())
        .containsExactlyInAnyOrder(Phase.SUCCEEDED, Phase.REJECTED);
    assertThat(world.store.clusterId).isEqualTo(restoredClusterId);
  }

  @Test
  void aRestoredMemberThatDoesNotStartGivesTheClusterBack() {
    awaitStep("Stop");
    world.neverRuns = RESTORED;
    await(() -> restore().phase() == Phase.FAILED);
    await(history::settled);
    assertThat(world.store.clusterId).isEqualTo(oldClusterId);
  }

  @ParameterizedTest
  @ValueSource(strings = {"Stop", "Create", "Restore"})
  void aRestoreThatAnEarlierReleaseBeganIsFinished(String step) {
    awaitStep(step.equals("Restore") ? "Fill" : "Create");
    boolean named = !step.equals("Stop");
    if (!named) {
      world.members.remove(RESTORED);
      world.claims.remove(RESTORED);
    }
    world.pods.keySet().removeIf(name -> named || name.equals("c-0"));
    KvorumClusterStatus status = world.cluster.getStatus();
    CurrentAction former =
        Steps.about(status.currentAction(), named ? RESTORED : "", step, world.now);
    world.cluster.setStatus(
        KvorumClusterStatusBuilder.builder(status).currentAction(former).build());
    await(() -> restore().phase() == Phase.SUCCEEDED && history.settled());
    assertThat(world.store.list).hasSize(3).doesNotContainKeys("c-0", "c-1", "c-2");
  }

  @Test
  void theOldMembersStartAgainAfterALateRestoreIsUndone() {
    awaitRestoredMembersPod();
    // The operator is absent until after the deadline.
    for (int minute = 0; minute < 20; minute++) {
      world.tick(60);
    }
    assertThat(world.store.list).containsOnlyKeys(RESTORED);
    assertThat(world.store.leads(RESTORED)).isTrue();
    history.restartOperator();

    await(() -> restore().phase() == Phase.FAILED);
    assertThat(restore().step()).isEqualTo("Undo");
    await(history::settled);

    assertThat(world.pods).containsOnlyKeys("c-0", "c-1", "c-2");
    assertThat(world.store.clusterId).isEqualTo(oldClusterId);
  }

  @Test
  void replacingTheRestoredMemberKeepsTheRestoredCluster() {
    awaitRestoredMembersPod();
    world.members.get(RESTORED).getMetadata().setDeletionTimestamp(world.now.toString());

    await(() -> !world.members.containsKey(RESTORED) && history.settled());

    assertThat(restore().phase()).isEqualTo(Phase.SUCCEEDED);
    assertThat(world.store.clusterId).isNotEqualTo(oldClusterId);
    assertThat(world.store.list).hasSize(3).doesNotContainKeys("c-0", "c-1", "c-2");
  }

  private KvorumOperationStatus restore() {
    return world.operations.values().iterator().next().known();
  }

  private void await(BooleanSupplier reached) {
    assertThat(history.until(400, reached)).as(() -> history.tail(30)).isTrue();
  }
}
