package io.kvorum.operator.cluster.plan;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.kvorum.operator.cluster.observe.Observation;
import io.kvorum.operator.cluster.plan.Plan.Reason;
import io.kvorum.operator.cluster.status.StatusWriter;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.Condition;
import io.kvorum.operator.crd.CurrentAction;
import io.kvorum.operator.crd.CurrentActionBuilder;
import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumBackupSchedule;
import io.kvorum.operator.crd.KvorumBackupScheduleSpec;
import io.kvorum.operator.crd.KvorumBackupSpec;
import io.kvorum.operator.crd.KvorumBackupSpec.DeletionPolicy;
import io.kvorum.operator.crd.KvorumClusterStatus;
import io.kvorum.operator.crd.KvorumMemberSpec.JoinMode;
import io.kvorum.operator.crd.KvorumOperationStatus.Phase;
import io.kvorum.operator.crd.MemoryBuilder;
import io.kvorum.operator.crd.StandbyStatus;
import io.kvorum.operator.crd.StartMode;
import io.kvorum.operator.model.Specs;
import io.kvorum.operator.shared.keys.BackupKeys;
import io.kvorum.operator.shared.objects.RestoreSources;
import io.kvorum.operator.shared.store.StoreState.ActiveAlarm;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What the cluster does about its backups, and what it says of them. */
class BackupRungsTest {
  private static final Map<String, Object> BACKUP = Map.of("destination", Map.of("s3", Map.of("bucket", "b", "endpoint", "https://s3.example")));

  private static Scene scene(int voters) {
    return Scene.of(voters).spec("backup", BACKUP);
  }

  private static Map<String, Object> ended(String phase, Duration ago, long revision) {
    Map<String, Object> status = new HashMap<>(Map.of(
        "phase", phase, "completedAt", Api.time(Scene.NOW.minus(ago)), "destination", Map.of("s3", Map.of("bucket", "b")),
        "artefact", Map.of("id", "id-" + revision, "toRevision", revision, "clusterID", Api.id(Scene.CLUSTER))));
    if (phase.equals("Verified")) {
      status.put("verification", Map.of("at", Api.time(Scene.NOW.minus(ago)), "hashMatched", true, "restoredRevision", revision));
    }
    return status;
  }

  private static Scene deleting(Scene scene) {
    scene.spec("deletion", Map.of("finalBackup", true));
    scene.cluster.getMetadata().setDeletionTimestamp(Api.time(Scene.NOW));
    return scene;
  }

  private static KvorumClusterStatus.Memory finalBackup(String name, boolean verified) {
    return MemoryBuilder.builder().finalBackup(name).finalBackupVerified(verified).build();
  }

  @Test
  void theClusterIdTellsWhetherABackupFromBeforeTheObjectCountsAsItsOwn() {
    for (boolean sameData : List.of(true, false)) {
      Scene scene = scene(3);
      Map<String, Object> status = new HashMap<>(ended("Completed", Duration.ofHours(1), 7));
      status.put("clusterUID", "former");
      status.put("artefact", Map.of("id", "b", "toRevision", 7, "clusterID", sameData ? scene.written().clusterID() : "f1"));
      scene.backup("b", status).getMetadata().setCreationTimestamp(sameData ? "2000-01-01T00:00:00Z" : Api.time(Scene.NOW));
      assertThat(scene.written().condition("BackupHealthy").orElseThrow().reason()).isEqualTo(sameData ? "Completed" : "NeverBackedUp");
    }
  }

  @Test
  void deletionTakesAFinalBackupFirst() {
    Plan plan = deleting(scene(3)).plan();
    Action.CreateBackup create = (Action.CreateBackup) plan.action().orElseThrow();
    assertThat(create.backup().name()).isEqualTo("c-final-260601120000");
    assertThat(create.backup().spec().verify()).isTrue();
    assertThat(create.backup().spec().deletionPolicy()).isEqualTo(DeletionPolicy.RETAIN);
    assertThat(plan.memory().finalBackup()).as("written before it is made").isEqualTo("c-final-260601120000");
    assertThat(plan.progress().reason()).isEqualTo(Reason.BACKING_UP);
  }

  @Test
  void aFinalBackupDoesNotHoldUpTheEndOfItsNamespace() {
    assertThat(deleting(scene(3)).namespaceEnds().plan().action().orElseThrow()).isInstanceOf(Action.DeletePod.class);
  }

