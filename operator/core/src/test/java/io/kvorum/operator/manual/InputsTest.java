package io.kvorum.operator.manual;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * The list of the operator's labels, annotations and statuses is complete, and names real tests.
 */
class InputsTest {
  private static final Path PAGE = Path.of("../../docs/internals/operator-inputs.md");
  private static final Pattern KEY_IN_SOURCE =
      Pattern.compile("(?:GROUP\\s*\\+\\s*\"|\"kvorum\\.io)/([A-Za-z][A-Za-z0-9._-]*)");
  private static final Pattern KEY_ON_PAGE = Pattern.compile("`kvorum\\.io/([A-Za-z0-9._-]+)`");
  private static final Pattern TEST = Pattern.compile("`(\\w+(?:Test|IT))(?:#(\\w+))?`");

  private static List<Path> sources(String kind) throws IOException {
    List<Path> found = new ArrayList<>();
    List<Path> modules;
    try (Stream<Path> children = Files.list(Path.of(".."))) {
      modules = Stream.concat(Stream.of(Path.of("..")), children).toList();
    }
    for (Path module : modules) {
      Path root = module.resolve("src").resolve(kind).resolve("java");
      if (Files.isDirectory(root)) {
        try (Stream<Path> files = Files.walk(root)) {
          files.filter(file -> file.toString().endsWith(".java")).forEach(found::add);
        }
      }
    }
    return found;
  }

  /** Returns the rows of all tables, without their headers. */
  private static List<String> rows() throws IOException {
    return Files.readString(PAGE)
        .lines()
        .filter(line -> line.startsWith("| ") && !line.endsWith("| Test |"))
        .toList();
  }

  @Test
  void everyKeyInTheSourcesHasARowAndNoOtherKeyHas() throws IOException {
    Set<String> used = new TreeSet<>();
    for (Path file : sources("main")) {
      KEY_IN_SOURCE
          .matcher(Files.readString(file))
          .results()
          .forEach(key -> used.add(key.group(1)));
    }
    Set<String> listed = new TreeSet<>();
    for (String row : rows()) {
      String firstCell = row.substring(0, row.indexOf('|', 1));
      KEY_ON_PAGE.matcher(firstCell).results().forEach(key -> listed.add(key.group(1)));
    }
    assertThat(used).contains("stored-status", "no-copy");
    assertThat(used.stream().filter(key -> !listed.contains(key)))
        .as("keys that need a row in %s, which says why they are safe and names a test", PAGE)
        .isEmpty();
    assertThat(listed.stream().filter(key -> !used.contains(key))).as("unused keys").isEmpty();
  }

  @Test
  void everyRowNamesATestThatExists() throws IOException {
    List<Path> tests = sources("test");
    for (String row : rows()) {
      Matcher named = TEST.matcher(row);
      assertThat(named.find()).as("a test in %s", row).isTrue();
      do {
        String file = named.group(1) + ".java";
        List<Path> found = tests.stream().filter(test -> test.endsWith(file)).toList();
        assertThat(found).as(file).isNotEmpty();
        if (named.group(2) != null) {
          assertThat(Files.readString(found.getFirst()).contains(" " + named.group(2) + "("))
              .as(named.group())
              .isTrue();
        }
      } while (named.find());
    }
  }

  @Test
  void everyStatusIsASubresourceThatNoRoleForPeopleMayWrite() throws IOException {
    try (Stream<Path> files = Files.list(Path.of("../../crds"))) {
      for (Path file : files.toList()) {
        for (var version : Manual.object(Files.readString(file)).at("/spec/versions")) {
          assertThat(version.path("subresources").has("status")).as("%s", file).isTrue();
        }
      }
    }
    for (String roles : List.of("aggregated-roles.yaml", "console.yaml")) {
      assertThat(Files.readString(Path.of("../../charts/kvorum/templates", roles)))
          .doesNotContain("/status", "*");
    }
  }
}
