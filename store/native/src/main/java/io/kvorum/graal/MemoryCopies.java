package io.kvorum.graal;

import static org.graalvm.nativeimage.c.function.CFunction.Transition.NO_TRANSITION;

import com.oracle.svm.core.annotate.Substitute;
import com.oracle.svm.core.annotate.TargetClass;
import java.util.function.BooleanSupplier;
import org.graalvm.nativeimage.c.function.CFunction;
import org.graalvm.word.Pointer;
import org.graalvm.word.UnsignedWord;

/**
 * Lets the C library copy arrays and buffers, with the vector instructions that it finds at run
 * time. GraalVM uses loops over words. {@code bcopy} is {@code memmove} with the arguments in this
 * order. Without a transition, no garbage collection can move the objects during the call.
 */
final class MemoryCopies {
  private MemoryCopies() {}

  static final class Fits implements BooleanSupplier {
    @Override
    public boolean getAsBoolean() {
      return TargetFit.check(Loops.class);
    }
  }

  @TargetClass(className = "com.oracle.svm.core.UnmanagedMemoryUtil", onlyWith = Fits.class)
  static final class Loops {
    private Loops() {}

    @Substitute
    @CFunction(value = "bcopy", transition = NO_TRANSITION)
    static native void copyLongsForward(Pointer from, Pointer to, UnsignedWord size);

    @Substitute
    @CFunction(value = "bcopy", transition = NO_TRANSITION)
    static native void copyLongsBackward(Pointer from, Pointer to, UnsignedWord size);
  }
}