  @Test
  void nothingStopsBeforeTheFinalBackupIsProven() {
    for (String phase : List.of("Pending", "Running", "Completed", "Verifying", "Failed")) {
      Scene scene = deleting(scene(3)).memory(finalBackup("f", false));
      scene.backup("f", Map.of("phase", phase));
      Plan plan = scene.plan();
      assertThat(plan.action()).as(phase).isEmpty();
      boolean hopeless = phase.equals("Completed") || phase.equals("Failed");
      assertThat(plan.progress().reason()).as(phase).isEqualTo(hopeless ? Reason.WAITING_FOR_USER : Reason.BACKING_UP);
    }
    Scene scene = deleting(scene(3)).memory(finalBackup("f", false));
    scene.backup("f", ended("Verified", Duration.ZERO, 7));
    Plan plan = scene.plan();
    assertThat(plan.memory().finalBackupVerified()).isTrue();
    assertThat(plan.action().orElseThrow()).isInstanceOf(Action.DeletePod.class);
    assertThat(deleting(scene(3)).memory(finalBackup("f", true)).plan().action().orElseThrow()).as("its object may go").isInstanceOf(Action.DeletePod.class);
  }

  @Test
  void withoutQuorumAFinalBackupWaitsAndTheMembersAreKeptGoing() {
    Scene scene = deleting(scene(3));
    scene.listKnown = false;
    scene.member(2).pod = null;
    Plan plan = scene.plan();
    assertThat(plan.progress().reason()).isEqualTo(Reason.WAITING_FOR_USER);
    assertThat(plan.action().orElseThrow()).isInstanceOf(Action.StartPod.class);
  }

  @Test
  void hibernationTakesOneToo() {
    Scene scene = scene(3).spec("deletion", Map.of("finalBackup", true)).spec("hibernated", true);
    assertThat(((Action.CreateBackup) scene.plan().action().orElseThrow()).backup().name()).isEqualTo("c-hibernate-260601120000");
    assertThat(scene(3).spec("hibernated", true).plan().action().orElseThrow()).as("unless it is not wanted").isInstanceOf(Action.DeletePod.class);
    assertThat(scene.memory(finalBackup("f", true)).plan().action().orElseThrow()).isInstanceOf(Action.DeletePod.class);
    assertThat(scene.spec("hibernated", false).plan().memory().finalBackupVerified()).as("the next time another one").isFalse();
  }

  private static Scene empty(Map<String, Object> recovery) {
    Scene scene = scene(3).spec("bootstrap", Map.of("recovery", recovery));
    scene.members.clear();
    scene.status.put("clusterID", "");
    scene.backup("b", ended("Verified", Duration.ofHours(1), 99));
    return scene;
  }

  @Test
  void aRecoveryMakesItsFirstMemberFromTheBackup() {
    Scene scene = empty(Map.of("backupRef", "b"));
    Action.CreateMember create = (Action.CreateMember) scene.plan().action().orElseThrow();
    assertThat(create.joinMode()).isEqualTo(JoinMode.RESTORE_SEED);
    Scene.One seed = scene.add(10, false);
    seed.hasRun = false;
    seed.pod = null;
    seed.answer = null;
    seed.listed = null;
    Action.StartPod start = (Action.StartPod) scene.plan().action().orElseThrow();
    assertThat(start.mode()).as("it never begins an empty cluster").isEqualTo(StartMode.EXISTING);
    assertThat(start.restore().orElseThrow().id()).isEqualTo("id-99");
    assertThat(start.restore().orElseThrow().revisionBump()).isEqualTo(1_000_000_000L);
    assertThat(scene.written().phase()).isEqualTo(KvorumClusterStatus.Phase.RESTORING);
  }

  @Test
  void aLocationIsABackupOrARepositoryAndSaysHowItIsReached() {
    Scene one = empty(Map.of("location", "s3://other/p/q/backups/x-1.json", "target", Map.of("revision", 5)));
    Scene.One seed = one.add(10, false);
    seed.hasRun = false;
    seed.pod = null;
    seed.listed = null;
    var restore = ((Action.StartPod) one.plan().action().orElseThrow()).restore().orElseThrow();
    assertThat(restore.id()).isEqualTo("x-1");
    assertThat(restore.storage().location()).isEqualTo("s3://other/p/q");
    assertThat(restore.storage().destination().s3().endpoint()).as("as backup.destination").isEqualTo("https://s3.example");
    assertThat(restore.revision()).contains(5L);
    one.spec("bootstrap", Map.of("recovery", Map.of("location", "pvc://claim/folder", "target", Map.of("time", "2026-06-01T00:00:00Z"))));
    restore = ((Action.StartPod) one.plan().action().orElseThrow()).restore().orElseThrow();
    assertThat(restore.id()).as("the newest").isEmpty();
    assertThat(restore.storage().destination().pvc().claimName()).isEqualTo("claim");
    assertThat(restore.storage().destination().pvc().path()).isEqualTo("folder");
    assertThat(restore.time()).contains("2026-06-01T00:00:00Z");
    one.spec("bootstrap", Map.of("recovery", Map.of("location", "gs://bucket")));
    assertThat(one.plan().progress().message()).contains("recovery.source does not match gs://bucket");
  }

