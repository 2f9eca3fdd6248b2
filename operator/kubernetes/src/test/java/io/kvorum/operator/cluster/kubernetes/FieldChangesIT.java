package io.kvorum.operator.cluster.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.operator.cluster.member.ConfigOptions;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.fields.FieldChange;
import io.kvorum.operator.fields.FieldChanges;
import io.kvorum.operator.shared.kubernetes.ApiServerFixture;
import io.kvorum.operator.shared.kubernetes.RawResources;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Asks a real API server which edits it rejects. The simulations run all others. */
class FieldChangesIT extends ApiServerFixture {
  private final Map<JsonNode, ObjectNode> stored = new HashMap<>();

  private RawResources resources(String kind) {
    return new RawResources(client, Api.GROUP, namespace, kind);
  }

  @AfterEach
  void deleteExamples() throws IOException {
    FieldChanges.schemas().keySet().forEach(kind -> resources(kind).deleteAll());
  }

  @Test
  void exactlyTheListedEditsAreRejected() throws IOException {
    List<String> rejected = new ArrayList<>();
    for (FieldChange change : FieldChanges.all()) {
      RawResources resources = resources(change.kind());
      Optional<String> reason =
          RawResources.rejection(() -> {
            ObjectNode before = stored.computeIfAbsent(change.before(), resources::create);
            resources.tryUpdate(before.deepCopy().set("spec", change.after()));
          });
      assertThat(stored.containsKey(change.before()) || stored.containsKey(change.after()))
          .as("the example of %s is valid: %s", change, reason)
          .isTrue();
      if (change.immutable()) {
        assertThat(reason).as(change.toString()).isPresent();
      } else {
        reason.ifPresent(text ->
            rejected.add(
                change
                    + ": "
                    + (stored.containsKey(change.before())
                        ? text
                        : "the spec before it is invalid")));
      }
    }
    if (Boolean.getBoolean("kvorum.fields.write")) {
      Files.write(FieldChanges.REJECTED, rejected);
    }
    assertThat(rejected)
        .as("-Dkvorum.fields.write=true updates rejected.txt")
        .hasSameElementsAs(Files.readAllLines(FieldChanges.REJECTED));
  }

  @Test
  void everyReloadableOptionHasItsValueChecked() throws IOException {
    RawResources clusters = resources("KvorumCluster");
    ObjectNode before =
        clusters.create(
            Serialization.unmarshal("version: 0.9.0\nstorage: {size: 1Gi}", JsonNode.class));
    List<String> options = reloadableOptions();
    assertThat(options).contains("user-rate-limits", "log-level");
    for (String option : options) {
      ObjectNode after = before.deepCopy();
      after.withObject("/spec/config").put(option, "wrong");
      assertThat(RawResources.rejection(() -> clusters.tryUpdate(after)))
          .as("a rule for %s in ChangeRules", option)
          .isPresent();
    }
  }

  /** Returns those that the manual names, except for one that takes any text. */
  private static List<String> reloadableOptions() throws IOException {
    String manual = Files.readString(Path.of("../../docs/configuration.md"));
    String list =
        manual.split("\n## Change options without a restart\n")[1].split("\nAll other options")[0];
    return Pattern.compile("`([a-z-]+)`")
        .matcher(list)
        .results()
        .map(found -> found.group(1))
        .filter(name -> ConfigOptions.isReloadable(name) && !name.equals("usage-metrics-prefixes"))
        .toList();
  }
}
