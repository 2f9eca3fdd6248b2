package io.kvorum.server.base;

import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Keeps the heap near what is in use. The serial collector lets the old generation grow up to the
 * heap's limit before it looks for garbage there, so that a busy member would take half of the
 * machine for data of some megabytes.
 *
 * <ol>
 *   <li>Once a second the size of the heap is compared with the one after the last collection.
 *   <li>When it has doubled, and by {@code leastBytes} at least, a collection is due. If the last
 *       one took longer than {@value #PAUSE_MILLIS} ms, the heap may grow by as many times more:
 *       large data is collected seldom rather than stopped for often.
 *   <li>When it has grown at all and then not for {@value #IDLE_CHECKS} looks, the load is over,
 *       and a last collection gives the memory back.
 *   <li>A collection stops every thread. One that is due is left out while it could take longer
 *       than the {@link PauseLimit}. The estimate scales the last pause by the heap's growth, as if
 *       all of that were in use.
 * </ol>
 *
 * <p>Other collectors do this by themselves and are left alone. Not thread-safe.
 */
public final class HeapTrimmer {
  static final int IDLE_CHECKS = 60;
  static final long PAUSE_MILLIS = 100;
  private static final long LOOK_MILLIS = 1_000;
  private static final String SERIAL = "MarkSweepCompact";

  /** Assumed until a pause has been measured. */
  private static final double FIRST_MILLIS_PER_BYTE = 1.0 / (1 << 20);

  /** The longest pause that the process can afford at present. */
  @FunctionalInterface
  public interface PauseLimit {
    /** For a process that nobody waits for. */
    PauseLimit NONE = _ -> Long.MAX_VALUE;

    /**
     * @param idle whether the load is over
     */
    long millis(boolean idle);
  }

  private final long leastBytes;
  private final PauseLimit pauseLimit;
  private double millisPerByte = FIRST_MILLIS_PER_BYTE;
  private final LongSupplier heapBytes;
  private final LongSupplier nanoTime;
  private final Runnable collection;
  private long collectedBytes;
  private long knownBytes;
  private long growthAllowed = 1;
  private int quietLooks;

  /**
   * @param leastBytes growth that is never worth a collection under load; a quarter of it is when
   *     the load is over
   * @param heapBytes what the heap takes of the system's memory
   * @param collection collects all of it before it returns
   */
  HeapTrimmer(
      long leastBytes,
      LongSupplier heapBytes,
      LongSupplier nanoTime,
      Runnable collection,
      PauseLimit pauseLimit) {
    this.pauseLimit = pauseLimit;
    this.leastBytes = leastBytes;
    this.heapBytes = heapBytes;
    this.nanoTime = nanoTime;
    this.collection = collection;
    this.collectedBytes = heapBytes.getAsLong();
    this.knownBytes = collectedBytes;
  }

  /**
   * Begins to look after this process's heap, on a thread of its own; what it holds by then counts
   * as in use.
   */
  public static void start(long leastBytes) {
    start(leastBytes, PauseLimit.NONE);
  }

  /** As {@link #start(long)}, for a process that must not pause for long. */
  public static void start(long leastBytes, PauseLimit pauseLimit) {
    HeapTrimmer keeper =
        new HeapTrimmer(
            leastBytes,
            Runtime.getRuntime()::totalMemory,
            System::nanoTime,
            HeapTrimmer::collectIfSerial,
            pauseLimit);
    Thread.ofPlatform().daemon().name("heap").start(() -> run(keeper));
  }

  private static void run(HeapTrimmer keeper) {
    try {
      while (true) {
        Thread.sleep(LOOK_MILLIS);
        keeper.check();
      }
    } catch (InterruptedException ended) {
      Thread.currentThread().interrupt();
    }
  }

  private static void collectIfSerial() {
    if (ManagementFactory.getGarbageCollectorMXBeans().stream()
        .map(GarbageCollectorMXBean::getName)
        .anyMatch(SERIAL::equals)) {
      System.gc();
    }
  }

  void check() {
    long now = heapBytes.getAsLong();
    quietLooks = now == knownBytes ? quietLooks + 1 : 0;
    knownBytes = now;
    long grown = now - collectedBytes;
    boolean full = grown >= Math.max(leastBytes, collectedBytes * growthAllowed);
    boolean over = quietLooks >= IDLE_CHECKS && grown >= leastBytes / 4;
    if ((full || over) && now * millisPerByte <= (double) pauseLimit.millis(over)) {
      collect();
    }
  }

  private void collect() {
    long began = nanoTime.getAsLong();
    collection.run();
    long millis = TimeUnit.NANOSECONDS.toMillis(nanoTime.getAsLong() - began);
    growthAllowed = Math.max(1, millis / PAUSE_MILLIS);
    collectedBytes = heapBytes.getAsLong();
    millisPerByte = (double) millis / collectedBytes;
    knownBytes = collectedBytes;
    quietLooks = 0;
  }
}