  @Test
  void aRecoveryThatCannotBeginSaysWhy() {
    assertThat(empty(Map.of("backupRef", "nobody")).plan().progress().message()).isEqualTo("bootstrap.recovery: there is no KvorumBackup nobody");
    Scene failed = empty(Map.of("backupRef", "f"));
    failed.backup("f", Map.of("phase", "Failed", "message", "no room"));
    assertThat(failed.plan().progress().message()).endsWith("KvorumBackup f has failed: no room");
    Scene short_ = empty(Map.of("backupRef", "b", "target", Map.of("revision", 100)));
    assertThat(short_.plan().progress().message()).endsWith("contains only revisions up to 99");
    assertThat(short_.plan().action()).isEmpty();
  }

  private static Plan operate(Scene scene, Map<String, Object> what) {
    return scene.operation("o", what).plan();
  }

  @ParameterizedTest
  @CsvSource({
    "c, '', '', ''", "c, True, c-12, ''", "prod, '', '', belongs to the cluster prod", "c, Unknown, c-1, has not been found",
    "c, True, prod-1, was read from prod-1", "c, True, c-1-0, was read from c-1-0"})
  void anInstallationCanKeepRestoresToAClustersOwnBackups(String cluster, String confirmed, String source, String refusal) {
    for (RestoreSources allowed : RestoreSources.values()) {
      Scene inPlace = scene(3).operation("o", Map.of("clusterRef", "c", "restoreInPlace", Map.of("backupRef", "x", "acknowledgeDataLoss", true)));
      Scene bootstrap = empty(Map.of("backupRef", "x"));
      for (Scene scene : List.of(inPlace, bootstrap)) {
        Map<String, Object> status = with(ended("Completed", Duration.ofHours(1), 7), "source", source);
        if (!confirmed.isEmpty()) {
          status.put("conditions", List.of(Map.of("type", "Confirmed", "status", confirmed, "reason", "X")));
        }
        scene.backup("x", status).setSpec(Specs.of(Map.of("clusterRef", cluster), KvorumBackupSpec.class));
        scene.restoreSources = allowed;
        assertThat(scene.plan().action().isPresent()).isEqualTo(allowed == RestoreSources.ANY || refusal.isEmpty());
      }
      if (allowed == RestoreSources.OWN && !refusal.isEmpty()) {
        assertThat(inPlace.plan().operations().get("o").phase()).isEqualTo(Phase.REJECTED);
        assertThat(List.of(inPlace.plan().operations().get("o").message(), bootstrap.plan().progress().message()))
            .allSatisfy(message -> assertThat(message).contains(refusal, "restores.allowedSources"));
      }
    }
  }

  @ParameterizedTest
  @CsvSource({"recovery, s3://b/prod", "etcdSnapshot, s3://b/prod.db"})
  void aLocationIsNobodysOwnBackup(String kind, String location) {
    Scene scene = empty(Map.of("backupRef", "b")).spec("bootstrap", Map.of(kind, Map.of("location", location)));
    assertThat(scene.plan().action()).isPresent();
    scene.restoreSources = RestoreSources.OWN;
    assertThat(scene.plan().action()).isEmpty();
    assertThat(scene.plan().progress().message()).contains("restores.allowedSources");
  }

  @Test
  void aRestoreOfWhatIsNotThereIsRejectedUntouched() {
    Plan plan = operate(scene(3), Map.of("clusterRef", "c", "restoreInPlace", Map.of("backupRef", "x", "acknowledgeDataLoss", true)));
    assertThat(plan.operations().get("o").phase()).isEqualTo(Phase.REJECTED);
    assertThat(plan.operations().get("o").message()).isEqualTo("there is no KvorumBackup x");
    assertThat(plan.action()).isEmpty();
  }

  @Test
  void aRestoreInPlaceBeginsWithItsMemberAndRemembersWhatWasSeen() {
    Scene scene = scene(3);
    scene.backup("b", ended("Verified", Duration.ofHours(1), 99));
    Plan plan = operate(scene, Map.of("clusterRef", "c", "restoreInPlace", Map.of("backupRef", "b", "acknowledgeDataLoss", true)));
    assertThat(plan.action().orElseThrow()).isInstanceOf(Action.CreateMember.class);
    CurrentAction current = plan.currentAction().orElseThrow();
    assertThat(current.type()).isEqualTo(CurrentAction.Type.RESTORE_IN_PLACE);
    assertThat(current.target()).as("the leader's volume is kept").isEqualTo("c-0");
    assertThat(current.revision()).isEqualTo(4000);
  }

