package io.kvorum.graal;

import com.oracle.svm.core.annotate.Substitute;
import com.oracle.svm.core.annotate.TargetClass;

/**
 * Replaces JVM features that Chronicle uses in its class initializers and that a native executable
 * lacks.
 */
final class ChronicleSubstitutions {
  private ChronicleSubstitutions() {}

  /**
   * The original looks for a Java compiler. The build generates the one class that Chronicle would
   * compile.
   */
  @TargetClass(className = "net.openhft.compiler.CompilerUtils")
  static final class NoCompiler {
    @Substitute
    static void reset() {}
  }

  /**
   * The original reads a field that only a JVM has. The value is used only for analytics, which are
   * off.
   */
  @TargetClass(className = "net.openhft.chronicle.core.Jvm$MaxMemoryHolder")
  static final class DirectMemory {
    @Substitute
    static long maxDirectMemory0() {
      return Runtime.getRuntime().maxMemory();
    }
  }
}
