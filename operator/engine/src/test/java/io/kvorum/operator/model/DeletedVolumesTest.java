package io.kvorum.operator.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.operator.cluster.Planner;
import io.kvorum.operator.cluster.engine.ClusterEngine;
import io.kvorum.operator.cluster.status.StatusWriter;
import io.kvorum.operator.crd.Condition;
import io.kvorum.operator.crd.KvorumOperation;
import io.kvorum.operator.crd.KvorumOperationStatus.Phase;
import io.kvorum.operator.shared.status.PlannedEvent;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Somebody deletes the PVCs or PVs of running members. */
class DeletedVolumesTest {
  private static final int PASSES = 900;

  private History history;
  private ModelWorld world;

  private void start(int replicas) {
    history = new History(42, replicas);
    world = history.world;
    await(history::settled);
  }

  private void await(BooleanSupplier reached) {
    assertThat(history.until(PASSES, reached)).as(() -> history.tail(40)).isTrue();
  }

  private void run(int passes) {
    for (int i = 0; i < passes; i++) {
      history.pass(5);
    }
  }

  private Set<String> deleteAllClaims() {
    Set<String> names = Set.copyOf(world.members.keySet());
    names.forEach(world::deleteClaim);
    return names;
  }

  /** Waits for the goal, while a client can write and the cluster keeps this many voters. */
  private void awaitServing(int voters, BooleanSupplier reached) {
    await(() -> {
      assertThat(world.store.upVoters()).as(() -> history.tail(40)).isGreaterThanOrEqualTo(voters);
      assertThat(world.pods.values()).anyMatch(pod -> pod.serves && pod.goneIn < 0);
      return reached.getAsBoolean();
    });
  }

  private String condition(String type) {
    return world.cluster.known().condition(type).map(DeletedVolumesTest::text).orElse("absent");
  }

  private static String text(Condition condition) {
    return condition.status() + " " + condition.reason() + " " + condition.message();
  }

  private List<String> events(String reason) {
    return world.events.stream()
        .filter(event -> event.reason().text().equals(reason))
        .map(PlannedEvent::message)
        .toList();
  }

  private void lose(String member) {
    world.pods.remove(member);
    world.deleteClaim(member);
  }

  @Test
  void theFirstReconcileReportsItAndTheEventIsSentOnce() {
    start(3);
    assertThat(condition("VolumesIntact")).startsWith("TRUE");

    world.deleteClaim("c-1");
    history.pass(1);
    assertThat(condition("VolumesIntact")).startsWith("FALSE VolumeDeleting the PVC c-1 of c-1");
    assertThat(condition("Ready")).startsWith("FALSE VolumeDeleting");
    assertThat(condition("Degraded")).startsWith("TRUE VolumeDeleting");
    assertThat(events("VolumeDeleting")).hasSize(1);

    awaitServing(3, history::settled);
    assertThat(world.members).containsOnlyKeys("c-0", "c-2", "c-3");
    assertThat(events("VolumeDeleting")).hasSize(1);
    assertThat(events("VolumeLost")).isEmpty();
    assertThat(condition("VolumesIntact")).startsWith("TRUE");
  }