  @ParameterizedTest
  @CsvSource({"false, delete the pod of a follower", "true, 'add one, unless the quorum is lost for good'"})
  void aRestoreWithoutRoomAdvisesDeletingAPodOnlyIfTheQuorumRemains(boolean oneIsDown, String advice) {
    Scene scene = scene(3);
    scene.backup("b", ended("Verified", Duration.ofHours(1), 99));
    Plan begun = operate(scene, Map.of("clusterRef", "c", "restoreInPlace", Map.of("backupRef", "b", "acknowledgeDataLoss", true)));
    scene.current(Steps.about(begun.currentAction().orElseThrow(), "c-3", "Fill", Scene.NOW));
    Scene.One restored = scene.add(3, true);
    restored.answer = null;
    restored.listed = null;
    restored.pod = new Observation.PodState("c-3", "uid-3", Scene.NOW, scene.template, "0.8.0", false, false, false, "", "Unschedulable: no room", 0, false, false, "Unschedulable");
    if (oneIsDown) {
      scene.dead(2, "");
    }
    assertThat(scene.plan().progress().message()).contains(advice);
  }

  @Test
  void aRestoreInPlaceWithoutAnyMemberCountsTheRevisionsThatAPromotionSkipped() {
    Scene scene = scene(3);
    scene.backup("b", ended("Verified", Duration.ofHours(1), 99));
    scene.storedStandby = Specs.of(Map.of("state", "Promoted", "promotedRevision", 120), StandbyStatus.class);
    scene.dead(0, "").dead(1, "").dead(2, "");
    scene.listKnown = false;
    Plan plan = operate(scene, Map.of("clusterRef", "c", "restoreInPlace", Map.of("backupRef", "b", "acknowledgeDataLoss", true)));
    assertThat(plan.currentAction().orElseThrow().revision()).isEqualTo(1_000_000_120L);
  }

  @Test
  void aRestoreFromALostPvcIsRejected() {
    Scene scene = scene(3);
    scene.backup("b", with(ended("Verified", Duration.ofHours(1), 99), "destination", Map.of("pvc", Map.of("claimName", "backups"))));
    scene.lostBackupClaims = Set.of("backups");
    Plan plan = operate(scene, Map.of("clusterRef", "c", "restoreInPlace", Map.of("backupRef", "b", "acknowledgeDataLoss", true)));
    assertThat(plan.operations().get("o").phase()).isEqualTo(Phase.REJECTED);
    assertThat(plan.operations().get("o").message()).contains("the PVC backups");
    assertThat(plan.action()).isEmpty();
  }

  @Test
  void aRestoreInPlaceIsPossibleWithoutQuorum() {
    Scene scene = scene(3);
    scene.backup("b", ended("Verified", Duration.ofHours(1), 99));
    scene.dead(1, "").dead(2, "");
    scene.listKnown = false;
    Plan plan = operate(scene, Map.of("clusterRef", "c", "restoreInPlace", Map.of("backupRef", "b", "acknowledgeDataLoss", true)));
    assertThat(plan.currentAction().orElseThrow().type()).isEqualTo(CurrentAction.Type.RESTORE_IN_PLACE);
  }

  @Test
  void aVerificationIsAskedForAwaitedAndAnsweredBesideEverythingElse() {
    Map<String, Object> what = Map.of("clusterRef", "c", "verifyBackup", Map.of("backupRef", "b"));
    assertThat(operate(scene(3), what).operations().get("o").phase()).isEqualTo(Phase.REJECTED);
    Scene scene = scene(3);
    KvorumBackup backup = scene.backup("b", ended("Completed", Duration.ofHours(1), 99));
    scene.listKnown = false;
    scene.dead(1, "").dead(2, "");
    Plan plan = operate(scene, what);
    assertThat(plan.action()).as("without quorum too").contains(new Action.VerifyBackup("b", "o/uid"));
    assertThat(plan.operations().get("o").phase()).isEqualTo(Phase.RUNNING);
    scene.operations.getFirst().setStatus(plan.operations().get("o"));
    backup.getMetadata().setAnnotations(Map.of(BackupKeys.VERIFY.name(), "o/uid"));
    assertThat(scene.plan().action()).as("asked once").isNotEqualTo(plan.action());
    Map<String, Object> verified = ended("Verified", Duration.ZERO, 99);
    verified.put("verification", Map.of("at", "x", "hashMatched", true, "restoredRevision", 99, "request", "o/uid"));
    scene.backups.clear();
    scene.backup("b", verified);
    assertThat(scene.plan().operations().get("o").phase()).isEqualTo(Phase.SUCCEEDED);
    verified.put("phase", "Failed");
    verified.put("verification", Map.of("at", "x", "hashMatched", false, "request", "o/uid", "message", "chunk 3"));
    verified.put("reason", "ContentCorrupt");
    scene.backups.clear();
    scene.backup("b", verified);
    assertThat(scene.plan().operations().get("o").message()).isEqualTo("ContentCorrupt: chunk 3");
    assertThat(scene.plan().operations().get("o").phase()).isEqualTo(Phase.FAILED);
  }

