package io.kvorum.operator.cluster.plan;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.operator.cluster.observe.Observation.Certificates;
import io.kvorum.operator.cluster.observe.TrustProgress;
import io.kvorum.operator.cluster.status.OperationStatuses;
import io.kvorum.operator.crd.Condition;
import io.kvorum.operator.crd.CurrentAction;
import io.kvorum.operator.crd.KvorumOperationStatus;
import io.kvorum.operator.shared.certificates.Authority;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** An operation that waits is Pending and says for what, whichever rung decides the pass. */
class WaitingOperationsTest {
  private final Scene scene = Scene.of(3).operation("first", Map.of("restart", Map.of()));

  private Map<String, KvorumOperationStatus> statuses() {
    return OperationStatuses.of(scene.observe(), scene.plan());
  }

  private String pendingMessage() {
    KvorumOperationStatus status = statuses().get("first");
    assertThat(status.phase()).isEqualTo(KvorumOperationStatus.Phase.PENDING);
    assertThat(status.type()).isEqualTo("Restart");
    assertThat(status.startedAt()).as("its deadline has not begun").isEmpty();
    scene.operations.getFirst().setStatus(status);
    assertThat(statuses()).as("it is written once").doesNotContainKey("first");
    return status.message();
  }

  @Test
  void behindAProcedure() {
    scene
        .spec("replicas", 5)
        .current(
            Steps.begin(
                CurrentAction.Type.ADD_MEMBER,
                "c-9",
                "Create",
                Scene.NOW,
                Duration.ofHours(1),
                "",
                ""));
    assertThat(pendingMessage()).isEqualTo("waits for the cluster (ScalingUp): adding c-9");
  }

  @Test
  void behindAGuard() {
    scene.answer(0, answer -> Change.applied(answer, 6_000_000));
    assertThat(pendingMessage()).startsWith("waits before ").endsWith("(guard VotersCaughtUp)");
  }

  @Test
  void whileARestartWouldLockOutAClient() {
    scene.certificates =
        new Certificates(
            Authority.Phase.STABLE,
            List.of(),
            new TrustProgress("", "", "pod web-0 has no client certificate", ""));
    assertThat(pendingMessage()).contains("pod web-0 has no client certificate");
  }

  @Test
  void whileTheClusterIsPaused() {
    scene.spec("paused", true);
    assertThat(pendingMessage()).isEqualTo("waits until spec.paused of the cluster is false");
  }

  @Test
  void withoutAQuorum() {
    scene.dead(1, "").dead(2, "").listKnown = false;
    assertThat(pendingMessage()).contains("quorum is not available");
  }

  @Test
  void behindAnOlderOperation() {
    scene.operation("second", Map.of("compact", Map.of()));
    assertThat(statuses().get("first").phase()).isEqualTo(KvorumOperationStatus.Phase.RUNNING);
    assertThat(statuses().get("second").message()).isEqualTo("waits for the older operation first");
  }

  @Test
  void aQuorumRecoveryThatIsNotNeededDoesNotWaitForTheNextOutage() {
    scene.operation("recover", Map.of("recoverQuorum", Map.of("acknowledgeDataLoss", true)));
    assertThat(statuses().get("recover").phase())
        .as("behind an older operation")
        .isEqualTo(KvorumOperationStatus.Phase.REJECTED);
    scene.spec("paused", true);
    assertThat(statuses().get("recover").phase()).isEqualTo(KvorumOperationStatus.Phase.REJECTED);

    scene.dead(1, "").dead(2, "").listKnown = false;
    assertThat(statuses().get("recover").phase())
        .as("needed, and paused")
        .isEqualTo(KvorumOperationStatus.Phase.PENDING);
    scene.spec("paused", false).spec("hibernated", true);
    assertThat(statuses().get("recover").message()).contains("hibernated");
  }

  @Test
  void aQuorumRecoveryFromBeforeTheOutageIsRejectedAlthoughNoOperatorRanThen() {
    scene.operation("recover", Map.of("recoverQuorum", Map.of("acknowledgeDataLoss", true)));
    scene.operations.getLast().getMetadata().setCreationTimestamp(secondsAgo(3600));
    scene.dead(1, "").dead(2, "").listKnown = false;
    assertThat(statuses().get("recover").phase()).isEqualTo(KvorumOperationStatus.Phase.REJECTED);
    assertThat(statuses().get("recover").message()).contains("before the operator saw");

    scene.conditions =
        List.of(
            new Condition(
                "QuorumAvailable", Condition.Status.FALSE, "NoLeader", "", secondsAgo(3590), 1L));
    assertThat(statuses().get("recover").phase())
        .as("requested in this outage, and paused since")
        .isEqualTo(KvorumOperationStatus.Phase.RUNNING);
  }

  /** If it waited, it would start when the node returns, before the members have a quorum again. */
  @Test
  void aQuorumRecoveryIsRejectedWhileAPodIsOnAnUnreachableNode() {
    scene.operations.clear();
    scene.operation("recover", Map.of("recoverQuorum", Map.of("acknowledgeDataLoss", true)));
    scene.dead(1, "").dead(2, "").listKnown = false;
    scene.nodes.computeIfPresent("n2", (_, node) -> Change.down(node));

    assertThat(scene.plan().action()).isEmpty();
    assertThat(statuses().get("recover").phase()).isEqualTo(KvorumOperationStatus.Phase.REJECTED);
    assertThat(statuses().get("recover").message()).contains("c-2", "delete its Node object");

    scene.member(2).pod = null;
    assertThat(statuses().get("recover").phase()).isEqualTo(KvorumOperationStatus.Phase.RUNNING);
    assertThat(statuses().get("recover").message()).endsWith("have stopped: c-0, c-1");
  }

  private static String secondsAgo(int seconds) {
    return Scene.NOW.minusSeconds(seconds).toString();
  }
}
