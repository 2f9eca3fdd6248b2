package io.kvorum.server.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Reads the source tree, because no class path has all modules. */
final class PackagesTest {
  private static final Path ROOT = Path.of("../..");
  private static final Pattern MODULE = Pattern.compile("<module>(.+?)</module>");

  @Test
  void noPackageSpansTwoModules() throws IOException {
    Map<String, Set<String>> owners = new TreeMap<>();
    for (String module : modules()) {
      for (String name : packages(ROOT.resolve(module).resolve("src/main/java"))) {
        owners.computeIfAbsent(name, _ -> new TreeSet<>()).add(module);
      }
    }
    assertThat(owners)
        .containsKeys("io/kvorum/raft", "io/kvorum/operator/cluster", "io/kvorum/spring");
    assertThat(owners.entrySet().stream().filter(entry -> entry.getValue().size() > 1))
        .as("packages in several modules; move the new classes to a package of their own module")
        .isEmpty();
  }

  private static List<String> modules() throws IOException {
    String pom = Files.readString(ROOT.resolve("pom.xml"));
    return MODULE.matcher(pom).results().map(match -> match.group(1)).toList();
  }

  private static List<String> packages(Path sources) throws IOException {
    if (Files.notExists(sources)) {
      return List.of();
    }
    try (Stream<Path> files = Files.walk(sources)) {
      return files
          .filter(file -> file.toString().endsWith(".java"))
          .map(file -> sources.relativize(file.getParent()).toString())
          .toList();
    }
  }
}
