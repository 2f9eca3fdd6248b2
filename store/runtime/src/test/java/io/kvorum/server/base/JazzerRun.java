package io.kvorum.server.base;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

/**
 * Lets Jazzer choose the inputs of {@link Fuzz}, guided by coverage. It is called by reflection,
 * because only a build with {@code -Dkvorum.jazzer=SECONDS} has it on the class path.
 */
public final class JazzerRun {
  private static final String PROPERTY = "kvorum.jazzer";
  private static final String PACKAGE = "com.code_intelligence.jazzer.";

  /** Leaves room for nesting that is deep enough to overflow a stack. */
  private static final int INPUT_BYTES_MAX = 64 << 10;

  /** Jazzer calls a static method, and its engine can start only once in a process. */
  private static final AtomicReference<JazzerRun> ONLY = new AtomicReference<>();

  private final Consumer<byte[]> check;
  private final Path directory;
  private final Map<String, AssertionError> findings = new LinkedHashMap<>();

  private JazzerRun(Consumer<byte[]> check, Path directory) {
    this.check = check;
    this.directory = directory;
  }

  static boolean isRequested() {
    return System.getProperty(PROPERTY) != null;
  }

  /**
   * Runs for the whole time, also after a finding, and then fails with all findings.
   *
   * @param check throws an {@link AssertionError} for a finding
   */
  static void run(List<byte[]> samples, Consumer<byte[]> check)
      throws IOException, ReflectiveOperationException {
    Path parent = Files.createDirectories(Path.of("target", "jazzer").toAbsolutePath());
    JazzerRun run = new JazzerRun(check, Files.createTempDirectory(parent, "run-"));
    assertThat(ONLY.compareAndSet(null, run))
        .as("Jazzer runs once in a JVM, so name one test method that calls Fuzz.run once")
        .isTrue();
    Path corpus = Files.createDirectory(run.directory.resolve("corpus"));
    for (int i = 0; i < samples.size(); i++) {
      Files.write(corpus.resolve("sample-" + i), samples.get(i));
    }
    run.configure();
    assertThat(run.start(corpus)).as("the exit code of Jazzer").isEqualTo(0);
    if (!run.findings.isEmpty()) {
      AssertionError all =
          new AssertionError(run.findings.size() + " findings have inputs in " + run.directory);
      run.findings.values().forEach(all::addSuppressed);
      throw all;
    }
  }

  private void configure() throws ReflectiveOperationException {
    // Some sanitizers steer the input towards connections and commands, so all of them are off.
    List<?> sanitizers =
        (List<?>)
            Class.forName(PACKAGE + "sanitizers.Constants")
                .getField("SANITIZER_HOOK_NAMES")
                .get(null);
    List<String> names = sanitizers.stream().map(String::valueOf).toList();
    System.setProperty("jazzer.disabled_hooks", String.join(":", names));
    System.setProperty("jazzer.target_class", JazzerRun.class.getName());
    System.setProperty("jazzer.mutator_framework", "false");
    System.setProperty("jazzer.instrumentation_includes", "io.kvorum.**");
    System.setProperty("jazzer.custom_hook_includes", "io.kvorum.**");
    System.setProperty("jazzer.instrumentation_excludes", Fuzz.class.getName() + "**");
    System.setProperty("jazzer.reproducer_path", directory.toString());
  }

  private Object start(Path corpus) throws ReflectiveOperationException {
    List<String> arguments =
        new ArrayList<>(
            List.of(
                "jazzer", // The name of the program.
                "-max_total_time=" + Integer.parseInt(System.getProperty(PROPERTY)),
                "-timeout=" + Fuzz.END_MAX.toSeconds(),
                "-max_len=" + INPUT_BYTES_MAX,
                "-use_value_profile=1",
                "-print_final_stats=1",
                "-artifact_prefix=" + directory + "/",
                corpus.toString()));
    return Class.forName(PACKAGE + "driver.Driver")
        .getMethod("start", List.class, boolean.class)
        .invoke(null, arguments, false);
  }

  /** Jazzer finds this method by its name. */
  public static void fuzzerTestOneInput(byte[] input) throws IOException {
    ONLY.get().test(input);
  }

  private void test(byte[] input) throws IOException {
    try {
      check.accept(input.clone());
    } catch (AssertionError finding) {
      if (findings.putIfAbsent(origin(finding), finding) == null) {
        Path file = Files.write(directory.resolve("finding-" + findings.size()), input);
        System.err.println("Finding in " + file + ": " + origin(finding));
      }
    }
  }

  /** Findings are the same if the same line of Kvorum causes the same type of exception. */
  private static String origin(AssertionError finding) {
    Throwable cause = finding.getCause() == null ? finding : finding.getCause();
    for (StackTraceElement frame : cause.getStackTrace()) {
      if (frame.getClassName().startsWith("io.kvorum.")) {
        return cause.getClass().getName() + " at " + frame;
      }
    }
    return cause.getClass().getName();
  }
}
