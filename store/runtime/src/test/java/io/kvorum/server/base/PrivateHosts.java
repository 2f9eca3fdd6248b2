package io.kvorum.server.base;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Runs test code with its own host names. A JVM reads the name of its hosts file only once. */
public final class PrivateHosts {
  private PrivateHosts() {}

  /**
   * Runs the main method of a class in a new JVM, in which only these names resolve, to loopback.
   * Its argument is the directory, which has the file "hosts".
   */
  public static void run(Class<?> main, Path directory, String... names) throws Exception {
    Path hosts =
        Files.writeString(
            directory.resolve("hosts"), "127.0.0.1 localhost " + String.join(" ", names) + "\n");
    Path log = directory.resolve("output");
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
        .filter(option -> option.startsWith("--") || option.startsWith("-D"))
        .forEach(command::add);
    command.addAll(
        List.of(
            "-XX:TieredStopAtLevel=1",
            "-Dlogging.initial-configurator.min-level=INFO",
            "-Djdk.net.hosts.file=" + hosts,
            "-cp",
            System.getProperty("java.class.path"),
            main.getName(),
            directory.toString()));
    Process process =
        new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile()).start();
    try {
      boolean ended = process.waitFor(4, TimeUnit.MINUTES);
      assertThat(ended && process.exitValue() == 0).as("%s", Files.readString(log)).isTrue();
    } finally {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly().waitFor();
    }
  }
}