  private static Condition healthy(Scene scene) {
    return scene.written().condition("BackupHealthy").orElseThrow();
  }

  private static void health(Scene scene, Condition.Status status, String reason) {
    assertThat(healthy(scene).reason()).isEqualTo(reason);
    assertThat(healthy(scene).status()).as(reason).isEqualTo(status);
  }

  @Test
  void everyReasonOfBackupHealthyIsTold() {
    health(Scene.of(3), Condition.Status.UNKNOWN, "NeverBackedUp");
    health(scene(3), Condition.Status.FALSE, "NeverBackedUp");
    Scene scene = scene(3);
    scene.backup("a", ended("Completed", Duration.ofHours(3), 10));
    health(scene, Condition.Status.TRUE, "Completed");
    scene.backup("b", ended("Verified", Duration.ofHours(2), 20));
    health(scene, Condition.Status.TRUE, "Verified");
    scene.backup("c", Map.of("phase", "Failed", "completedAt", Api.time(Scene.NOW.minusSeconds(3600)), "reason", "WrongKey", "message", "m"));
    health(scene, Condition.Status.FALSE, "LastRunFailed");
    assertThat(healthy(scene).message()).isEqualTo("c: WrongKey: m; the newest restorable point is 2026-06-01T10:00:00Z, in KvorumBackup b");
    Map<String, Object> wrong = ended("Failed", Duration.ofMinutes(50), 30);
    wrong.put("conditions", List.of(Map.of("type", "Verified", "status", "False", "reason", "HashMismatch")));
    scene.backup("d", wrong);
    health(scene, Condition.Status.FALSE, "VerificationFailed");
    scene.backup("e", ended("Verified", Duration.ofMinutes(40), 40));
    health(scene, Condition.Status.TRUE, "Verified");
    scene.backup("g", Map.of("phase", "Running", "reason", "DeltaGap", "message", "m"));
    health(scene, Condition.Status.FALSE, "DeltaGap");
  }

  @Test
  void theLagOfPunctualDeltasDoesNotChangeTheStatusEachMinute() {
    Scene scene = Scene.of(3).spec("backup", Map.of("destination", Map.of("s3", Map.of("bucket", "b")), "delta", Map.of("enabled", true, "interval", "10m")));
    Map.of(1, 0L, 4, 0L, 9, 300L, 11, 660L).forEach((minutes, lag) -> {
      scene.backups.clear();
      scene.backup("a", ended("Completed", Duration.ofMinutes(minutes), 10));
      assertThat(scene.written().backup().deltaLagSeconds()).isEqualTo(lag);
    });
  }

  @Test
  void backupsAreTooOldWhenDeltasOrAScheduleWantMore() {
    Scene scene = scene(3);
    scene.backup("a", ended("Completed", Duration.ofHours(30), 10));
    health(scene, Condition.Status.TRUE, "Completed");
    KvorumBackupSchedule schedule = new KvorumBackupSchedule();
    schedule.setMetadata(new ObjectMetaBuilder().withName("s").withCreationTimestamp("2026-05-01T00:00:00Z").build());
    schedule.setSpec(Specs.of(Map.of("clusterRef", "c", "schedule", "0 8 * * *", "retention", Map.of("keepLast", 1)), KvorumBackupScheduleSpec.class));
    scene.schedules.add(schedule);
    health(scene, Condition.Status.FALSE, "TooOld");
    scene.backup("b", ended("Completed", Duration.ofHours(27), 10));
    health(scene, Condition.Status.TRUE, "Completed");
    Scene deltas = Scene.of(3).spec("backup", Map.of(
        "destination", Map.of("s3", Map.of("bucket", "b")), "delta", Map.of("enabled", true, "interval", "10m")));
    deltas.backup("a", ended("Completed", Duration.ofMinutes(29), 10));
    health(deltas, Condition.Status.TRUE, "Completed");
    assertThat(deltas.written().backup().deltaLagSeconds()).isEqualTo(29 * 60);
    deltas.backups.clear();
    deltas.backup("a", ended("Completed", Duration.ofMinutes(31), 10));
    health(deltas, Condition.Status.FALSE, "TooOld");
  }

  private static Scene deltasEveryMinute() {
    return Scene.of(3).spec("backup", Map.of("destination", Map.of("s3", Map.of("bucket", "b")), "delta", Map.of("enabled", true, "interval", "1m")));
  }

