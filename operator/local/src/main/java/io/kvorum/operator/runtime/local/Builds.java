package io.kvorum.operator.runtime.local;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The store's builds on this machine, by version: what images are elsewhere.
 *
 * @param launchers program of each version; the first is the one that came with {@code kvorum up}
 */
record Builds(Map<String, Path> launchers) {
  private static final String VERSION_LINE = "Kvorum Version:";

  Builds {
    launchers = Collections.unmodifiableMap(new LinkedHashMap<>(launchers));
  }

  String defaultVersion() {
    return launchers.keySet().iterator().next();
  }

  /** Whether a manifest may ask for this version. */
  boolean offers(String version) {
    return launchers.containsKey(version) && launcher(version).isPresent();
  }

  /** An upgrade replaces the program, so a member whose version is gone starts with the default build. */
  String versionFor(String version) {
    return launchers.containsKey(version) ? version : defaultVersion();
  }

  Optional<Path> launcher(String version) {
    return Optional.of(launchers.get(versionFor(version))).filter(Files::isExecutable);
  }

  /**
   * Asks programs for their versions.
   *
   * @param programs launchers; the first of a version counts
   * @throws IOException when one does not tell
   */
  static Builds of(List<Path> programs) throws IOException, InterruptedException {
    Map<String, Path> launchers = new LinkedHashMap<>();
    for (Path program : programs) {
      Process process = new ProcessBuilder(program.toString(), "--version").redirectError(ProcessBuilder.Redirect.DISCARD).start();
      String text = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      process.waitFor();
      String version =
          text.lines().filter(line -> line.startsWith(VERSION_LINE)).map(line -> line.substring(VERSION_LINE.length()).strip()).findFirst()
              .orElseThrow(() -> new IOException(program + " does not print its version"));
      launchers.putIfAbsent(version, program);
    }
    return new Builds(launchers);
  }
}
