package io.kvorum.server.base;

import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Keeps the heap size close to the live data. The serial collector lets the old generation grow to
 * the maximum heap size before it collects it, so a busy member would use half of the machine's
 * memory for a few megabytes of data.
 *
 * <ol>
 *   <li>Once a second, the heap size is compared with the size after the last collection.
 *   <li>A collection is due when the heap has doubled and has grown by at least {@code
 *       minGrowthBytes}. If the last pause was n times {@value #PAUSE_MILLIS} ms, the allowed
 *       growth is n times as large, so a large heap is collected less often.
 *   <li>When the heap has grown and then stays unchanged for {@value #IDLE_CHECKS} checks, the
 *       process counts as idle, and one more collection returns the memory.
 *   <li>A collection stops every thread, so it is skipped while it could exceed the {@link
 *       PauseLimit}. The estimate scales the last pause by the heap's growth, as if all of it were
 *       live.
 * </ol>
 *
 * <p>The committed size of the native executable's heap changes with its young generation, even in
 * an idle process, so there the old generation's size counts instead.
 *
 * <p>Other collectors shrink the heap by themselves, so this class does nothing for them. Not
 * thread-safe.
 */
public final class HeapTrimmer {
  static final int IDLE_CHECKS = 60;
  static final long PAUSE_MILLIS = 100;
  public static final long CHECK_MILLIS = 1_000;
  private static final String NATIVE_OLD_GENERATION = "old generation space";

  /** The names of the serial collector in the JVM and in the native executable. */
  private static final Set<String> SERIAL = Set.of("MarkSweepCompact", "complete scavenger");

  /** Assumed until a pause has been measured. */
  private static final double FIRST_MILLIS_PER_BYTE = 1.0 / (1 << 20);

  /** The longest pause that the process can afford at present. */
  @FunctionalInterface
  public interface PauseLimit {
    /** No limit, for a process that no other process waits for. */
    PauseLimit NONE = _ -> Long.MAX_VALUE;

    /**
     * @param idle whether the process is idle
     */
    long millis(boolean idle);
  }

  private final long minGrowthBytes;
  private final PauseLimit pauseLimit;
  private double millisPerByte = FIRST_MILLIS_PER_BYTE;
  private final LongSupplier heapBytes;
  private final LongSupplier nanoTime;
  private final Runnable collection;
  private long collectedBytes;
  private long knownBytes;

  /** Collections under load do not reset it, because what they keep can be garbage later. */
  private long grownSinceIdleBytes;

  private long growthAllowed = 1;
  private int idleChecks;

  /**
   * @param minGrowthBytes the minimum growth for a collection under load; a quarter of it is enough
   *     when idle
   * @param heapBytes supplies the heap size
   * @param collection runs a full collection and waits for it
   */
  HeapTrimmer(
      long minGrowthBytes,
      LongSupplier heapBytes,
      LongSupplier nanoTime,
      Runnable collection,
      PauseLimit pauseLimit) {
    this.pauseLimit = pauseLimit;
    this.minGrowthBytes = minGrowthBytes;
    this.heapBytes = heapBytes;
    this.nanoTime = nanoTime;
    this.collection = collection;
    this.collectedBytes = heapBytes.getAsLong();
    this.knownBytes = collectedBytes;
  }

  /** Returns a trimmer for this process. Call {@link #check} every {@link #CHECK_MILLIS}. */
  public static HeapTrimmer ofProcess(long minGrowthBytes, PauseLimit pauseLimit) {
    return new HeapTrimmer(
        minGrowthBytes, heapSize(), System::nanoTime, HeapTrimmer::collectIfSerial, pauseLimit);
  }

  private static LongSupplier heapSize() {
    if (System.getProperty("org.graalvm.nativeimage.imagecode") != null) {
      for (MemoryPoolMXBean pool : ManagementFactory.getMemoryPoolMXBeans()) {
        if (pool.getName().equals(NATIVE_OLD_GENERATION)) {
          return () -> pool.getUsage().getUsed();
        }
      }
    }
    return Runtime.getRuntime()::totalMemory;
  }

  private static void collectIfSerial() {
    if (ManagementFactory.getGarbageCollectorMXBeans().stream()
        .map(GarbageCollectorMXBean::getName)
        .anyMatch(SERIAL::contains)) {
      System.gc();
    }
  }

  public void check() {
    long now = heapBytes.getAsLong();
    idleChecks = now == knownBytes ? idleChecks + 1 : 0;
    grownSinceIdleBytes += Math.max(0, now - knownBytes);
    knownBytes = now;
    long grown = now - collectedBytes;
    boolean full = grown >= Math.max(minGrowthBytes, collectedBytes * growthAllowed);
    boolean idle = idleChecks >= IDLE_CHECKS && grownSinceIdleBytes >= minGrowthBytes / 4;
    if ((full || idle) && now * millisPerByte <= (double) pauseLimit.millis(idle)) {
      collect();
      if (idle) {
        grownSinceIdleBytes = 0;
      }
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
    idleChecks = 0;
  }
}