  private int moveAll(int replicas, int crashPoint) {
    start(replicas);
    history.spec("healing", Map.of("maxAttempts", 0, "replaceAfter", "1000h"));
    Set<String> former = deleteAllClaims();
    history.crashAt(crashPoint);
    awaitServing(replicas, history::settled);
    assertThat(world.members.keySet()).doesNotContainAnyElementsOf(former);
    assertThat(world.ordinals).as("each member is replaced once").hasSize(2 * replicas);
    return history.points();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3, 5})
  void allDataMovesToNewVolumesWhateverHealingSays(int replicas) {
    moveAll(replicas, -1);
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  @Tag("exhaustive")
  void theMoveGoesOnAfterACrashAtAnyPoint(int replicas) {
    int points = moveAll(replicas, -1);
    for (int point = 1; point <= points; point++) {
      moveAll(replicas, point);
    }
  }

  @ParameterizedTest
  @CsvSource({"1, 0", "3, 0", "3, 1"})
  void hibernationWaitsForTheMove(int replicas, int podsStoppedBefore) {
    start(replicas);
    history.spec("hibernated", true);
    if (podsStoppedBefore > 0) {
      await(() -> world.pods.values().stream().anyMatch(pod -> pod.goneIn >= 0));
    }
    Set<String> former = deleteAllClaims();
    history.pass(1);
    assertThat(condition("VolumesIntact")).contains("hibernates afterwards");

    await(world.pods::isEmpty);
    assertThat(world.claims.keySet()).hasSize(replicas).doesNotContainAnyElementsOf(former);
    assertThat(world.members.keySet()).isEqualTo(world.claims.keySet());
    history.spec("hibernated", false);
    await(history::settled);
  }

  @Test
  void aPausedClusterAsksForTheUser() {
    start(3);
    history.spec("paused", true);
    Set<String> former = deleteAllClaims();
    run(20);
    assertThat(world.members.keySet()).isEqualTo(former);
    assertThat(condition("OperatorAttention")).startsWith("TRUE").contains("spec.paused");

    history.spec("paused", false);
    awaitServing(3, history::settled);
  }

  @Test
  void aVoterThatHoldsTheMoveBackIsNamed() {
    start(3);
    history.spec("healing", Map.of("recreateAfter", "1h", "replaceAfter", "2h"));
    world.neverRuns = "c-2";
    world.deleteClaim("c-1");
    run(20);
    assertThat(condition("VolumesIntact"))
        .containsPattern("kubectl kvorum .+ --fingerprint=\\w{8} replace c c-2");
    assertThat(condition("OperatorAttention")).startsWith("TRUE").contains("c-2");
    history.operation(Map.of("replaceMember", Map.of("member", "c-2")));
    awaitServing(2, history::settled);
    assertThat(world.members).doesNotContainKeys("c-1", "c-2");
  }

  @Test
  void aScaleDownRemovesTheirMembersEvenIfOneLeads() {
    start(5);
    assertThat(world.store.leads("c-0")).isTrue();
    world.deleteClaim("c-0");
    world.deleteClaim("c-1");
    history.spec("replicas", 3);
    awaitServing(3, history::settled);
    assertThat(world.members).containsOnlyKeys("c-2", "c-3", "c-4");
  }

  @Test
  void aScaleDownWithoutASoundVolumeAddsAMemberFirst() {
    start(3);
    deleteAllClaims();
    history.spec("replicas", 1);
    awaitServing(3, () -> world.store.voters() == 4);
    awaitServing(1, history::settled);
    assertThat(world.members).containsOnlyKeys("c-3");
  }

  @Test
  void theOnlySoundMemberStaysAlthoughTheUserRemovesIt() {
    start(3);
    world.claimQuota = 3;
    world.deleteClaim("c-0");
    world.deleteClaim("c-1");
    world.members.get("c-2").getMetadata().setDeletionTimestamp(world.now.toString());
    history.operation(Map.of("replaceMember", Map.of("member", "c-2")));
    run(400);
    assertThat(world.store.list).containsOnlyKeys("c-0", "c-1", "c-2");
    assertThat(condition("OperatorAttention")).startsWith("TRUE");

    world.claimQuota = Integer.MAX_VALUE;
    assertThat(history.settle(PASSES)).as(() -> history.tail(40)).isTrue();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void deletedKvorumMembersAreReplacedByAddingFirst(int replicas) {
    start(replicas);
    deleteAllClaims();
    world.members.values().forEach(member -> member.getMetadata().setDeletionTimestamp("now"));
    awaitServing(replicas, history::settled);
  }

  @Test
  void withoutRoomForAnotherMemberAnExpendableOneLeavesFirst() {
    start(3);
    world.claimQuota = 3;
    world.deleteClaim("c-1");
    awaitServing(2, history::settled);
    assertThat(world.members).doesNotContainKey("c-1");
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void whileTheDataCannotMoveNothingStopsAPod(int replicas) {
    start(replicas);
    world.claimQuota = replicas;
    Set<String> former = deleteAllClaims();
    world.template = "t1";
    history.spec("hibernated", true);
    KvorumOperation restart = history.operation(Map.of("restart", Map.of()));
    run(400);
    assertThat(world.claims.keySet()).isEqualTo(former);
    assertThat(world.store.upVoters()).isEqualTo(replicas);
    assertThat(restart.getStatus().phase()).isEqualTo(Phase.REJECTED);
    assertThat(restart.getStatus().message()).contains("is being deleted");
  }

  @Test
  void theOnlyMemberIsNotRestartedByHealingOrAfterItsPodHasEnded() {
    start(1);
    world.deleteClaim("c-0");
    world.pods.get("c-0").broken = true;
    world.template = "t1";
    run(400);
    world.pods.get("c-0").ended = true;
    run(20);
    assertThat(world.claims).containsOnlyKeys("c-0");
  }

  @Test
  void aMemberThatDoesNotServeIsRemovedSoThatTheOthersCanMove() {
    start(3);
    deleteAllClaims();
    world.pods.get("c-2").broken = true;
    awaitServing(2, history::settled);
  }

  @Test
  void anEndedPodIsDeletedAfterItsMemberHasLeft() {
    start(3);
    world.deleteClaim("c-2");
    world.pods.get("c-2").ended = true;
    awaitServing(2, history::settled);
  }

  @Test
  void theLastSoundVolumeIsKeptWhenItsFaultyMemberIsReplaced() {
    start(3);
    world.deleteClaim("c-0");
    world.deleteClaim("c-1");
    world.claims.get("c-2").damaged = true;
    awaitServing(2, history::settled);
    assertThat(world.keptClaims).containsExactly("c-2");
  }

  @Test
  void aRecoveryStopsNoPodUntilTheUserGivesTheCopyUp() {
    start(5);
    List.of("c-2", "c-3", "c-4").forEach(this::lose);
    world.deleteClaim("c-1");
    Map<String, Object> recover = Map.of("recoverQuorum", Map.of("acknowledgeDataLoss", true));
    KvorumOperation refused = history.operation(recover);
    run(5);
    assertThat(refused.getStatus().phase()).isEqualTo(Phase.REJECTED);
    assertThat(refused.getStatus().message()).contains("c-1", "delete its pod yourself");
    assertThat(world.store.upVoters()).isEqualTo(2);

    world.pods.remove("c-1");
    KvorumOperation accepted = history.operation(recover);
    await(history::settled);
    assertThat(accepted.getStatus().phase()).isEqualTo(Phase.SUCCEEDED);
  }

  @Test
  void aSurvivorWhosePvcIsDeletedDuringTheRecoveryKeepsItsPod() {
    start(3);
    List.of("c-1", "c-2").forEach(this::lose);
    history.operation(Map.of("recoverQuorum", Map.of("acknowledgeDataLoss", true)));
    await(() -> world.store.voters() == 1);
    world.deleteClaim("c-0");
    await(history::settled);
    assertThat(world.members).doesNotContainKey("c-0");
  }

  @Test
  void aRestoreDoesNotDestroyTheVolumesThatItWouldFallBackTo() {
    start(3);
    history.spec("backup", Map.of("destination", Map.of("s3", Map.of("bucket", "b"))));
    history.backup("b");
    run(30);
    world.claimQuota = 3;
    deleteAllClaims();
    KvorumOperation restore =
        history.operation(
            Map.of("restoreInPlace", Map.of("backupRef", "b", "acknowledgeDataLoss", true)));
    run(200);
    assertThat(restore.getStatus().message()).contains("is being deleted");
    assertThat(world.store.upVoters()).isEqualTo(3);
  }

  @Test
  void aPvcThatIsDeletedAfterThePlanWasMadeKeepsItsPod() {
    start(1);
    history.spec("hibernated", true);
    ClusterEngine.Progress deleteAfterPlanning =
        point -> {
          if (point.equals("status-written")) {
            world.deleteClaim("c-0");
          }
        };
    ClusterEngine.Outcome outcome =
        new ClusterEngine(
                world, world.store, new Planner()::plan, StatusWriter::status, deleteAfterPlanning)
            .pass();
    assertThat(outcome.failure()).contains("is being deleted");
    assertThat(world.running("c-0")).isTrue();
  }

  @Test
  void aDeletedClusterStopsAllTheSame() {
    start(3);
    deleteAllClaims();
    world.cluster.getMetadata().setDeletionTimestamp(world.now.toString());
    await(() -> world.deleted);
  }

  @Test
  void aDeletedPvIsReplacedToo() {
    start(1);
    world.claims.get("c-0").volumeTerminating = true;
    world.pods.remove("c-0");
    history.pass(1);
    assertThat(condition("VolumesIntact")).startsWith("FALSE VolumeDeleting the PV of c-0");
    await(history::settled);
    assertThat(world.members).containsOnlyKeys("c-1");
  }

  @Test
  void aMajorityWithoutVolumesIsAPermanentLossAtOnce() {
    start(3);
    List.of("c-0", "c-1", "c-2").forEach(this::lose);
    history.pass(1);
    assertThat(condition("QuorumAvailable")).startsWith("FALSE PermanentLoss");
    assertThat(condition("OperatorAttention"))
        .containsPattern("kubectl kvorum .+ --fingerprint=\\w{8} restore c");
  }

  @Test
  void aPvcThatVanishesDuringHibernationIsReported() {
    start(3);
    history.spec("hibernated", true);
    await(world.pods::isEmpty);
    world.deleteClaim("c-1");
    run(3);
    assertThat(condition("VolumesIntact")).startsWith("FALSE VolumeLost c-1");
    assertThat(events("VolumeLost")).hasSize(1);
    assertThat(world.pods).isEmpty();
  }

  /** The deletion hits a cluster at every reconcile of another change. */
  @ParameterizedTest
  @ValueSource(strings = {"update", "grow", "shrink", "class", "restart", "defragment"})
  @Tag("exhaustive")
  void theDataSurvivesADeletionDuringAnyChange(String change) {
    for (int delay = 0; delay < 60; delay++) {
      start(change.equals("shrink") ? 5 : 3);
      switch (change) {
        case "update" -> world.template = "t1";
        case "grow" -> history.spec("replicas", 5);
        case "shrink" -> history.spec("replicas", 3);
        case "class" -> history.spec("storage", Map.of("size", "1Gi", "storageClassName", "fast"));
        default -> history.operation(Map.of(change, Map.of()));
      }
      history.until(delay, () -> false);
      Set<String> former = deleteAllClaims();
      awaitServing(2, history::settled);
      assertThat(world.members.keySet()).doesNotContainAnyElementsOf(former);
    }
  }
}
