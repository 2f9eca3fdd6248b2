package io.kvorum.operator.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.operator.crd.Condition;
import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumBackupStatus;
import io.kvorum.operator.crd.KvorumOperation;
import io.kvorum.operator.crd.KvorumOperationStatus.Phase;
import io.kvorum.operator.shared.grpc.ProgressReport;
import java.time.Duration;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.IntFunction;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Healing and deadlines count only the time without progress. */
class SlowMembersTest {
  private final History history = new History(1, 3);
  private final ModelWorld world = history.world;

  @BeforeEach
  void settle() {
    history.spec("healing", Map.of("recreateAfter", "5m", "replaceAfter", "15m"));
    await(history::settled);
  }

  private void await(BooleanSupplier reached) {
    assertThat(history.until(400, reached)).as(() -> history.tail(30)).isTrue();
  }

  private static ProgressReport report(long process, String activity, long bytes, long applied) {
    return new ProgressReport(process, activity, bytes + " bytes", bytes, Duration.ZERO, applied);
  }

  /** Keeps a member from serving. It reports twice a minute, counted from 1. */
  private void works(String member, int minutes, IntFunction<ProgressReport> reports) {
    world.neverRuns = member;
    for (int i = 1; i <= 2 * minutes; i++) {
      world.progress.put(member, reports.apply(i));
      history.pass(30);
    }
  }

  private void keepsItsPodForTwoHours(String member, String activity) {
    world.neverRuns = member;
    await(() -> world.pods.containsKey(member));
    ModelWorld.Pod pod = world.pods.get(member);
    works(member, 120, i -> report(1, activity, i, 0));
    assertThat(world.pods.get(member)).as(() -> history.tail(30)).isSameAs(pod);
    assertThat(shown()).isEqualTo(member + ": " + activity + ", 240 bytes");
    world.neverRuns = "";
    await(history::settled);
    if (pod.restore.isPresent()) {
      assertThat(pod.restored).as("it has completed, and the member has its own pod").isTrue();
    } else {
      assertThat(world.pods.get(member)).isSameAs(pod);
    }
    assertThat(shown()).isEmpty();
  }

  private String shown() {
    return world.cluster.getStatus().condition("Advancing").map(Condition::message).orElse("");
  }

  @Test
  void aSlowStartIsNotHealed() {
    keepsItsPodForTwoHours("c-1", "Starting");
  }

  @Test
  void aLearnerThatAdvancesIsNotDropped() {
    history.spec("replicas", 5);
    keepsItsPodForTwoHours("c-3", "ReceivingSnapshot");
  }

  @Test
  void aRestartOfAllMembersOutlastsASlowOne() {
    KvorumOperation restart = history.operation(Map.of("restart", Map.of("reason", "wish")));
    await(() ->
        world.cluster.getStatus().currentAction() != null
            && world.cluster.getStatus().currentAction().step().equals("Start"));
    keepsItsPodForTwoHours(world.cluster.getStatus().currentAction().member(), "Starting");
    assertThat(restart.getStatus().phase()).isEqualTo(Phase.SUCCEEDED);
  }

  @Test
  void aSlowRestoreIsNotUndoneAndGetsItsBackup() {
    history.spec("backup", Map.of("destination", Map.of("s3", Map.of("bucket", "b"))));
    KvorumBackup backup = history.backup("b");
    await(() -> backup.known().phase() == KvorumBackupStatus.Phase.COMPLETED);
    KvorumOperation restore =
        history.operation(
            Map.of("restoreInPlace", Map.of("backupRef", "b", "acknowledgeDataLoss", true)));
    keepsItsPodForTwoHours("c-3", "Restoring");
    assertThat(restore.getStatus().phase()).isEqualTo(Phase.SUCCEEDED);
    assertThat(world.backups).as("one before the stop, and one after the restore").hasSize(3);
  }

  @Test
  void aMemberThatStopsAdvancingIsHealedOnTime() {
    ModelWorld.Pod pod = world.pods.get("c-1");
    works("c-1", 34, i -> report(1, "Starting", Math.min(i, 60), 0));
    assertThat(world.pods.get("c-1")).isSameAs(pod);
    assertThat(shown()).contains("60 bytes, no progress since");
    works("c-1", 2, i -> report(1, "Starting", 60, 0));
    assertThat(world.members.get("c-1").getStatus().attempts()).isEqualTo(1);
    works("c-1", 13, i -> report(1, "Starting", 60, 0));
    assertThat(world.store.list).doesNotContainKey("c-1");
  }

  @Test
  void aMemberThatCrashesAndStartsOverIsReplacedAlthoughItGetsFurtherEachTime() {
    works("c-1", 25, i -> report(i / 4, "Starting", 100L * (i % 4) + i, 0));
    assertThat(world.store.list).doesNotContainKey("c-1");
  }

  @Test
  void aStartThatGetsFarAfterManyEarlyCrashesCounts() {
    works("c-1", 60, i -> i < 7 ? report(i, "Starting", 1, 0) : report(7, "Starting", i, 0));
    assertThat(world.members.get("c-1").getStatus().attempts()).isZero();
  }

  @Test
  void aLearnerThatNeedsOneSnapshotAfterAnotherIsDropped() {
    history.spec("replicas", 5);
    works("c-3", 45, i -> report(1, "ReceivingSnapshot", i, i));
    assertThat(world.members).doesNotContainKey("c-3");
  }

  @Test
  void applyingTheLogCountsOnlyWhileTheLagShrinks() {
    world.store.index += 1_000_000;
    world.store.list.values().forEach(entry -> entry.applied = world.store.index);
    works("c-1", 60, i -> report(1, "", i, 5_000L * i));
    assertThat(shown()).startsWith("c-1: CatchingUp");
    assertThat(world.members.get("c-1").getStatus().attempts()).isZero();
    works("c-1", 20, i -> report(1, "", 1_000 + i, world.store.index - 900_000));
    assertThat(world.store.list).doesNotContainKey("c-1");
  }

  private KvorumOperation recoverWithoutInspecting(String member, Map<String, Object> wish) {
    world.claims.get("c-2").lost = true;
    world.neverRuns = member;
    world.uninspectable.put(member, "denied by policy");
    return history.operation(Map.of("recoverQuorum", wish, "deadlineSeconds", 900));
  }

  @Test
  void aRecoveryChoosesNoSurvivorWhileAVolumeCannotBeInspected() {
    KvorumOperation recovery = recoverWithoutInspecting("c-0", Map.of("acknowledgeDataLoss", true));
    assertThat(history.until(800, () -> world.claims.get("c-1").copied)).isFalse();
    assertThat(recovery.getStatus().message())
        .contains("c-0 (denied by policy)", "--survivor")
        .doesNotContain("c-1");
    await(() -> recovery.getStatus().phase() == Phase.FAILED);
    assertThat(recovery.getStatus().message()).contains("c-0 (denied by policy)");
    assertThat(world.claims).containsKeys("c-0", "c-1");
  }

  @Test
  void aSurvivorWithAMinimumRevisionNeedsNoOtherInspection() {
    KvorumOperation recovery =
        recoverWithoutInspecting(
            "c-0", Map.of("acknowledgeDataLoss", true, "survivor", "c-1", "minRevision", 1));
    await(history::settled);
    assertThat(recovery.getStatus().phase()).isEqualTo(Phase.SUCCEEDED);
    assertThat(world.store.list).containsKey("c-1").doesNotContainKey("c-0");
  }
}
