package io.kvorum.operator.runtime.local;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.operator.crd.KvorumCluster;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

class ClusterYamlTest {
  private static final String GOOD =
      """
      kind: KvorumCluster
      metadata:
        name: demo
      spec:
        version: 1.0.0
        storage:
          size: 1Gi
      """;

  @TempDir Path folder;

  private KvorumCluster read(String text) throws Exception {
    Path launcher = Files.writeString(folder.resolve("launcher"), "");
    assertThat(launcher.toFile().setExecutable(true)).isTrue();
    Path file = Files.writeString(folder.resolve("c.yaml"), text);
    return ClusterFile.read(file, null, new Builds(Map.of("1.0.0", launcher)), true);
  }

  private static String doublingAliases() {
    StringBuilder text = new StringBuilder("a0: &a0 {x: 1}\n");
    for (int i = 1; i < 25; i++) {
      text.append("a%1$d: &a%1$d {x: *a%2$d, y: *a%2$d}\n".formatted(i, i - 1));
    }
    return text.toString();
  }

  @Test
  void anyFileIsReadOrRefused() {
    List<String> pieces =
        List.of(
            "\n",
            "  ",
            ": ",
            "- ",
            "[",
            "]",
            "{",
            "}",
            "&a ",
            "*a",
            "!!int ",
            "!!binary ",
            "!x ",
            "? ",
            "<<: ",
            "|",
            "\"",
            "~",
            "---\n",
            "%",
            "\\",
            "\r",
            "\u2028",
            "\ud83d\ude00",
            "99999999999",
            "\n  tls: ",
            "\n  config: ",
            "\n  replicas: ");
    long first = Long.getLong("kvorum.seed", 1);
    for (long seed = first; seed < first + Integer.getInteger("kvorum.tries", 300); seed++) {
      Random random = new Random(seed);
      StringBuilder text = new StringBuilder(GOOD);
      for (int edits = 1 + random.nextInt(4); edits > 0; edits--) {
        int at =
            text.offsetByCodePoints(0, random.nextInt(text.codePointCount(0, text.length()) + 1));
        text.insert(at, pieces.get(random.nextInt(pieces.size())));
      }
      try {
        read(text.toString());
      } catch (ClusterFile.RefusedException refused) {
        assertThat(refused).as("seed %d", seed).hasMessageStartingWith("c.yaml:");
      } catch (Exception unexpected) {
        throw new AssertionError("seed " + seed + ": " + text, unexpected);
      }
    }
  }

  static Stream<Arguments> mistakes() {
    return Stream.of(
        Arguments.of("", "1: the file is empty"),
        Arguments.of(GOOD + "#".repeat(1 << 20), " larger than the limit of 1 MiB"),
        Arguments.of("a: [" + "0,".repeat(400_000) + "]", "1: the file has more than the limit"),
        // The list itself is one value, so the first two files are within the limit.
        Arguments.of("[" + "0,".repeat(19_998) + "]", "1: expected the fields of a KvorumCluster"),
        Arguments.of("[" + "0,".repeat(19_999) + "]", "1: expected the fields of a KvorumCluster"),
        Arguments.of("[" + "0,".repeat(20_000) + "]", "1: the file has more than the limit"),
        Arguments.of(doublingAliases(), "1: the file has more than the limit of 20000"),
        Arguments.of("# nothing\n", "1: the file is empty"),
        Arguments.of("- a\n", "1: expected the fields of a KvorumCluster"),
        Arguments.of("```yaml\n" + GOOD + "```\n", "1: invalid YAML"),
        Arguments.of(GOOD + "\treplicas: 3\n", "8: invalid YAML: indent with spaces, not tabs"),
        Arguments.of(GOOD + "  replicas: \1\n", "8: invalid YAML: the character U+0001"),
        Arguments.of(GOOD + "  \u00a0replicas: 3\n", "8: spec.<no-break space>replicas is not"),
        Arguments.of(GOOD + "  replicas: *three\n", "8: invalid YAML: found undefined alias"),
        Arguments.of(GOOD + "---\n" + GOOD, "9: a second document begins"),
        Arguments.of(GOOD.replace("KvorumCluster", "ConfigMap"), "1: kind must be KvorumCluster"),
        Arguments.of(GOOD + "  replica: 3\n", "8: spec.replica is not a known field; known here: "),
        Arguments.of(GOOD + "    class: x\n", "8: spec.storage.class is not a known field"),
        Arguments.of(GOOD + "  version: 1.0.0\n", "8: spec.version is given twice"),
        Arguments.of(GOOD + "  replicas: three\n", "8: spec.replicas must be a number"),
        Arguments.of(GOOD + "  replicas: 2\n", "8: spec.replicas must be 1, 3, 5 or 7"),
        Arguments.of(GOOD + "  hibernated: maybe\n", "8: spec.hibernated must be true or false"),
        Arguments.of(GOOD + "  jvmOptions: {a: b}\n", "8: spec.jvmOptions must be a list"),
        Arguments.of(
            GOOD + "  jvmOptions:\n  - a\n  - [b]\n", "10: spec.jvmOptions.1 must be a str"),
        Arguments.of(GOOD + "  jvmOptions:\n  -\n", "4: spec has an invalid or empty value"),
        Arguments.of(GOOD + "  tls: off\n", "8: spec.tls must be a mapping of fields"),
        Arguments.of(
            GOOD + "  tls:\n    peer:\n      mode: None\n",
            "10: spec.tls.peer.mode must be one of "),
        Arguments.of(GOOD.replace("1Gi", "1 GB"), "7: spec.storage.size must be at least 64Mi"),
        Arguments.of(GOOD.replace("  version: 1.0.0\n", ""), "4: spec.version is missing"),
        Arguments.of(GOOD.replace("demo", "Demo"), "3: metadata.name must be"));
  }

  @ParameterizedTest
  @MethodSource("mistakes")
  void aMistakeIsOneLineWithFileLineAndField(String text, String message) {
    assertThatThrownBy(() -> read(text))
        .isInstanceOf(ClusterFile.RefusedException.class)
        .message()
        .startsWith("c.yaml:" + message)
        .hasLineCount(1)
        .doesNotContain("io.kvorum", "java.");
  }

  @Test
  void emptyDocumentsCommentsIndentationAndJsonAreRead() throws Exception {
    String json =
        "{\"metadata\": {\"name\": \"demo\"},\n"
            + "\t\"spec\": {\"version\": \"1.0.0\", \"storage\": {\"size\": \"1Gi\"}}}";
    for (String text :
        List.of("---\n" + GOOD + "---\n", "# 😀\n---\n---\n" + GOOD, GOOD.indent(2), json)) {
      assertThat(read(text).getMetadata().getName()).as(text).isEqualTo("demo");
    }
  }
}
