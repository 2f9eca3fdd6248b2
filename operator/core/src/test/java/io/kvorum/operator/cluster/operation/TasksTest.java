package io.kvorum.operator.cluster.operation;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.operator.cluster.observe.Observation.Certificate;
import io.kvorum.operator.cluster.observe.Observation.Certificates;
import io.kvorum.operator.cluster.observe.TrustProgress;
import io.kvorum.operator.cluster.plan.Action;
import io.kvorum.operator.cluster.plan.Draft;
import io.kvorum.operator.cluster.plan.Plan;
import io.kvorum.operator.cluster.plan.Scene;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.cluster.plan.Steps;
import io.kvorum.operator.cluster.status.OperationStatuses;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.CurrentAction;
import io.kvorum.operator.crd.CurrentAction.Type;
import io.kvorum.operator.crd.CurrentActionBuilder;
import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumBackupStatus;
import io.kvorum.operator.crd.KvorumBackupStatusBuilder;
import io.kvorum.operator.crd.KvorumOperationSpec;
import io.kvorum.operator.crd.KvorumOperationSpec.Request;
import io.kvorum.operator.crd.KvorumOperationStatus;
import io.kvorum.operator.crd.KvorumOperationStatus.Phase;
import io.kvorum.operator.crd.MemoryBuilder;
import io.kvorum.operator.crd.StandbyStatus;
import io.kvorum.operator.crd.StandbyStatusBuilder;
import io.kvorum.operator.model.Specs;
import io.kvorum.operator.shared.certificates.Authority;
import io.kvorum.operator.shared.keys.BackupKeys;
import io.kvorum.operator.shared.status.EventReason;
import io.kvorum.operator.shared.store.StandbyReport;
import java.lang.reflect.RecordComponent;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Crosses every task with every way in which it can be blocked. */
class TasksTest {
  private static final int DEADLINE_SECONDS = 20;
  private static final List<String> SOURCE = List.of("https://etcd.example:2379");

  enum Blocker {
    NOTHING,
    PAUSE,
    HIBERNATION,
    SPLIT_BRAIN,
    LOST_QUORUM,
    RUNNING_PROCEDURE,
    GUARD,
    OLDER_OPERATION;

    void apply(Scene scene) {
      switch (this) {
        case NOTHING -> {}
        case PAUSE -> scene.spec("paused", true);
        case HIBERNATION -> scene.spec("hibernated", true);
        case SPLIT_BRAIN -> scene.status.put("clusterID", "abc");
        case LOST_QUORUM -> loseQuorum(scene);
        case RUNNING_PROCEDURE ->
            scene.current(
                Steps.begin(
                    Type.REMOVE_MEMBER,
                    "c-2",
                    "Transfer",
                    Scene.NOW,
                    Duration.ofHours(1),
                    "",
                    "test"));
        case GUARD ->
            scene.memory(
                MemoryBuilder.builder()
                    .lastComparison(Api.time(Scene.NOW))
                    .lastDisruption(Api.time(Scene.NOW))
                    .build());
        case OLDER_OPERATION -> {
          GUARD.apply(scene);
          scene.operation("older", Map.of("clusterRef", "c", "defragment", Map.of()));
        }
      }
    }
  }

  /**
   * @param fields of the task in the operation's spec
   * @param precondition makes a healthy cluster one on which the task can start
   * @param passes the blockers that do not hold it up
   */
  private record Row(
      Map<String, Object> fields, Consumer<Scene> precondition, Set<Blocker> passes) {
    Row(Map<String, Object> fields, Blocker... passes) {
      this(fields, _ -> {}, Set.of(passes));
    }
  }

