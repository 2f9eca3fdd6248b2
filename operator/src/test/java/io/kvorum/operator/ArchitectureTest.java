package io.kvorum.operator;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Keeps the features apart, so that a reader of one can ignore the others. */
class ArchitectureTest {
  /** The packages that other features may use. Each counts with and without {@code kubernetes}. */
  private static final Map<String, List<String>> EXPORTED =
      Map.of(
          "cluster", List.of("member", "state", "certificates"),
          "backups", List.of("catalog"),
          "users", List.of("identity"),
          "injection", List.of("repair"));

  /** These put the features together or show them, and no feature may use them. */
  private static final List<String> PROGRAMS = List.of("process", "console", "plugin", "runtime");

  private static final Pattern NAME =
      Pattern.compile("io[.]kvorum[.]operator[.]((?:[a-z]+[.])+)[A-Z*]\\w*");

  private record Source(Path file, String inPackage, String text) {
    String tree() {
      return inPackage.split("[.]")[0];
    }
  }

  /** The sources show more than the classes, in which the compiler has copied the constants. */
  private static List<Source> sources() throws IOException {
    List<Source> all = new ArrayList<>();
    try (Stream<Path> files = Files.walk(Path.of("."))) {
      for (Path file :
          files.filter(one -> one.toString().matches(".*/src/main/java/.*[.]java")).toList()) {
        String directory = file.getParent().toString().replaceFirst(".*/io/kvorum/operator/?", "");
        all.add(new Source(file, directory.replace('/', '.'), Files.readString(file)));
      }
    }
    return all;
  }

  private static boolean mayUse(String tree, String used) {
    String[] parts = used.replace(".kubernetes", "").split("[.]", 2);
    if (parts[0].equals(tree) || parts[0].equals("shared") || parts[0].equals("crd")) {
      return true;
    }
    return !tree.equals("shared")
        && EXPORTED.getOrDefault(parts[0], List.of()).contains(parts[1].replaceFirst("[.]$", ""));
  }

  @Test
  void noFeatureUsesTheInternalsOfAnotherAndWhatIsSharedUsesNoFeature() throws IOException {
    List<String> forbidden = new ArrayList<>();
    for (Source source : sources()) {
      if (EXPORTED.containsKey(source.tree()) || source.tree().equals("shared")) {
        NAME.matcher(source.text())
            .results()
            .filter(used -> !mayUse(source.tree(), used.group(1)))
            .forEach(used -> forbidden.add(source.file().getFileName() + " uses " + used.group()));
      }
    }
    assertThat(forbidden).as("docs/internals/operator.md lists the exported packages").isEmpty();
  }

  @Test
  void everyClassBelongsToAFeatureAProgramAModelOrWhatIsShared() throws IOException {
    assertThat(sources().stream().map(Source::tree).distinct())
        .containsExactlyInAnyOrderElementsOf(
            Stream.of(EXPORTED.keySet(), PROGRAMS, List.of("shared", "crd"))
                .flatMap(Collection::stream)
                .toList());
  }

  @Test
  void theMapOfTheFeaturesNamesTheExportedPackages() throws IOException {
    String page = Files.readString(Path.of("../docs/internals/operator.md"));

    EXPORTED.forEach((feature, packages) ->
        assertThat(
                page.lines()
                    .filter(line -> line.startsWith("| `" + feature + "` |"))
                    .findFirst()
                    .orElseThrow())
            .endsWith("| `" + String.join("`, `", packages) + "` |"));
  }

  @Test
  void thePlannerAloneOrdersTheRulesAndHasEachOfThem() throws IOException {
    List<Source> rules =
        sources().stream().filter(one -> one.text().contains(" implements Rung")).toList();
    String planner =
        Files.readString(Path.of("core/src/main/java/io/kvorum/operator/cluster/Planner.java"));

    assertThat(rules).isNotEmpty().allMatch(rule -> rule.inPackage().startsWith("cluster.rule."));
    assertThat(
            rules.stream().map(rule -> rule.file().getFileName().toString().replace(".java", "")))
        .filteredOn(rule -> !planner.contains("new " + rule + "()"))
        .as("rules that LADDER lacks; Healing runs this one")
        .containsExactly("Replacement");
  }
}
