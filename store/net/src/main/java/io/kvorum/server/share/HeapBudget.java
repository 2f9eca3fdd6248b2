package io.kvorum.server.share;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.LongSupplier;

/**
 * The heap that a member's data and all kinds of load take together. The kinds' own limits add up
 * to more, so each one may also take at most three quarters of what the others leave. Thread-safe.
 */
public final class HeapBudget {
  /** A kind keeps this part of its own limit, so that the others cannot lock it out. */
  private static final int GUARANTEED_DIVISOR = 16;

  private final long totalBytes;
  private final List<LongSupplier> uses = new CopyOnWriteArrayList<>();

  public HeapBudget(long totalBytes) {
    this.totalBytes = totalBytes;
  }

  /** Adds a use that has a limit elsewhere. */
  public void count(LongSupplier usedBytes) {
    uses.add(usedBytes);
  }

  /** Adds a kind of load, and returns how many units it may hold at each moment. */
  public LongSupplier limit(LongSupplier ownLimit, LongSupplier held, int unitBytes) {
    LongSupplier own = () -> held.getAsLong() * unitBytes;
    count(own);
    return () -> {
      long freeBytes = totalBytes;
      for (LongSupplier use : uses) {
        freeBytes -= use.equals(own) ? 0 : use.getAsLong();
      }
      long max = ownLimit.getAsLong();
      return Math.clamp(freeBytes / 4 * 3 / unitBytes, max / GUARANTEED_DIVISOR, max);
    };
  }
}
