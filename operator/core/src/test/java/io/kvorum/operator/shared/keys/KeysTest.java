package io.kvorum.operator.shared.keys;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodBuilder;
import io.kvorum.operator.crd.StartMode;
import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class KeysTest {
  private static final Path SOURCES = Path.of("src/main/java/io/kvorum/operator/shared/keys");
  private static final Path PAGE = Path.of("../../docs/operator/labels.md");
  private static final Path INTERNAL_PAGE = Path.of("../../docs/internals/operator-labels.md");
  private static final List<Feature> FEATURES =
      List.of(
          new Feature("Clusters and operations", ClusterKeys.class),
          new Feature("Backups", BackupKeys.class),
          new Feature("Users", UserKeys.class),
          new Feature("Injection", InjectionKeys.class));

  /** A key, but not the owner of a quota, a version, a finalizer or the name of a controller. */
  private static final Pattern KEY_IN_SOURCE =
      Pattern.compile("(?:GROUP\\s*\\+\\s*\"|\"kvorum\\.io)/(?!protect\")[a-z][a-z-]*[\"=]");

  private record Feature(String title, Class<?> keys) {}

  private record Declared(Key<?> key, String comment) {
    String row() {
      String kind = key.kind() == Key.Kind.LABEL ? "label, " : "";
      String type = kind + key.codec().type();
      return "| `%s` | %s | %s |\n".formatted(key, type, comment);
    }
  }

  private static List<Declared> declared(Class<?> keys) throws Exception {
    String source = Files.readString(SOURCES.resolve(keys.getSimpleName() + ".java"));
    List<Declared> all = new ArrayList<>();
    for (Field field : keys.getFields()) {
      if (field.get(null) instanceof Key<?> key) {
        Matcher comment =
            Pattern.compile(
                    "(?s)/\\*\\*((?:(?!\\*/).)*)\\*/\\s*public static final \\S+ "
                        + field.getName()
                        + " =")
                .matcher(source);
        assertThat(comment.find()).as("a comment on %s", field).isTrue();
        all.add(new Declared(key, comment.group(1).replaceAll("\\s*\n\\s*\\*?\\s*", " ").strip()));
      }
    }
    return all;
  }

  private static void assertGenerated(Path page, Key.SetBy setBy, String head) throws Exception {
    StringBuilder text = new StringBuilder(head);
    text.append(
        "A key is an annotation unless its type says label. The page is generated from the"
            + " declarations in the operator's package `shared.keys`.\n");
    for (Feature feature : FEATURES) {
      text.append(
          "\n## %s\n\n| Key | Type | Description |\n|---|---|---|\n".formatted(feature.title()));
      declared(feature.keys()).stream()
          .filter(one -> one.key().setBy() == setBy)
          .forEach(one ->
              text.append(
                  setBy == Key.SetBy.USERS
                      ? one.row()
                      : one.row().replaceAll("]\\((?=[a-z-]+\\.md)", "](../operator/")));
    }
    if (Boolean.getBoolean("kvorum.keys.write")) {
      Files.writeString(page, text);
    }
    assertThat(page).content().as("-Dkvorum.keys.write=true writes it").isEqualTo(text.toString());
  }

  @Test
  void theReferenceHasEveryKey() throws Exception {
    assertGenerated(
        PAGE,
        Key.SetBy.USERS,
        """
        # Labels and annotations

        You may set these keys, and those of injection belong in a pod template. The operator sets [all others](../internals/operator-labels.md) under `kvorum.io/`.
        """);
    assertGenerated(
        INTERNAL_PAGE,
        Key.SetBy.OPERATOR,
        """
        # Internal labels and annotations

        The operator sets these keys, and users set [the others](../operator/labels.md).
        """);
  }

  @Test
  void noKeyIsDeclaredTwice() throws Exception {
    List<String> names = new ArrayList<>();
    for (Feature feature : FEATURES) {
      declared(feature.keys()).forEach(one -> names.add(one.key().name()));
    }
    assertThat(names).contains("kvorum.io/cluster").doesNotHaveDuplicates();
  }

  @Test
  void noOtherSourceSpellsAKey() throws IOException {
    List<String> found = new ArrayList<>();
    try (Stream<Path> files = Files.walk(Path.of(".."))) {
      for (Path file :
          files.filter(one -> one.toString().matches(".*/src/main/.*[.]java")).toList()) {
        if (KEY_IN_SOURCE.matcher(Files.readString(file)).find()) {
          found.add(file.getFileName().toString());
        }
      }
    }
    assertThat(found)
        .containsExactlyInAnyOrderElementsOf(
            FEATURES.stream().map(one -> one.keys().getSimpleName() + ".java").toList());
  }

  @Test
  void theWebhookKnowsEveryAnnotationThatUsersSetOnPods() throws Exception {
    assertThat(declared(InjectionKeys.class))
        .filteredOn(
            one -> one.key().kind() == Key.Kind.ANNOTATION && one.key().setBy() == Key.SetBy.USERS)
        .allMatch(one -> InjectionKeys.OF_PODS.contains(one.key()));
  }

  private static <T> void assertRoundTrip(Key<T> key, T value) {
    assertThat(key.decode(key.encode(value))).as(key.name()).contains(value);
  }

  @Test
  void eachCodecReadsWhatItWrites() {
    assertRoundTrip(ClusterKeys.SERVING, true);
    assertRoundTrip(ClusterKeys.CA_OVERLAP, Duration.ofMinutes(10));
    assertRoundTrip(ClusterKeys.LEAVES_AFTER, Instant.parse("2027-01-05T10:00:00.123456Z"));
    assertRoundTrip(ClusterKeys.START_MODE, StartMode.FORCE_NEW_CLUSTER);
    assertRoundTrip(ClusterKeys.START_PEERS, List.of("a=http://a", "b=http://b"));
    assertRoundTrip(ClusterKeys.START_PEERS, List.of());
    assertRoundTrip(InjectionKeys.DNS, false);
    assertRoundTrip(InjectionKeys.DNS_KEEP_EXPIRED, Duration.ofDays(1));
    assertRoundTrip(InjectionKeys.DRAIN_SECONDS, 0);
    assertRoundTrip(InjectionKeys.PREFIXES, List.of("/a/", "/b#c"));
  }

  @Test
  void aKeyIsReadOnlyFromItsOwnKindOfMetadata() {
    Pod pod =
        new PodBuilder()
            .withNewMetadata()
            .addToAnnotations("kvorum.io/inject", "kv")
            .addToAnnotations("kvorum.io/agent-port", "80")
            .endMetadata()
            .build();

    assertThat(InjectionKeys.INJECT.isOn(pod)).isFalse();
    assertThat(InjectionKeys.AGENT_PORT.text(pod)).isEqualTo("80");
    assertThat(InjectionKeys.AGENT_PORT.value(pod)).isEmpty();
  }
}