  /** This switch does not compile until a new type of task has its row. */
  private static Row row(Request request) {
    Set<Blocker> besideMembers =
        Set.of(Blocker.RUNNING_PROCEDURE, Blocker.GUARD, Blocker.OLDER_OPERATION);
    return switch (request) {
      case KvorumOperationSpec.TransferLeader _,
          KvorumOperationSpec.Restart _,
          KvorumOperationSpec.Defragment _ ->
          new Row(Map.of());
      case KvorumOperationSpec.ReplaceMember _ -> new Row(Map.of("member", "c-1"));
      case KvorumOperationSpec.Compact _ -> new Row(Map.of(), Blocker.GUARD);
      case KvorumOperationSpec.RotateCertificates _ ->
          new Row(Map.of("kind", "Leaf"), TasksTest::issueCertificates, Set.of(Blocker.GUARD));
      case KvorumOperationSpec.RecoverQuorum _ ->
          new Row(
              Map.of("acknowledgeDataLoss", true),
              TasksTest::loseQuorum,
              Set.of(
                  Blocker.LOST_QUORUM,
                  Blocker.RUNNING_PROCEDURE,
                  Blocker.GUARD,
                  Blocker.OLDER_OPERATION));
      case KvorumOperationSpec.RestoreInPlace _ ->
          new Row(
              Map.of("backupRef", "b", "acknowledgeDataLoss", true),
              Blocker.LOST_QUORUM,
              Blocker.GUARD,
              Blocker.OLDER_OPERATION);
      case KvorumOperationSpec.VerifyBackup _ ->
          new Row(
              Map.of("backupRef", "b"),
              Blocker.HIBERNATION,
              Blocker.LOST_QUORUM,
              Blocker.RUNNING_PROCEDURE,
              Blocker.GUARD,
              Blocker.OLDER_OPERATION);
      case KvorumOperationSpec.Promote _ ->
          new Row(Map.of(), scene -> standby(scene, StandbyStatus.State.FOLLOWING), besideMembers);
      case KvorumOperationSpec.Follow _ ->
          new Row(Map.of(), scene -> standby(scene, StandbyStatus.State.NONE), besideMembers);
    };
  }

  private static void loseQuorum(Scene scene) {
    scene.dead(1, "").dead(2, "").listKnown = false;
  }

  private static void issueCertificates(Scene scene) {
    var authority = new Certificate(Certificates.AUTHORITY, Scene.NOW.plus(Duration.ofDays(999)));
    scene.certificates =
        new Certificates(Authority.Phase.STABLE, List.of(authority), TrustProgress.NONE);
  }

  private static void standby(Scene scene, StandbyStatus.State state) {
    scene.spec("standby", Map.of("endpoints", SOURCE));
    scene.standby =
        new StandbyReport(
            Optional.of(StandbyStatusBuilder.builder().state(state).source(SOURCE).build()),
            Optional.empty());
  }

  /** The fields of the spec that are tasks. */
  static Stream<RecordComponent> tasks() {
    return Stream.of(KvorumOperationSpec.class.getRecordComponents())
        .filter(field -> field.getType().isRecord());
  }

  static Stream<Arguments> tasksAndBlockers() {
    return tasks()
        .flatMap(task -> Stream.of(Blocker.values()).map(blocker -> Arguments.of(task, blocker)));
  }

  private static Row row(RecordComponent task) {
    return row((Request) Specs.of(Map.of(), task.getType()));
  }

  private static Scene requested(RecordComponent task, Blocker blocker, int secondsAgo) {
    Scene scene = Scene.of(3);
    scene.backup(
        "b",
        Map.of(
            "phase",
            "Completed",
            "completedAt",
            Api.time(Scene.NOW),
            "destination",
            Map.of("s3", Map.of("bucket", "b")),
            "artefact",
            Map.of("id", "b", "toRevision", 9, "clusterID", "c1")));
    row(task).precondition().accept(scene);
    blocker.apply(scene);
    scene.operation(
        "o",
        Map.of(
            "clusterRef",
            "c",
            "deadlineSeconds",
            DEADLINE_SECONDS,
            task.getName(),
            row(task).fields()));
    scene.operations.getLast().getMetadata().setUid("first");
    scene
        .operations
        .getLast()
        .getMetadata()
        .setCreationTimestamp(Api.time(Scene.NOW.minusSeconds(secondsAgo)));
    return scene;
  }

  private static Scene requested(String field) {
    return requested(
        tasks().filter(task -> task.getName().equals(field)).findFirst().orElseThrow(),
        Blocker.NOTHING,
        0);
  }

  private static KvorumOperationStatus status(Scene scene, String name) {
    return OperationStatuses.of(scene.observe(), scene.plan()).get(name);
  }

