package io.kvorum.graal;

import io.kvorum.server.base.ProcessLimits;
import io.kvorum.server.process.Main;
import io.kvorum.server.process.crypto.CorrettoLibrary;
import io.kvorum.server.process.crypto.FastSignatures;
import io.quarkus.runtime.annotations.QuarkusMain;
import java.io.IOException;
import java.nio.file.Path;
import java.security.Security;
import org.graalvm.nativeimage.ProcessProperties;
import org.graalvm.nativeimage.RuntimeOptions;
import org.graalvm.nativeimage.VMRuntime;

/**
 * The entry point of the native executable. It does the setup that the launcher script does for the
 * JVM, and then runs the program.
 */
@QuarkusMain(name = "native")
public final class NativeMain {
  NativeMain() {}

  @SuppressWarnings("SystemOut")
  public static void main(String... args) throws IOException {
    String called = ProcessProperties.getArgumentVectorProgramName();
    String name = called.substring(called.lastIndexOf('/') + 1);
    System.setProperty("kvorum.name", name);
    System.setProperty("chronicle.analytics.disable", "true");
    // If Netty does not find its library there, it unpacks a copy into the temporary directory.
    Path bin = Path.of(ProcessProperties.getExecutableName()).getParent();
    System.setProperty("java.library.path", bin.resolveSibling("lib").toString());
    try {
      Options options = Options.of(args.length > 0 && args[0].equals("agent"), System.getenv());
      options.properties().forEach(System::setProperty);
      options.runtime().forEach(RuntimeOptions::set);
      RuntimeOptions.set(Options.YOUNG, options.youngBytes(ProcessLimits.ofProcess()));
    } catch (IllegalArgumentException refused) {
      System.err.println(name + ": " + refused.getMessage());
      System.exit(1);
    }
    // GraalVM leaves this call to programs that parse the runtime options themselves. Without it, a
    // client that disconnects kills the process with SIGPIPE.
    VMRuntime.initialize();
    Security.insertProviderAt(new FastSignatures(CorrettoLibrary::provider), 1);
    Main.main(args);
  }
}
