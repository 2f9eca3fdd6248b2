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
  private final List<LongSupplier> data = new CopyOnWriteArrayList<>();
  private final List<LongSupplier> uses = new CopyOnWriteArrayList<>();

  public HeapBudget(long totalBytes) {
    this.totalBytes = totalBytes;
  }

  /** Whether the uses are bounded at all. An agent has no such bound. */
  public boolean isLimited() {
    return totalBytes < Long.MAX_VALUE;
  }

  /** Adds data, which has a limit elsewhere and stays when the load ends. */
  public void count(LongSupplier usedBytes) {
    data.add(usedBytes);
    uses.add(usedBytes);
  }

  /** Adds load that has a limit elsewhere. */
  public void countLoad(LongSupplier usedBytes) {
    uses.add(usedBytes);
  }

  /**
   * Returns what responses to writes may take. They cannot wait until other load ends, so they get
   * less than reads, from the heap that this budget leaves.
   */
  public long writeBytesMax() {
    return besideDataBytes() / 2;
  }

  /** Returns what the data leaves for all load together. */
  public long besideDataBytes() {
    long freeBytes = totalBytes;
    for (LongSupplier use : data) {
      freeBytes -= use.getAsLong();
    }
    return Math.max(0, freeBytes);
  }

  /** Adds a kind of load, and returns how many units it may hold at each moment. */
  public LongSupplier limit(LongSupplier ownLimit, LongSupplier held, int unitBytes) {
    LongSupplier own = () -> held.getAsLong() * unitBytes;
    countLoad(own);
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