  private static Map<String, Object> with(Map<String, Object> status, String field, Object value) {
    status.put(field, value);
    return status;
  }

  @Test
  void threeShortIntervalsWithoutADeltaAreTooOldAndTheStalledBackupIsNamed() {
    Scene scene = deltasEveryMinute();
    scene.backup("a", ended("Completed", Duration.ofSeconds(181), 10));
    scene.backup("stuck", Map.of("phase", "Running", "reason", "Stalled", "message", "there is no PVC"));
    health(scene, Condition.Status.FALSE, "TooOld");
    assertThat(healthy(scene).message()).contains("the newest restorable point is 2026-06-01T11:56:59Z", "stuck is stalled: there is no PVC");
  }

  @Test
  void aBackupOnADeletedPvcIsNoRestorablePoint() {
    Scene scene = scene(3);
    scene.backup("old", ended("Completed", Duration.ofHours(2), 10));
    scene.backup("new", with(ended("Verified", Duration.ofHours(1), 20), "destination", Map.of("pvc", Map.of("claimName", "vault"))));
    health(scene, Condition.Status.TRUE, "Verified");
    scene.lostBackupClaims = Set.of("vault");
    health(scene, Condition.Status.FALSE, "DestinationLost");
    assertThat(healthy(scene).message()).contains("PVC vault", "take a", "in KvorumBackup old");
    assertThat(scene.written().backup().lastRevision()).isEqualTo(10);
    assertThat(scene.written().backup().lastVerifiedBackup()).isEmpty();
    scene.backup("next", ended("Completed", Duration.ZERO, 30));
    health(scene, Condition.Status.TRUE, "Completed");
  }

  @Test
  void aBackupIsAsOldAsItsData() {
    Scene scene = deltasEveryMinute();
    scene.backup("slow", with(ended("Completed", Duration.ZERO, 10), "startedAt", Api.time(Scene.NOW.minusSeconds(3600))));
    health(scene, Condition.Status.FALSE, "TooOld");
    assertThat(scene.written().backup().deltaLagSeconds()).isEqualTo(3600);
  }

  @Test
  void neitherADeltaOnADamagedBackupNorAClaimIsARestorablePoint() {
    Scene scene = deltasEveryMinute();
    scene.backup("old", ended("Completed", Duration.ofHours(2), 10));
    scene.backup("damaged", ended("Failed", Duration.ofHours(1), 20));
    scene.backup("delta", with(ended("Completed", Duration.ZERO, 30), "artefact", Map.of("id", "d", "previous", "id-20", "toRevision", 30)));
    scene.backup("future", ended("Verified", Duration.ofDays(-1), 40));
    scene.backup("claimed", with(ended("Completed", Duration.ZERO, 50), "conditions", List.of(Map.of("type", "Confirmed", "status", "Unknown", "reason", "X"))));
    health(scene, Condition.Status.FALSE, "TooOld");
    assertThat(scene.written().backup().lastRevision()).isEqualTo(10);
    assertThat(scene.written().backup().lastVerifiedBackup()).isEmpty();
  }

  @Test
  void backupsGetTooOldOnlyWhileMembersRun() {
    Scene scene = scene(3).spec("hibernated", true);
    scene.backup("a", ended("Completed", Duration.ofHours(30), 10));
    KvorumBackupSchedule schedule = new KvorumBackupSchedule();
    schedule.setMetadata(new ObjectMetaBuilder().withName("s").withCreationTimestamp("2026-05-01T00:00:00Z").build());
    schedule.setSpec(Specs.of(Map.of("clusterRef", "c", "schedule", "0 * * * *", "retention", Map.of("keepLast", 1)), KvorumBackupScheduleSpec.class));
    scene.schedules.add(schedule);
    health(scene, Condition.Status.FALSE, "TooOld");
    scene.members.values().forEach(member -> member.pod = null);
    health(scene, Condition.Status.TRUE, "Completed");
  }

  @Test
  void aStuckBackupDoesNotKeepItsSourceFromBeingRestarted() {
    for (Map<String, Object> stuck : List.<Map<String, Object>>of(
        Map.of("reason", "Stalled"), Map.of("heartbeatAt", Api.time(Scene.NOW.minusSeconds(301))), Map.of("retryAfter", Api.time(Scene.NOW)))) {
      Scene scene = scene(3);
      scene.backup("b", with(with(new HashMap<>(stuck), "phase", "Running"), "source", "c-1"));
      scene.template = "t2";
      assertThat(scene.plan().action()).as("%s", stuck).contains(new Action.DeletePod("c-1", "uid-1", "TemplateChanged"));
    }
  }

