package io.kvorum.operator.cluster.plan;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.operator.cluster.observe.Observation.Termination;
import io.kvorum.operator.cluster.status.StatusWriter;
import io.kvorum.operator.crd.Condition;
import io.kvorum.operator.crd.KvorumClusterStatus;
import io.kvorum.operator.crd.KvorumMemberStatusBuilder;
import io.kvorum.operator.shared.status.EventReason;
import io.kvorum.operator.shared.status.PlannedEvent;
import io.kvorum.operator.shared.store.RepairReport;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** The status and the Events name why a member does not serve. */
class MemberDiagnosisTest {
  private static final String REACH =
      "; check that the operator can reach the member if this lasts";
  private static final String TIMEOUT = "does not respond to the operator at port 2379: timeout";
  private static final Termination KILLED =
      new Termination("OOMKilled", 137, "", Scene.NOW.minusSeconds(5));

  private static Condition condition(Scene scene, String type) {
    return scene.written().condition(type).orElseThrow();
  }

  /** Returns the messages of a pass's Events of one reason, and stores the members' statuses. */
  private static List<String> pass(Scene scene, EventReason reason) {
    Plan plan = scene.plan();
    StatusWriter.members(scene.observe(), plan)
        .forEach((name, status) -> scene.members.get(name).status = status);
    return plan.events().stream()
        .filter(event -> event.reason() == reason)
        .map(PlannedEvent::message)
        .toList();
  }

  private static Scene silent() {
    Scene scene = Scene.of(1);
    scene.member(0).answer = null;
    scene.listKnown = false;
    scene.failures.put("c-0", TIMEOUT);
    return scene;
  }

  @Test
  void aFirstMemberThatDoesNotAnswerIsNamedAtOnceAndWarnedOfAfterAMinute() {
    Scene scene = silent();
    scene.status.put("clusterID", "");
    assertThat(condition(scene, "Ready").message()).endsWith("c-0 runs but " + TIMEOUT + REACH);
    assertThat(pass(scene, EventReason.MEMBER_UNREACHABLE)).isEmpty();
    assertThat(condition(scene, "OperatorAttention").status()).isEqualTo(Condition.Status.FALSE);

    Condition earlier =
        new Condition(
            "Reachable",
            Condition.Status.UNKNOWN,
            "NoAnswer",
            "",
            Scene.NOW.minusSeconds(60).toString(),
            1L);
    scene.member(0).status =
        KvorumMemberStatusBuilder.builder(scene.member(0).status)
            .conditions(List.of(earlier))
            .build();
    assertThat(pass(scene, EventReason.MEMBER_UNREACHABLE))
        .containsExactly("c-0 runs but " + TIMEOUT);
    assertThat(pass(scene, EventReason.MEMBER_UNREACHABLE)).isEmpty();
    assertThat(condition(scene, "OperatorAttention").message()).contains(TIMEOUT);
  }

  @Test
  void anUnobservableClusterSaysWhy() {
    Scene scene = silent();
    assertThat(condition(scene, "QuorumAvailable").reason()).isEqualTo("Unobservable");
    assertThat(condition(scene, "QuorumAvailable").message()).contains(TIMEOUT);
    assertThat(condition(scene, "Ready").message()).contains(TIMEOUT);
  }

  @Test
  void anUnobservableClusterNamesThePodsThatARevertDoesNotReach() {
    Scene scene = silent();
    assertThat(condition(scene, "Progressing").message()).doesNotContain("delete");
    scene.template = "reverted";
    assertThat(condition(scene, "Progressing").message()).endsWith("one at a time: c-0");
  }

  @Test
  void aQuorumThatCannotBeObservedIsNotReportedAsLost() {
    Scene leaderSilent = Scene.of(3);
    leaderSilent.member(0).answer = null;
    leaderSilent.listKnown = false;
    Scene listRefused = Scene.of(3);
    listRefused.listKnown = false;
    for (Scene scene : List.of(silent(), leaderSilent, listRefused)) {
      assertThat(condition(scene, "Ready").reason()).isEqualTo("Unobservable");
      assertThat(condition(scene, "QuorumAvailable").status()).isEqualTo(Condition.Status.UNKNOWN);
      assertThat(StatusWriter.status(scene.situation().observation(), scene.plan()).phase())
          .isEqualTo(KvorumClusterStatus.Phase.DEGRADED);
    }
    leaderSilent.dead(0, "");
    assertThat(condition(leaderSilent, "Ready").reason()).isEqualTo("QuorumLost");
  }

  @Test
  void membersThatWaitForCommittedEntriesAreNotBlamedOnTheNetwork() {
    var damage = new RepairReport.Damage("the WAL", "it lacks the committed entries 3 to 42");
    var report = new RepairReport(Optional.of(damage), List.of(), 0);
    Scene scene = Scene.of(3);
    scene.listKnown = false;
    for (int ordinal : List.of(0, 1, 2)) {
      scene.answer(ordinal, answer -> Change.leader(answer, 0, answer.term()).withRepairs(report));
    }
    assertThat(condition(scene, "QuorumAvailable").message())
        .contains("lacks the committed entries 3 to 42")
        .doesNotContain("peer port");
  }

