package io.kvorum.operator.cluster.plan;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.Condition;
import io.kvorum.operator.crd.CurrentAction;
import io.kvorum.operator.crd.KvorumOperationStatus;
import io.kvorum.operator.crd.KvorumOperationStatus.Phase;
import io.kvorum.operator.crd.KvorumOperationStatusBuilder;
import io.kvorum.operator.crd.StandbyStatus;
import io.kvorum.operator.crd.StandbyStatus.State;
import io.kvorum.operator.crd.StandbyStatusBuilder;
import io.kvorum.operator.shared.keys.ClusterKeys;
import io.kvorum.operator.shared.status.EventReason;
import io.kvorum.operator.shared.status.PlannedEvent;
import io.kvorum.operator.shared.store.StandbyReport;
import io.kvorum.operator.shared.store.StandbyReport.Call;
import io.kvorum.operator.shared.store.StandbyReport.Details;
import io.kvorum.operator.shared.store.StandbyReport.Outcome;
import io.kvorum.operator.users.identity.InheritedUsers;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class StandbyTest {
  private static final List<String> SOURCE = List.of("https://etcd.example:2379");
  private static final String REQUEST = "op/uid";

  private final Scene scene = Scene.of(3).spec("standby", Map.of("endpoints", SOURCE));

  private static StandbyStatusBuilder in(State state) {
    return StandbyStatusBuilder.builder()
        .state(state)
        .source(SOURCE)
        .revision(40L)
        .promotedRevision(state == State.PROMOTED ? 40L : 0L);
  }

  private void reports(StandbyStatusBuilder status) {
    scene.standby = new StandbyReport(Optional.of(status.build()), scene.standby.call());
  }

  private void reports(StandbyStatusBuilder status, Details details) {
    scene.standby = new StandbyReport(Optional.of(status.build()), details, scene.standby.call());
  }

  private static Details withData(boolean stalled) {
    return new Details(true, stalled, false, 0, Optional.empty());
  }

  private void ask(String task, Map<String, Object> options) {
    scene.operation("op", Map.of("clusterRef", "c", task, options));
    scene.operations.getLast().getMetadata().setUid("uid");
  }

  /** The operation has started a minute ago, and its call has come this far. */
  private void called(Outcome outcome, String message) {
    scene
        .operations
        .getLast()
        .setStatus(
            KvorumOperationStatusBuilder.builder()
                .phase(Phase.RUNNING)
                .startedAt(Api.time(Scene.NOW.minusSeconds(60)))
                .build());
    scene.standby =
        new StandbyReport(scene.standby.leader(), Optional.of(new Call(REQUEST, outcome, message)));
  }

  private KvorumOperationStatus operation() {
    return scene.plan().operations().get("op");
  }

  private String condition(String type) {
    Condition condition = scene.written().condition(type).orElseThrow();
    return Api.word(condition.status()) + " " + condition.reason();
  }

  @Test
  void anOrdinaryClusterShowsNothingAboutStandbys() {
    scene.spec("standby", null);
    reports(in(State.NONE));

    assertThat(scene.written().standby()).isNull();
    assertThat(scene.written().condition("StandbyInSync")).isEmpty();
  }

  @Test
  void theConditionsFollowTheStateAndTheLag() {
    assertThat(condition("StandbyInSync")).isEqualTo("Unknown NoLeader");
    reports(in(State.SEEDING));
    assertThat(condition("Ready")).isEqualTo("False StandbySeeding");
    reports(in(State.FOLLOWING).lagSeconds(30L));
    assertThat(condition("Ready")).isEqualTo("True AllHealthy");
    assertThat(condition("StandbyInSync")).isEqualTo("True Following");
    reports(in(State.FOLLOWING).lagSeconds(31L));
    assertThat(condition("StandbyInSync")).isEqualTo("False Lagging");
    reports(in(State.FOLLOWING).lagSeconds(31L).problem("connection refused"));
    assertThat(condition("StandbyInSync")).isEqualTo("False SourceUnavailable");
    assertThat(condition("Degraded")).isEqualTo("True StandbyOutOfSync");
    assertThat(condition("Ready")).isEqualTo("True AllHealthy");
    reports(in(State.DIVERGED));
    assertThat(condition("Ready")).isEqualTo("False StandbyDiverged");
    assertThat(condition("OperatorAttention")).isEqualTo("True InterventionNeeded");
    reports(in(State.NONE));
    assertThat(condition("StandbyInSync")).isEqualTo("False NotFollowing");
    reports(in(State.PROMOTED));
    assertThat(scene.written().condition("StandbyInSync")).isEmpty();
  }

  @Test
  void aBusySourceChangesTheStatusOnlyEveryTenSeconds() {
    reports(in(State.FOLLOWING).revision(50L));
    scene.storedStandby =
        in(State.FOLLOWING).updateTime(Api.time(Scene.NOW.minusSeconds(9))).build();
    assertThat(scene.written().standby()).isEqualTo(scene.storedStandby);

    scene.storedStandby =
        in(State.FOLLOWING).updateTime(Api.time(Scene.NOW.minusSeconds(10))).build();
    assertThat(scene.written().standby().revision()).isEqualTo(50);

    reports(in(State.FOLLOWING));
    assertThat(scene.written().standby())
        .as("an idle one never does")
        .isEqualTo(scene.storedStandby);
  }

  @Test
  void aNewStateIsWrittenAtOnceWithOneEvent() {
    scene.storedStandby = in(State.FOLLOWING).updateTime(Api.time(Scene.NOW)).build();
    reports(in(State.PROMOTED));
    assertThat(scene.plan().events())
        .extracting(PlannedEvent::reason)
        .containsExactly(EventReason.STANDBY_PROMOTED);

    scene.storedStandby = scene.written().standby();
    assertThat(scene.storedStandby.state()).isEqualTo(State.PROMOTED);
    assertThat(scene.plan().events()).isEmpty();
    assertThat(scene.plan().action()).as("spec.standby is still there").isEmpty();
  }

  @Test
  void withoutALeaderTheLastStateStays() {
    StandbyStatus promoted = in(State.PROMOTED).build();
    scene.storedStandby = promoted;

    assertThat(scene.written().standby()).isEqualTo(promoted);
    assertThat(StandbyFacts.readOnly(scene.situation())).isFalse();
  }

  @Test
  void authenticationIsEnabledOnlyAfterThePromotion() {
    scene.spec("auth", Map.of("enabled", true));
    reports(in(State.FOLLOWING));
    assertThat(scene.plan().action()).isEmpty();
    assertThat(condition("Ready")).isEqualTo("True AllHealthy");

    reports(in(State.PROMOTED));
    assertThat(scene.plan().action()).contains(new Action.EnableAuth());
  }

  @Test
  void aStandbyIsNotCompacted() {
    scene.spec(
        "maintenance", Map.of("compaction", Map.of("schedule", "0 4 * * *", "keepRevisions", 10)));
    reports(in(State.PROMOTED));
    assertThat(scene.plan().action()).containsInstanceOf(Action.Compact.class);

    reports(in(State.FOLLOWING));
    assertThat(scene.plan().action()).isEmpty();
    ask("compact", Map.of());
    assertThat(operation().phase()).isEqualTo(Phase.REJECTED);
  }

  @Test
  void aPromotionIsCalledOnceAndSucceedsWhenTheLeaderReportsIt() {
    reports(in(State.FOLLOWING));
    ask("promote", Map.of());
    assertThat(scene.plan().action()).contains(new Action.PromoteStandby(REQUEST, false, false));
    assertThat(operation().phase()).isEqualTo(Phase.RUNNING);

    called(Outcome.RUNNING, "");
    assertThat(scene.plan().action()).isEmpty();

    reports(in(State.PROMOTED));
    assertThat(operation().phase()).isEqualTo(Phase.SUCCEEDED);
    assertThat(operation().message()).contains("promoted at revision 40");
  }

  @Test
  void aRefusedPromotionFailsAndOneWithoutAnAnswerIsRepeated() {
    reports(in(State.FOLLOWING));
    ask("promote", Map.of());
    called(Outcome.UNANSWERED, "no leader");
    assertThat(scene.plan().action()).contains(new Action.PromoteStandby(REQUEST, false, false));

    called(Outcome.REFUSED, "the source still changes");
    assertThat(scene.plan().action()).isEmpty();
    assertThat(operation().phase()).isEqualTo(Phase.FAILED);
    assertThat(operation().message()).isEqualTo("the source still changes");
  }

  @Test
  void aForcedPromotionOvertakesProceduresAndOlderOperations() {
    reports(in(State.FOLLOWING));
    scene.dead(2, Api.time(Scene.NOW));
    scene.missingSecrets = List.of("source-ca");
    scene.current(
        Steps.begin(
            CurrentAction.Type.RESTART_MEMBER,
            "c-2",
            "Wait",
            Scene.NOW,
            Duration.ofHours(1),
            "",
            ""));
    scene.operation("restart", Map.of("clusterRef", "c", "restart", Map.of()));
    scene.operation("gentle", Map.of("clusterRef", "c", "promote", Map.of()));
    ask("promote", Map.of("force", true));

    assertThat(scene.plan().action()).contains(new Action.PromoteStandby(REQUEST, true, false));
  }

  @Test
  void neitherASeedingStandbyNorAnOrdinaryClusterIsPromoted() {
    ask("promote", Map.of("force", true));
    for (State state : List.of(State.SEEDING, State.NONE)) {
      reports(in(state));
      assertThat(operation().phase()).isEqualTo(Phase.REJECTED);
      assertThat(scene.plan().action()).isEmpty();
    }
  }

  @Test
  void followWaitsUntilAllMembersHaveLoadedTheSource() {
    reports(in(State.NONE));
    ask("follow", Map.of());
    scene.answer(1, answer -> answer.withConfigHash("former"));
    assertThat(scene.plan().action()).contains(new Action.Reload("c-1"));

    scene.answer(1, answer -> answer.withConfigHash(scene.config));
    assertThat(scene.plan().action()).contains(new Action.FollowSource(REQUEST, false));

    reports(in(State.FOLLOWING));
    assertThat(operation().phase()).isEqualTo(Phase.SUCCEEDED);
  }

  @Test
  void anOldFollowOperationDoesNotUndoAPromotion() {
    reports(in(State.PROMOTED));
    ask("follow", Map.of("promotedRevision", 7));
    assertThat(operation().phase()).isEqualTo(Phase.REJECTED);

    scene.operations.clear();
    ask("follow", Map.of("promotedRevision", 40));
    assertThat(scene.plan().action()).contains(new Action.FollowSource(REQUEST, false));
  }

  @Test
  void theOptionsOfAStandbyAreReserved() {
    scene.spec("config", Map.of("standby-of", "http://other:2379"));

    assertThat(condition("SpecAccepted")).isEqualTo("False ReservedOption");
  }

  @Test
  void aReseedingStandbyIsReadyAndOnlyAForcedPromotionTakesItsOlderCopy() {
    reports(in(State.SEEDING), withData(false));
    assertThat(condition("Ready")).isEqualTo("True AllHealthy");
    assertThat(condition("StandbyInSync")).isEqualTo("False Reseeding");
    ask("promote", Map.of());
    assertThat(operation().phase()).isEqualTo(Phase.REJECTED);
    scene.operations.clear();
    ask("promote", Map.of("force", true));
    assertThat(scene.plan().action()).contains(new Action.PromoteStandby(REQUEST, true, false));
  }

  @Test
  void aStallDegradesTheClusterWithOneEvent() {
    for (State state : List.of(State.FOLLOWING, State.SEEDING)) {
      scene.conditions = List.of();
      scene.storedStandby = in(state).build();
      reports(in(state).lagSeconds(31L).problem("the watch is silent"), withData(true));
      assertThat(condition("StandbyInSync")).isEqualTo("False Stalled");
      assertThat(condition("Degraded")).isEqualTo("True StandbyOutOfSync");
      assertThat(scene.plan().events())
          .extracting(PlannedEvent::reason)
          .containsExactly(EventReason.STANDBY_STALLED);
      scene.conditions = scene.written().conditions();
      assertThat(scene.plan().events()).isEmpty();
    }
  }

  @Test
  void aForcedPromotionSaysSinceWhenWritesMayBeLost() {
    ask("promote", Map.of("force", true));
    called(Outcome.DONE, "");
    reports(
        in(State.PROMOTED), new Details(true, false, true, 1_000_000_000, Optional.of(Scene.NOW)));
    assertThat(operation().message())
        .contains("skipped 1000000000", "after " + Api.time(Scene.NOW) + " may be lost");
  }

  @Test
  void aFieldSkipsTheLeaseCheck() {
    reports(in(State.FOLLOWING));
    ask("promote", Map.of("skipLeaseCheck", true));
    assertThat(scene.plan().action()).contains(new Action.PromoteStandby(REQUEST, false, true));
  }

  @Test
  void anAnnotationSkipsTheLeaseCheck() {
    reports(in(State.FOLLOWING));
    ask("promote", Map.of());
    scene
        .operations
        .getLast()
        .getMetadata()
        .setAnnotations(Map.of(ClusterKeys.SKIP_LEASE_CHECK.name(), "true"));
    assertThat(scene.plan().action()).contains(new Action.PromoteStandby(REQUEST, false, true));
  }

  @Test
  void followFailsIfTheAcceptedSourceContradictsTheStandby() {
    reports(in(State.DIVERGED).problem("confirm with --accept-source"));
    assertThat(scene.written().condition("StandbyInSync").orElseThrow().message())
        .containsPattern("kubectl kvorum .+ --fingerprint=\\w{8} follow c --accept-source");
    ask("follow", Map.of());
    scene
        .operations
        .getLast()
        .getMetadata()
        .setAnnotations(Map.of(ClusterKeys.ACCEPT_SOURCE.name(), "true"));
    assertThat(scene.plan().action()).contains(new Action.FollowSource(REQUEST, true));
    called(Outcome.DONE, "");
    assertThat(operation().phase()).isEqualTo(Phase.FAILED);
  }

  @Test
  void theHistoryOfAStandbyIsNoSpaceThatTheOperatorCouldReclaim() {
    reports(in(State.PROMOTED));
    assertThat(StorageHealth.reclaimable(scene.situation())).isTrue();
    reports(in(State.FOLLOWING));
    assertThat(StorageHealth.reclaimable(scene.situation())).isFalse();
  }

  @Test
  void missingCredentialsCauseOneWarningAndOutlastARestartOfTheOperator() {
    scene.credentials =
        Optional.of(InheritedUsers.report(scene.situation().cluster(), List.of("web"), List.of()));
    assertThat(scene.plan().events())
        .extracting(PlannedEvent::reason)
        .containsExactly(EventReason.CREDENTIALS_DIFFER);
    scene.conditions = scene.written().conditions();
    assertThat(scene.plan().events()).isEmpty();
    scene.credentials = Optional.empty();
    assertThat(condition("CredentialsKept")).isEqualTo("False CredentialsMissing");
  }
}
