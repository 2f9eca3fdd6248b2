package io.kvorum.client.registration;

import java.util.OptionalLong;
import java.util.function.LongSupplier;

/** A clock in nanoseconds that remembers the earliest time that somebody is waiting for. */
final class Schedule {
  private final LongSupplier nanoTime;
  private OptionalLong wakeAt = OptionalLong.empty();

  Schedule(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

  long now() {
    return nanoTime.getAsLong();
  }

  /** Whether the time has come. If it has not, {@link #wakeAt} will be no later. */
  boolean isDue(long at) {
    if (at - now() <= 0) {
      return true;
    }
    if (wakeAt.isEmpty() || at - wakeAt.getAsLong() < 0) {
      wakeAt = OptionalLong.of(at);
    }
    return false;
  }

  OptionalLong wakeAt() {
    return wakeAt;
  }

  void clear() {
    wakeAt = OptionalLong.empty();
  }
}
