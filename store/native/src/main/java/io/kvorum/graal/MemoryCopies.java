package io.kvorum.graal;

import static org.graalvm.nativeimage.c.function.CFunction.Transition.NO_TRANSITION;

import com.oracle.svm.core.annotate.Substitute;
import com.oracle.svm.core.annotate.TargetClass;
import org.graalvm.nativeimage.c.function.CFunction;
import org.graalvm.word.Pointer;
import org.graalvm.word.UnsignedWord;

/**
 * Lets the C library copy arrays and buffers, with the vector instructions that it finds at run
 * time. GraalVM uses loops over words. {@code bcopy} is {@code memmove} with the arguments in this
 * order. Without a transition, no garbage collection can move the objects during the call.
 */
@TargetClass(className = "com.oracle.svm.core.UnmanagedMemoryUtil")
final class MemoryCopies {
  private MemoryCopies() {}

  @Substitute
  @CFunction(value = "bcopy", transition = NO_TRANSITION)
  static native void copyLongsForward(Pointer from, Pointer to, UnsignedWord size);

  @Substitute
  @CFunction(value = "bcopy", transition = NO_TRANSITION)
  static native void copyLongsBackward(Pointer from, Pointer to, UnsignedWord size);
}
