package io.kvorum.operator.runtime.local;

import io.kvorum.operator.crd.Condition;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumClusterStatus;
import io.kvorum.operator.crd.KvorumClusterStatus.Phase;
import io.kvorum.operator.crd.KvorumClusterStatusBuilder;
import io.kvorum.operator.crd.KvorumResource;
import io.kvorum.operator.shared.status.EventReason;
import io.kvorum.operator.shared.status.PlannedEvent;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Reports the start of members that an earlier run has stopped as a start. To the planner, it is an
 * outage. Its Events are held back: they are dropped when all voters are healthy, and told if a
 * member's process is missing or {@link #PATIENCE} has passed. The stored status is not affected.
 */
final class Restart {
  static final Duration PATIENCE = Duration.ofMinutes(1);

  private static final Set<EventReason> EXPECTED =
      Set.of(
          EventReason.QUORUM_LOST,
          EventReason.QUORUM_RESTORED,
          EventReason.MEMBER_UNHEALTHY,
          EventReason.MEMBER_UNREACHABLE,
          EventReason.MEMBER_RECOVERED);

  private final InstantSource clock;
  private final Consumer<PlannedEvent> tell;
  private final List<PlannedEvent> held = new ArrayList<>();
  private Instant deadline = Instant.MIN;
  private boolean starting;

  Restart(InstantSource clock, Consumer<PlannedEvent> tell) {
    this.clock = clock;
    this.tell = tell;
  }

  /** Notes that all members are about to be started again. */
  void begin() {
    starting = true;
    deadline = clock.instant().plus(PATIENCE);
  }

  void publish(PlannedEvent event) {
    if (starting && EXPECTED.contains(event.reason())) {
      held.add(event);
    } else {
      tell.accept(event);
    }
  }

  /** Follows the cluster after a reconcile, and returns it as the console should show it. */
  KvorumCluster follow(KvorumCluster cluster, boolean allAlive) {
    KvorumClusterStatus status = cluster.known();
    if (starting && (isHealthy(status) || !allAlive || clock.instant().isAfter(deadline))) {
      starting = false;
      if (!isHealthy(status)) {
        held.forEach(tell);
      }
      held.clear();
    }
    if (!starting || (status.phase() != Phase.QUORUM_LOST && status.phase() != Phase.DEGRADED)) {
      return cluster;
    }
    var ready =
        new Condition(
            "Ready", Condition.Status.FALSE, "Starting", "the members are starting", "", null);
    return KvorumResource.withStatus(
        cluster,
        KvorumClusterStatusBuilder.builder(status)
            .phase(Phase.BOOTSTRAPPING)
            .conditions(List.of(ready))
            .build());
  }

  private static boolean isHealthy(KvorumClusterStatus status) {
    return status.reason("QuorumAvailable").equals("LeaderAgreed")
        && status.quorum().healthyVoters().equals(status.quorum().voters());
  }
}
