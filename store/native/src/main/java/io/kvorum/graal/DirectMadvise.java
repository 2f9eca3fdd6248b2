package io.kvorum.graal;

import com.oracle.svm.core.annotate.Substitute;
import com.oracle.svm.core.annotate.TargetClass;
import org.graalvm.nativeimage.c.function.CFunction;

/**
 * Calls {@code madvise} without a method handle. GraalVM interprets the handle of a downcall, and
 * every read that misses the page cache makes two calls.
 */
final class DirectMadvise {
  private DirectMadvise() {}

  /** The call can wait for the disk. This transition lets garbage collections run meanwhile. */
  @CFunction(value = "madvise", transition = CFunction.Transition.TO_NATIVE)
  static native int call(long address, long length, int advice);

  @TargetClass(className = "io.kvorum.mvcc.segment.disk.MemoryAdvice")
  static final class Advice {
    private Advice() {}

    @Substitute
    static int madvise(long address, long length, int advice) {
      return call(address, length, advice);
    }
  }
}
