package io.kvorum.raft.node;

import static io.kvorum.raft.node.CheckpointTimer.WORTHWHILE_BYTES;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class CheckpointTimerTest {
  private static final long TICK_NANOS = 100_000_000;
  private static final int NEVER = 10_000;

  private final CheckpointTimer timer = new CheckpointTimer(0);
  private long now;

  private int ticksUntilDue(long bytesEachTick) {
    for (int ticks = 1; ticks < NEVER; ticks++) {
      if (bytesEachTick > 0) {
        timer.applied(bytesEachTick);
      }
      now += TICK_NANOS;
      if (timer.tick(now)) {
        return ticks;
      }
    }
    return NEVER;
  }

  @Test
  void aLoadAfterALongRestHasItsFiveSeconds() {
    assertThat(ticksUntilDue(0)).isEqualTo(NEVER);
    assertThat(ticksUntilDue(WORTHWHILE_BYTES)).isEqualTo(50);
  }

  @Test
  void aRestBringsItForwardIfThereIsEnoughToSpare() {
    timer.applied(WORTHWHILE_BYTES - 1);
    assertThat(ticksUntilDue(0)).isEqualTo(NEVER);
    timer.applied(1);
    assertThat(ticksUntilDue(0)).as("the tick of the entry, and five quiet ones").isEqualTo(6);
  }

  @Test
  void slowCheckpointsComeLessOften() {
    timer.applied(WORTHWHILE_BYTES);
    now = TICK_NANOS;
    timer.taken(0, now);
    assertThat(ticksUntilDue(WORTHWHILE_BYTES)).isEqualTo(200);
  }
}
