package io.kvorum.server.base;

import com.sun.management.OperatingSystemMXBean;
import java.lang.management.ManagementFactory;

/** Divides the memory that the heap leaves among the runtime, threads and network buffers. */
public record ProcessLimits(long memoryBytes, long heapBytes, int processors) {
  /** Classes, compiled code, the compilers, and the threads that every process has. */
  static final long RUNTIME_BYTES = 96L << 20;

  /** The stacks of one core's threads, and the free space in their Netty and malloc arenas. */
  static final long CORE_BYTES = 8L << 20;

  /** Reads the limits of this process's container, or else those of the machine. */
  public static ProcessLimits ofProcess() {
    var os = (OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
    Runtime jvm = Runtime.getRuntime();
    return new ProcessLimits(os.getTotalMemorySize(), jvm.maxMemory(), jvm.availableProcessors());
  }

  /** The cores to size pools for. Above two, they take at most a third of the spare memory. */
  public int cores() {
    return (int) Math.min(processors, Math.max(2, spareBytes() / 3 / CORE_BYTES));
  }

  /**
   * Direct memory for unread responses, above which large ones wait. It is at least 16 MiB. As much
   * again is left for incoming requests and the page cache.
   */
  public long bufferBytes() {
    return Math.max(16L << 20, (spareBytes() - cores() * CORE_BYTES) / 2);
  }

  private long spareBytes() {
    return memoryBytes - heapBytes - RUNTIME_BYTES;
  }
}
