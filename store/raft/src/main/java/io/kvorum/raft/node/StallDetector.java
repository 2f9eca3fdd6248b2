package io.kvorum.raft.node;

import io.kvorum.raft.Stall;
import io.kvorum.raft.Stall.Operation;
import io.kvorum.raft.core.Health;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * Derives a member's {@link Health} from samples of what its threads are running.
 *
 * <p>An operation has stalled when it has run for its {@link Operation#limit}. One that reaches
 * half of its limit marks the member as slow for {@value #SLOW_TIMEOUTS} election timeouts. The gap
 * between the two keeps leadership in place when all members are about equally slow.
 *
 * <p>A sample counts for at most two ticks, so a pause of the whole process is not a stall.
 */
final class StallDetector {
  static final int SLOW_TIMEOUTS = 10;

  /** A short election timeout says that the network is fast. It says nothing about the disk. */
  private static final long TIMEOUT_MIN_NANOS = 1_000_000_000L;

  private record Verdict(Health health, Optional<Stall> stall) {}

  private final List<OperationTracker> activities;
  private final OperationTracker.Run[] samples;
  private final long[] runningNanos;
  private final long tickNanos;
  private final long timeoutNanos;
  private long sampledAt;
  private long slowForNanos;
  private volatile Verdict verdict = new Verdict(Health.GOOD, Optional.empty());

  /**
   * @param activities if several have stalled, the first one is reported
   */
  StallDetector(List<OperationTracker> activities, long tickNanos, long electionNanos) {
    this.activities = activities;
    this.samples = new OperationTracker.Run[activities.size()];
    this.runningNanos = new long[activities.size()];
    this.tickNanos = tickNanos;
    this.timeoutNanos = Math.max(electionNanos, TIMEOUT_MIN_NANOS);
  }

  /** Samples the operations. One thread calls this, at least once per tick. */
  void sample(long now) {
    long elapsed = Math.clamp(now - sampledAt, 0, 2 * tickNanos);
    sampledAt = now;
    slowForNanos = Math.max(0, slowForNanos - elapsed);
    Stall stall = null;
    for (int i = 0; i < samples.length; i++) {
      OperationTracker.Run sample = activities.get(i).sample();
      runningNanos[i] = Objects.equals(sample, samples[i]) ? runningNanos[i] + elapsed : 0;
      samples[i] = sample;
      if (sample == null) {
        continue;
      }
      Operation operation = sample.operation();
      long limitNanos = operation.limit() * timeoutNanos;
      if (runningNanos[i] >= limitNanos / 2) {
        slowForNanos = SLOW_TIMEOUTS * timeoutNanos;
      }
      if (runningNanos[i] >= limitNanos && stall == null) {
        stall = new Stall(operation, runningNanos[i] / 1_000_000);
      }
    }
    verdict = new Verdict(health(stall), Optional.ofNullable(stall));
  }

  private Health health(Stall stall) {
    if (stall == null) {
      return slowForNanos > 0 ? Health.SLOW : Health.GOOD;
    }
    return switch (stall.operation()) {
      case WAL_SYNC, COMMIT_MARK -> Health.WAL_STALLED;
      case WAL_READ, CHECKPOINT, APPLY, INSTALL -> Health.APPLY_STALLED;
    };
  }

  /** Returns the health as of the last sample. Thread-safe. */
  Health health() {
    return verdict.health();
  }

  /** Returns the stall that the last sample found, if any. Thread-safe. */
  Optional<Stall> stall() {
    return verdict.stall();
  }
}