  @Test
  void aBackupThatTookTheNameOfTheFinalOneDoesNotStandInForIt() {
    Scene scene = deleting(scene(3));
    scene.backup("c-final-260601120000", with(ended("Verified", Duration.ofDays(1), 7), "startedAt", Api.time(Scene.NOW.minus(Duration.ofDays(1)))));
    assertThat(scene.plan().memory().finalBackupVerified()).isFalse();
    assertThat(scene.plan().progress().message()).contains("was not taken for this purpose");
  }

  @Test
  void theStatusSaysWhatCouldBeRestored() {
    Scene scene = scene(3);
    scene.backup("a", ended("Verified", Duration.ofHours(3), 10));
    scene.backup("b", ended("Completed", Duration.ofHours(1), 20));
    KvorumClusterStatus.Backup backup = scene.written().backup();
    assertThat(backup.lastRevision()).isEqualTo(20);
    assertThat(backup.lastSuccessfulTime()).isEqualTo(Api.time(Scene.NOW.minus(Duration.ofHours(1))));
    assertThat(backup.firstRecoverableTime()).isEqualTo(Api.time(Scene.NOW.minus(Duration.ofHours(3))));
    assertThat(backup.lastVerifiedBackup()).isEqualTo("a");
    assertThat(backup.lastVerifiedRevision()).isEqualTo(10);
    assertThat(backup.deltaLagSeconds()).isNull();
  }

  @Test
  void aLostQuorumNamesTheNewestVerifiedBackup() {
    Scene scene = scene(3).memory(MemoryBuilder.builder().quorumLostSince(Api.time(Scene.NOW.minusSeconds(3600))).build());
    scene.backup("a", ended("Verified", Duration.ofHours(3), 10));
    scene.backup("b", ended("Completed", Duration.ofHours(1), 20));
    scene.listKnown = false;
    for (int i = 1; i < 3; i++) {
      scene.dead(i, Api.time(Scene.NOW.minusSeconds(3600)));
      scene.member(i).claim = null;
    }
    assertThat(scene.written().condition("QuorumAvailable").orElseThrow().message()).contains("the newest verified backup is a at revision 10");
    assertThat(scene.written().condition("OperatorAttention").orElseThrow().message()).contains("a at revision 10");
    assertThat(scene.plan().events()).anyMatch(event -> event.message().contains("a at revision 10"));
  }

  @Test
  void spaceIsReclaimedInAWindowAndNotFromUnderABackup() {
    Scene scene = scene(3).spec("maintenance", Map.of("defragmentation", Map.of("schedule", "30 13 * * *", "timeZone", "Europe/Berlin", "minReclaim", "10")));
    scene.memory(Scene.compared(KvorumClusterStatus.Memory.EMPTY, Api.time(Scene.NOW), ""));
    for (int i = 0; i < 3; i++) {
      scene.answer(i, answer -> Change.sizes(answer, 1000, 100));
    }
    assertThat(scene.plan().action()).as("13:30 in Berlin is 11:30 here").contains(new Action.Defragment("c-1"));
    scene.spec("update", Map.of("maintenanceWindows", List.of(Map.of("schedule", "0 2 * * *", "durationMinutes", 60))));
    assertThat(scene.plan().action()).as("no window is open").isEmpty();
    assertThat(scene.plan().memory().lastDefragmentation()).as("still due").isEmpty();
    scene.spec("update", Map.of("maintenanceWindows", List.of(Map.of("schedule", "30 11 * * *", "durationMinutes", 60))));
    assertThat(scene.plan().action()).contains(new Action.Defragment("c-1"));
    scene.backup("b", Map.of("phase", "Running", "source", "c-1"));
    assertThat(scene.plan().action()).as("a backup is read").isEmpty();
    scene.spec("maintenance", Map.of("defragmentation", Map.of("schedule", "30 13 * * *", "timeZone", "Europe/Berlin", "minReclaim", "10Gi")));
    scene.backups.clear();
    assertThat(scene.plan().action()).as("too little to gain").isEmpty();
  }

  @Test
  void scheduledCompactionKeepsTheNewestRevisions() {
    Scene scene = scene(3).spec("maintenance", Map.of("compaction", Map.of("schedule", "0 20 * * *", "timeZone", "Asia/Tokyo", "keepRevisions", 1500)));
    scene.memory(Scene.compared(KvorumClusterStatus.Memory.EMPTY, Api.time(Scene.NOW), ""));
    assertThat(scene.plan().action()).as("20:00 in Tokyo is 11:00 here").contains(new Action.Compact(2500));
    assertThat(scene.plan().memory().lastCompaction()).isEqualTo(Api.time(Scene.NOW));
    scene.spec("maintenance", Map.of("compaction", Map.of("schedule", "0 20 * * *", "keepRevisions", 4000)));
    assertThat(scene.plan().action()).as("everything is kept").isEmpty();
    scene.spec("maintenance", Map.of("compaction", Map.of("schedule", "0 20 * * *", "timeZone", "Nowhere")));
    assertThat(scene.written().condition("SpecAccepted").orElseThrow().message()).isEqualTo("maintenance.compaction: no such time zone: Nowhere");
  }

