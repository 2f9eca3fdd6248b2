package io.kvorum.operator.runtime.local;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.operator.crd.Condition;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumClusterStatus;
import io.kvorum.operator.crd.KvorumClusterStatus.Phase;
import io.kvorum.operator.crd.KvorumClusterStatusBuilder;
import io.kvorum.operator.shared.status.EventReason;
import io.kvorum.operator.shared.status.PlannedEvent;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class RestartTest {
  private static final PlannedEvent LOST = new PlannedEvent(EventReason.QUORUM_LOST, "", "lost");

  private final List<PlannedEvent> told = new ArrayList<>();
  private Instant now = Instant.EPOCH;
  private final Restart restart = new Restart(() -> now, told::add);

  /** Returns the phase that the console shows when this many of three members are healthy. */
  private Phase shown(int healthy, boolean allAlive) {
    boolean quorum = healthy >= 2;
    var available =
        new Condition(
            "QuorumAvailable",
            quorum ? Condition.Status.TRUE : Condition.Status.FALSE,
            quorum ? "LeaderAgreed" : "TransientLoss",
            "",
            "",
            1L);
    KvorumCluster cluster = ClusterFile.defaults(3, "1.0.0");
    cluster.setStatus(
        KvorumClusterStatusBuilder.builder()
            .phase(healthy == 3 ? Phase.RUNNING : quorum ? Phase.DEGRADED : Phase.QUORUM_LOST)
            .quorum(new KvorumClusterStatus.Quorum(3, healthy, 0, 2, 0))
            .conditions(List.of(available))
            .build());
    return restart.follow(cluster, allAlive).getStatus().phase();
  }

  @Test
  void aStartIsNoOutageButALaterLossIs() {
    restart.begin();
    restart.publish(LOST);
    assertThat(shown(0, true)).isEqualTo(Phase.BOOTSTRAPPING);
    assertThat(shown(2, true)).isEqualTo(Phase.BOOTSTRAPPING);
    assertThat(shown(3, true)).isEqualTo(Phase.RUNNING);
    assertThat(told).isEmpty();

    restart.publish(LOST);
    assertThat(shown(0, true)).isEqualTo(Phase.QUORUM_LOST);
    assertThat(told).containsExactly(LOST);
  }

  @Test
  void aStartThatTakesTooLongIsAnOutage() {
    restart.begin();
    restart.publish(LOST);
    now = now.plus(Restart.PATIENCE).plusSeconds(1);

    assertThat(shown(0, true)).isEqualTo(Phase.QUORUM_LOST);
    assertThat(told).containsExactly(LOST);
  }

  @Test
  void aMissingProcessIsAnOutageAtOnce() {
    restart.begin();
    restart.publish(LOST);

    assertThat(shown(0, false)).isEqualTo(Phase.QUORUM_LOST);
    assertThat(told).containsExactly(LOST);
  }

  @Test
  void membersThatWereLeftRunningGetNoPatience() {
    restart.publish(LOST);

    assertThat(told).containsExactly(LOST);
    assertThat(shown(0, true)).isEqualTo(Phase.QUORUM_LOST);
  }

  @Test
  void otherWarningsAreNotHeldBack() {
    var full = new PlannedEvent(EventReason.QUOTA_EXCEEDED, "", "full");
    restart.begin();
    restart.publish(full);

    assertThat(told).containsExactly(full);
  }
}
