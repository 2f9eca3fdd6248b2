package io.kvorum.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.Stall;
import io.kvorum.raft.Stall.Operation;
import io.kvorum.raft.core.Health;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StallDetectorTest {
  private static final long TICK_NANOS = 100_000_000;

  private final OperationTracker activity = new OperationTracker();
  private final StallDetector detector =
      new StallDetector(List.of(activity), TICK_NANOS, 10 * TICK_NANOS);
  private long now;

  private void pass(int ticks) {
    for (int i = 0; i < ticks; i++) {
      now += TICK_NANOS;
      detector.sample(now);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "WAL_SYNC, 10, WAL_STALLED",
    "COMMIT_MARK, 10, WAL_STALLED",
    "CHECKPOINT, 30, APPLY_STALLED",
    "APPLY, 50, APPLY_STALLED"
  })
  void anOperationIsSlowAtHalfItsLimitAndStalledAtTheLimit(
      Operation operation, int limitTicks, Health stalled) {
    activity.begin(operation);
    pass(limitTicks / 2);
    assertThat(detector.health()).isEqualTo(Health.GOOD);
    pass(limitTicks / 2);
    assertThat(detector.health()).isEqualTo(Health.SLOW);
    pass(1);
    assertThat(detector.health()).isEqualTo(stalled);
    assertThat(detector.stall()).contains(new Stall(operation, limitTicks * 100L));

    activity.end();
    pass(10 * StallDetector.SLOW_TIMEOUTS - 1);
    assertThat(detector.stall()).isEmpty();
    assertThat(detector.health()).isEqualTo(Health.SLOW);
    pass(1);
    assertThat(detector.health()).isEqualTo(Health.GOOD);
  }

  @Test
  void aDiskThatIsAlwaysBusyWithShortWritesIsHealthy() {
    for (int i = 0; i < 100; i++) {
      activity.begin(Operation.WAL_SYNC);
      pass(3);
    }
    assertThat(detector.health()).isEqualTo(Health.GOOD);
  }

  @Test
  void aPauseOfTheWholeProcessIsNoStall() {
    activity.begin(Operation.WAL_SYNC);
    pass(1);
    now += 600 * TICK_NANOS;
    pass(1);
    assertThat(detector.health()).isEqualTo(Health.GOOD);
  }
}
