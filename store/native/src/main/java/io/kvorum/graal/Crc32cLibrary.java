package io.kvorum.graal;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.graalvm.nativeimage.c.CContext;

/**
 * Compiles {@code crc32c.c} into a static library while native-image runs. It uses the C compiler
 * that native-image needs anyway, so it also works in the container build.
 */
final class Crc32cLibrary implements CContext.Directives, BooleanSupplier {
  static final String NAME = "kvorum_crc32c";
  private static final String SOURCE = "crc32c.c";
  private static final long COMMAND_MINUTES_MAX = 5;

  /** Whether the build may use the instruction. The portable build does not set the property. */
  @Override
  public boolean getAsBoolean() {
    return Boolean.getBoolean("kvorum.native.crc32c");
  }

  @Override
  public boolean isInConfiguration() {
    return getAsBoolean();
  }

  @Override
  public List<String> getLibraryPaths() {
    try {
      Path directory = Files.createTempDirectory(NAME);
      directory.toFile().deleteOnExit();
      compile(directory);
      try (var files = Files.list(directory)) {
        files.forEach(file -> file.toFile().deleteOnExit());
      }
      return List.of(directory.toString());
    } catch (IOException e) {
      throw new UncheckedIOException("cannot compile " + SOURCE + " with gcc and ar", e);
    }
  }

  /** Leaves the library, and its one object file {@code crc32c.o}, in the directory. */
  static void compile(Path directory) throws IOException {
    try (InputStream source = Crc32cLibrary.class.getResourceAsStream(SOURCE)) {
      Files.copy(source, directory.resolve(SOURCE));
    }
    boolean arm = System.getProperty("os.arch").equals("aarch64");
    run(directory, "gcc", "-c", "-O2", "-fPIC", arm ? "-march=armv8-a+crc" : "-msse4.2", SOURCE);
    run(directory, "ar", "rcs", "lib" + NAME + ".a", "crc32c.o");
  }

  static void run(Path directory, String... command) throws IOException {
    Path log = directory.resolve("output");
    Process process =
        new ProcessBuilder(command)
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    process.onExit().completeOnTimeout(process, COMMAND_MINUTES_MAX, TimeUnit.MINUTES).join();
    if (process.isAlive() || process.exitValue() != 0) {
      process.destroyForcibly();
      throw new IOException(String.join(" ", command) + " failed: " + Files.readString(log));
    }
  }
}