  @Test
  void theLeaderIsReclaimedLastAndOnlyAfterAConfirmedTransfer() {
    Scene scene = scene(3);
    CurrentAction left = CurrentActionBuilder.builder()
        .type(CurrentAction.Type.DEFRAGMENT).member("c-2").step("Reclaim").startedAt(Api.time(Scene.NOW.minusSeconds(60)))
        .deadline(Api.time(Scene.NOW.plusSeconds(6000))).attempt(1).stepSince(Api.time(Scene.NOW.minusSeconds(5))).done(List.of("c-1"))
        .outcome(CurrentAction.DONE).reason("by schedule").build();
    Plan plan = scene.current(left).plan();
    assertThat(plan.action().orElseThrow()).as("first it is asked to hand over").isInstanceOf(Action.TransferLeader.class);
    CurrentAction asked = plan.currentAction().orElseThrow();
    assertThat(scene.current(asked).plan().action().orElseThrow()).as("nobody else leads yet").isInstanceOf(Action.TransferLeader.class);
    for (int i = 0; i < 3; i++) {
      scene.answer(i, answer -> Change.leader(answer, 0x101, 8));
    }
    assertThat(scene.current(asked).plan().action()).contains(new Action.Defragment("c-0"));
  }

  @Test
  void aRollAndAShrinkingLeaveTheSourceOfABackupForLater() {
    Scene scene = scene(3);
    scene.backup("b", Map.of("phase", "Running", "source", "c-1"));
    scene.template = "t2";
    assertThat(scene.plan().action()).as("c-1 would be first").contains(new Action.DeletePod("c-2", "uid-2", "TemplateChanged"));
    Scene smaller = scene(5).spec("replicas", 3);
    smaller.backup("b", Map.of("phase", "Running", "source", "c-4"));
    assertThat(smaller.plan().currentAction().orElseThrow().member()).as("c-4 would be first").isEqualTo("c-3");
  }

  @Test
  void anAlarmThatAGoneMemberLeftIsDisarmed() {
    Scene scene = scene(3);
    scene.alarms.add(new ActiveAlarm(0x999, ActiveAlarm.Kind.CORRUPT));
    assertThat(scene.plan().action()).contains(new Action.DisarmAlarm(0x999, "CORRUPT"));
  }

  @Test
  void statusIsStableWhileNothingHappens() {
    Scene scene = scene(3);
    scene.backup("a", ended("Verified", Duration.ofHours(3), 10));
    assertThat(StatusWriter.status(scene.observe(), scene.plan()).backup()).isEqualTo(scene.written().backup());
  }

  /** The chain of a has the revisions 10 to 30, and ends three hours ago. b has 40 to 50. */
  @ParameterizedTest
  @CsvSource({
    "30, true, 0.7.0, 175, true", "40, true, 0.7.0, 175, true", "35, false, 0.7.0, 175, true", "35, true, 0.7.0, 175, false", "35, false, 0.6.0, 175, false",
    "35, false, 0.7.0, 5, false", "9, false, 0.7.0, 175, false"})
  void aRestoreInPlaceToARevisionInAHoleStopsNoMember(long revision, boolean hole, String version, int minutesAgo, boolean begins) {
    Scene scene = scene(3);
    Map<String, Object> first = ended("Completed", Duration.ofHours(3), 20);
    scene.backup("a", with(first, "artefact", Map.of("id", "a", "fromRevision", 10, "toRevision", 20, "clusterID", "1"))).getMetadata().setAnnotations(
        Map.of("kvorum.io/deltas", "{\"base\":\"a\",\"count\":1,\"revision\":30,\"links\":[],\"until\":\"" + first.get("completedAt") + "\"}"));
    Map<String, Object> second =
        with(ended("Completed", Duration.ofMinutes(minutesAgo), 50), "artefact", Map.of("id", "b", "fromRevision", 40, "toRevision", 50, "clusterID", "1", "version", version));
    scene.backup("b", hole ? with(second, "conditions", List.of(Map.of("type", "Contiguous", "status", "False", "reason", "DeltaGap"))) : second);
    Plan plan = operate(scene, Map.of("clusterRef", "c", "restoreInPlace", Map.of("backupRef", "b", "revision", revision, "acknowledgeDataLoss", true)));
    assertThat(plan.action().filter(Action.CreateMember.class::isInstance).isPresent()).isEqualTo(begins);
  }
}
