package io.kvorum.server.process;

import static java.lang.foreign.ValueLayout.JAVA_INT;

import io.kvorum.server.base.ProcessLimits;
import io.kvorum.server.logging.Log;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.util.Optional;

/** Keeps the allocators from holding free memory, which a small container cannot spare. */
final class SmallContainer {
  private static final Log LOG = Log.of(SmallContainer.class);
  private static final long BUFFER_BYTES_MAX = 32L << 20;
  private static final int M_MMAP_THRESHOLD = -3;
  private static final int MMAP_THRESHOLD_BYTES = 128 << 10;

  private SmallContainer() {}

  /** Call it before Netty allocates a buffer. */
  @SuppressWarnings("restricted") // The launcher enables native access.
  static void limitAllocators(ProcessLimits limits) {
    if (limits.bufferBytes() > BUFFER_BYTES_MAX
        || System.getProperty("org.graalvm.nativeimage.imagecode") != null) {
      return;
    }
    // Each arena keeps partly used chunks of its own.
    System.getProperties().putIfAbsent("io.netty.allocator.numDirectArenas", "1");
    // glibc raises this threshold by itself, and then keeps freed chunks in each thread's arena.
    Linker linker = Linker.nativeLinker();
    Optional<MemorySegment> mallopt = linker.defaultLookup().find("mallopt");
    try {
      if (mallopt.isPresent()) {
        var type = FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_INT);
        var _ =
            (int)
                linker
                    .downcallHandle(mallopt.get(), type)
                    .invokeExact(M_MMAP_THRESHOLD, MMAP_THRESHOLD_BYTES);
      }
    } catch (Throwable failure) {
      LOG.warn(
          "cannot make malloc return freed buffers at once; allow about 32 MiB more memory",
          "error",
          failure.toString());
    }
  }
}