  @ParameterizedTest
  @MethodSource("tasksAndBlockers")
  void beforeItsDeadlineATaskStartsOrSaysWhatItWaitsFor(RecordComponent task, Blocker blocker) {
    KvorumOperationStatus status = status(requested(task, blocker, DEADLINE_SECONDS), "o");
    assertThat(status.type()).isEqualToIgnoringCase(task.getName());
    if (blocker == Blocker.NOTHING || row(task).passes().contains(blocker)) {
      assertThat(status.phase()).as(status.message()).isEqualTo(Phase.RUNNING);
      assertThat(status.step()).isNotEmpty().isNotEqualTo(Tasks.BEGUN);
      assertThat(status.message()).isNotEmpty();
    } else if (blocker == Blocker.HIBERNATION && task.getName().equals("recoverQuorum")) {
      assertThat(status.phase()).isEqualTo(Phase.REJECTED);
    } else {
      assertThat(status.phase()).as(status.message()).isEqualTo(Phase.PENDING);
      assertThat(status.message()).startsWith("waits ");
    }
  }

  /** Without a blocker, this is an operator that was stopped, or a blocker that has just ended. */
  @ParameterizedTest
  @MethodSource("tasksAndBlockers")
  void afterItsDeadlineATaskFailsAndChangesNothing(RecordComponent task, Blocker blocker) {
    Scene scene = requested(task, blocker, DEADLINE_SECONDS + 1);
    Plan plan = scene.plan();
    assertThat(status(scene, "o").phase()).isEqualTo(Phase.FAILED);
    assertThat(status(scene, "o").step()).isEqualTo("Expired");
    assertThat(plan.events()).anyMatch(event -> event.reason() == EventReason.OPERATION_FAILED);
    scene.operations.removeLast();
    assertThat(plan.action()).isEqualTo(scene.plan().action());
    assertThat(plan.currentAction()).isEqualTo(scene.plan().currentAction());
  }

  @ParameterizedTest
  @MethodSource("tasks")
  void anOperatorWithoutItsLeaseEndsNoTask(RecordComponent task) {
    Scene scene = requested(task, Blocker.NOTHING, DEADLINE_SECONDS + 1);
    scene.lease = false;
    assertThat(status(scene, "o")).isNull();
  }

  @ParameterizedTest
  @MethodSource("tasks")
  void aTaskExpiresIfTheOperatorCrashedAfterItHadOnlyRecordedItsProcedure(RecordComponent task) {
    Scene scene = requested(task, Blocker.NOTHING, 0);
    scene.plan().currentAction().ifPresent(scene::current);
    scene.operations.getLast().setStatus(null);
    scene.operations.getLast().getMetadata().setCreationTimestamp("2026-01-01T00:00:00Z");
    assertThat(status(scene, "o").step()).isEqualTo("Expired");
    assertThat(scene.plan().action()).isEmpty();
    assertThat(scene.plan().currentAction()).isEmpty();
  }

  @ParameterizedTest
  @MethodSource("tasks")
  void theFirstReconcileAfterSuchACrashStartsTheTask(RecordComponent task) {
    Scene scene = requested(task, Blocker.NOTHING, 0);
    Plan interrupted = scene.plan();
    interrupted.currentAction().ifPresent(scene::current);
    scene.operations.getLast().setStatus(null);
    assertThat(status(scene, "o").phase()).isEqualTo(Phase.RUNNING);
    assertThat(scene.plan().action()).isEqualTo(interrupted.action());
  }

  @Test
  void anOperationIsNotStartedByAnEarlierProcedureWithItsName() {
    Scene scene = requested("compact");
    CurrentAction begun = scene.plan().currentAction().orElseThrow();
    for (String outcome : List.of(CurrentAction.DONE, "refused")) {
      scene.current(CurrentActionBuilder.builder(begun).attempt(3).outcome(outcome).build());
      scene.operations.getLast().setStatus(null);
      assertThat(scene.plan().currentAction()).isEmpty();
      assertThat(status(scene, "o").phase()).isEqualTo(Phase.PENDING);
      assertThat(status(scene, "o").message()).startsWith("waits ");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"verifyBackup", "promote", "follow"})
  void aParallelTaskWaitsForAnEarlierProcedureWithItsName(String field) {
    Scene scene = requested(field);
    scene.current(Steps.outcome(requested("restart").plan().currentAction().orElseThrow(), "no"));
    scene.operations.getLast().setStatus(null);
    assertThat(status(scene, "o").phase()).isEqualTo(Phase.PENDING);
    assertThat(status(scene, "o").message()).startsWith("waits ");
  }

