package io.kvorum.graal;

import com.oracle.svm.core.annotate.Substitute;
import com.oracle.svm.core.annotate.TargetClass;

/**
 * What Chronicle asks of a JVM when its classes are initialized, and an executable does not have.
 */
final class ChronicleSubstitutions {
  private ChronicleSubstitutions() {}

  /** Looks for a Java compiler. The one class that Chronicle would compile is made by the build. */
  @TargetClass(className = "net.openhft.compiler.CompilerUtils")
  static final class NoCompiler {
    @Substitute
    static void reset() {}
  }

  /** Reads a field that only a JVM has; the number goes into analytics, which are off. */
  @TargetClass(className = "net.openhft.chronicle.core.Jvm$MaxMemoryHolder")
  static final class DirectMemory {
    @Substitute
    static long maxDirectMemory0() {
      return Runtime.getRuntime().maxMemory();
    }
  }
}