  @Test
  void nodesThatDoNotReportProveNoLossOfQuorum() {
    for (boolean membersRespond : List.of(true, false)) {
      Scene scene = Scene.of(3);
      for (int ordinal : List.of(0, 1)) {
        var answer = scene.member(ordinal).answer;
        scene.dead(ordinal, "");
        scene.nodes.compute(scene.member(ordinal).pod.node(), (_, node) -> Change.down(node));
        scene.member(ordinal).answer = membersRespond ? answer : null;
      }
      scene.listKnown = membersRespond;
      assertThat(condition(scene, "Ready").reason()).isEqualTo("Unobservable");

      scene.member(0).answer = null;
      scene.member(1).answer = null;
      scene.listKnown = false;
      scene.answer(2, answer -> Change.leader(answer, 0, answer.term()));
      assertThat(condition(scene, "Ready").reason()).isEqualTo("QuorumLost");
    }
  }

  @Test
  void aLearnerThatDoesNotAnswerIsNamed() {
    Scene scene = Scene.of(1).spec("replicas", 3);
    scene.add(1, true).answer = null;
    scene.failures.put("c-1", TIMEOUT);
    assertThat(condition(scene, "Ready").message()).endsWith("c-1 runs but " + TIMEOUT + REACH);
    assertThat(condition(scene, "Progressing").message()).endsWith("c-1 runs but " + TIMEOUT);
  }

  @Test
  void anOomKillIsNamedWithTheLimitBeforeAnyBackOff() {
    Scene scene =
        Scene.of(1).dead(0, "").pod(0, pod -> Change.terminated(pod, KILLED, 2, 96 << 20));
    scene.listKnown = false;
    String text =
        "c-0 was OOMKilled at its memory limit of 96Mi (restarts: 2); raise"
            + " spec.resources.limits.memory";
    assertThat(condition(scene, "Ready").message()).isEqualTo(text);
    assertThat(condition(scene, "OperatorAttention").message()).isEqualTo(text);
    assertThat(pass(scene, EventReason.MEMBER_OUT_OF_MEMORY)).containsExactly(text);
    assertThat(pass(scene, EventReason.MEMBER_OUT_OF_MEMORY)).isEmpty();
    assertThat(scene.member(0).status.conditions().getFirst().message()).isEqualTo(text);
  }

  @Test
  void aMemberThatServesAgainAfterAnOomKillDegradesTheClusterForTenMinutes() {
    Scene scene = Scene.of(3).pod(1, pod -> Change.terminated(pod, KILLED, 1, 0));
    assertThat(condition(scene, "Ready").status()).isEqualTo(Condition.Status.TRUE);
    assertThat(condition(scene, "Degraded").message())
        .startsWith("c-1 was OOMKilled without a memory limit");
    scene.pod(
        1,
        pod ->
            Change.terminated(
                pod, new Termination("OOMKilled", 137, "", Scene.NOW.minusSeconds(600)), 1, 0));
    assertThat(condition(scene, "Degraded").reason()).isEqualTo("Healthy");
  }

  @Test
  void anOomKillOfLongAgoIsNotBlamedForALaterFault() {
    Termination old = new Termination("OOMKilled", 137, "", Scene.NOW.minusSeconds(86_400));
    Scene scene = Scene.of(3).dead(1, "").pod(1, pod -> Change.terminated(pod, old, 2, 96 << 20));
    assertThat(condition(scene, "Ready").message()).startsWith("c-1 runs but is not ready");
    assertThat(condition(scene, "OperatorAttention").status()).isEqualTo(Condition.Status.FALSE);
  }

  @Test
  void aFullJavaHeapCountsAsOutOfMemory() {
    Termination ended =
        new Termination(
            "Error",
            3,
            "Terminating due to java.lang.OutOfMemoryError: Java heap space",
            Scene.NOW);
    Scene scene = Scene.of(3).dead(1, "").pod(1, pod -> Change.terminated(pod, ended, 1, 1 << 30));
    assertThat(condition(scene, "Ready").message())
        .startsWith("c-1 ended with an OutOfMemoryError at its memory limit of 1.0Gi");
  }

  @Test
  void aDeadNodeIsNamedAndTheOperatorSaysThatItWaits() {
    Scene scene = Scene.of(3).dead(1, Scene.NOW.minusSeconds(5).toString());
    scene.nodes.compute("n1", (name, node) -> Change.down(node));
    assertThat(condition(scene, "Ready").message())
        .isEqualTo(
            "c-1 is on node n1, which is not ready; repair the node, or wait for a replacement"
                + " after healing.replaceAfter");
    assertThat(condition(scene, "Progressing").reason()).isEqualTo("WaitingForNode");
    assertThat(condition(scene, "Progressing").message())
        .contains("n1", "the operator waits for the node");
  }

  @Test
  void aDeletionSendsNoWarningOfTheMembersThatItStops() {
    Scene scene = Scene.of(3).dead(1, "");
    assertThat(scene.plan().events())
        .extracting(PlannedEvent::reason)
        .contains(EventReason.MEMBER_UNHEALTHY);
    scene.cluster.getMetadata().setDeletionTimestamp(Scene.NOW.toString());
    assertThat(scene.plan().events()).noneMatch(event -> event.reason().warning());
    assertThat(condition(scene, "Ready").reason()).isEqualTo("Deleting");
  }

  @Test
  void aGuardHasItsNameBesideItsNumber() {
    Scene scene = Scene.of(3).spec("replicas", 5).answer(1, answer -> Change.applied(answer, 10));
    assertThat(condition(scene, "Progressing").message())
        .startsWith("adding a member")
        .endsWith("(guard VotersCaughtUp)");
    assertThat(pass(scene, EventReason.BLOCKED))
        .singleElement()
        .asString()
        .endsWith("(guard VotersCaughtUp)");
  }
}