  @Test
  void aRepeatedLeaderTransferDoesNotCountAsTheLeadersDefragmentation() {
    Scene scene = requested("defragment");
    CurrentAction begun = scene.plan().currentAction().orElseThrow();
    scene.current(Steps.next(begun, "c-0", List.of("c-1", "c-2"), begun.step(), Scene.NOW));
    for (int request = 0; request < 2; request++) {
      assertThat(scene.plan().action()).containsInstanceOf(Action.TransferLeader.class);
      scene.current(scene.plan().currentAction().orElseThrow());
    }
    scene.current(Steps.outcome(scene.plan().currentAction().orElseThrow(), CurrentAction.DONE));
    assertThat(scene.plan().events()).noneMatch(one -> one.reason() == EventReason.DEFRAGMENTED);
    assertThat(scene.plan().currentAction()).isPresent();
  }

  @Test
  void aProcedureThatFailsInItsFirstReconcileFailsItsOperation() {
    Scene scene = requested("compact");
    Draft draft = new Draft(scene.situation());
    Tasks.step(scene.situation(), Task.of(scene.operations.getLast()), draft);
    draft.failed();
    assertThat(draft.finish("test").operations().get("o").phase()).isEqualTo(Phase.FAILED);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "transferLeader",
        "restart",
        "replaceMember",
        "defragment",
        "compact",
        "rotateCertificates"
      })
  void anOperationThatIsWithdrawnWhileItsProcedureIsRecordedDoesNotRun(String field) {
    Scene scene = requested(field);
    scene.current(scene.plan().currentAction().orElseThrow()).operations.clear();
    assertThat(scene.plan().action()).isEmpty();
    assertThat(scene.plan().currentAction()).isEmpty();
  }

  @Test
  void aDefragmentationThatARestoreInterruptsDoesNotSucceed() {
    Scene scene = requested("defragment");
    Plan begun = scene.plan();
    scene.current(begun.currentAction().orElseThrow());
    scene.operations.getLast().setStatus(begun.operations().get("o"));
    loseQuorum(scene);
    scene.operation(
        "restore",
        Map.of(
            "clusterRef",
            "c",
            "restoreInPlace",
            Map.of("backupRef", "b", "acknowledgeDataLoss", true)));
    assertThat(status(scene, "o").phase()).isEqualTo(Phase.FAILED);
    assertThat(status(scene, "o").message()).contains("interrupted by the operation restore");
  }

  @Test
  void aVerificationDoesNotTakeTheResultOfAnEarlierOneWithItsName() {
    Scene scene = requested("verifyBackup");
    String request = ((Action.VerifyBackup) scene.plan().action().orElseThrow()).request();
    KvorumBackup backup = scene.backups.getFirst();
    backup.getMetadata().setAnnotations(Map.of(BackupKeys.VERIFY.name(), request));
    backup.setStatus(
        KvorumBackupStatusBuilder.builder(backup.known())
            .verification(new KvorumBackupStatus.Verification("", 9L, true, 1.0, request, ""))
            .build());
    assertThat(status(scene, "o").phase()).isEqualTo(Phase.SUCCEEDED);

    scene.operations.getLast().getMetadata().setUid("second");
    assertThat(status(scene, "o").phase()).isEqualTo(Phase.RUNNING);
    assertThat(scene.plan().action()).contains(new Action.VerifyBackup("b", "o/second"));
  }

  @Test
  void aRecoveryFromAMemberWithoutAVolumeStopsNoPod() {
    Scene scene =
        Scene.of(3)
            .operation(
                "o",
                Map.of(
                    "clusterRef",
                    "c",
                    "recoverQuorum",
                    Map.of("survivor", "c-1", "acknowledgeDataLoss", true)));
    loseQuorum(scene);
    scene.member(1).claim = null;
    assertThat(status(scene, "o").phase()).isEqualTo(Phase.REJECTED);
    assertThat(scene.plan().action()).isEmpty();
  }

  @Test
  void aRestartOfALearnerIsRejectedInsteadOfSucceeding() {
    Scene scene =
        Scene.of(3)
            .operation(
                "o", Map.of("clusterRef", "c", "restart", Map.of("members", List.of("c-3"))));
    scene.add(3, true);
    Situation situation = scene.situation();
    assertThat(Task.of(scene.operations.getFirst()).result(situation)).isEmpty();
    assertThat(Task.of(scene.operations.getFirst()).refusal(situation))
        .contains("c-3 is not a voter");
  }

  @Test
  void anOperationWithoutATaskIsRejectedAsSuch() {
    Scene scene = Scene.of(3).operation("o", Map.of("clusterRef", "c"));
    assertThat(status(scene, "o").phase()).isEqualTo(Phase.REJECTED);
    assertThat(status(scene, "o").message()).contains("exactly one task");
  }
}
