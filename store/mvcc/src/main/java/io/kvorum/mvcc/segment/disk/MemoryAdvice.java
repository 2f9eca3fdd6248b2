package io.kvorum.mvcc.segment.disk;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;

/**
 * Calls {@code madvise} for a part of a mapped file. Where the system lacks an advice, the next
 * access reads the pages with a page fault. The class is linked at its first use.
 */
public final class MemoryAdvice {
  private static final int WILL_NEED = 3;

  /** Linux cuts a request to the device's readahead size, and this is its default. */
  private static final int REQUEST_BYTES_MAX = 128 << 10;

  /** Linux has it since 5.14. */
  private static final int POPULATE_READ = 22;

  private static final MethodHandle MADVISE =
      link("madvise", FunctionDescriptor.of(JAVA_INT, JAVA_LONG, JAVA_LONG, JAVA_INT));
  public static final int PAGE_BYTES = pageBytes();

  private MemoryAdvice() {}

  /** Starts to read exactly these pages, and does not wait. */
  public static void willNeed(MemorySegment file, long offset, long length) {
    for (long done = 0; done < length; done += REQUEST_BYTES_MAX) {
      advise(file, offset + done, Math.min(REQUEST_BYTES_MAX, length - done), WILL_NEED);
    }
  }

  /**
   * Waits for these pages. A thread that waits in a page fault delays the next garbage collection,
   * and with it all other threads. One that waits in this call does not.
   *
   * @return false if a page cannot be read, so that an access would raise SIGBUS
   */
  public static boolean populate(MemorySegment file, long offset, long length) {
    // A call without pages fails only if the kernel does not know the advice.
    return advise(file, offset, length, POPULATE_READ) == 0
        || advise(file, 0, 0, POPULATE_READ) != 0;
  }

  private static int advise(MemorySegment file, long offset, long length, int advice) {
    long start = offset & -PAGE_BYTES;
    return madvise(file.address() + start, offset + length - start, advice);
  }

  /** The native executable replaces this method with {@code DirectMadvise}. */
  private static int madvise(long address, long length, int advice) {
    if (MADVISE == null) {
      return 0;
    }
    try {
      return (int) MADVISE.invokeExact(address, length, advice);
    } catch (Throwable e) {
      throw new IllegalStateException("cannot call madvise", e);
    }
  }

  private static int pageBytes() {
    MethodHandle call = link("getpagesize", FunctionDescriptor.of(JAVA_INT));
    try {
      return call == null ? 4096 : (int) call.invokeExact();
    } catch (Throwable e) {
      throw new IllegalStateException("cannot call getpagesize", e);
    }
  }

  /** Returns null if the C library lacks the function. */
  @SuppressWarnings("restricted")
  private static MethodHandle link(String name, FunctionDescriptor type) {
    Linker linker = Linker.nativeLinker();
    return linker
        .defaultLookup()
        .find(name)
        .map(at -> linker.downcallHandle(at, type))
        .orElse(null);
  }
}
