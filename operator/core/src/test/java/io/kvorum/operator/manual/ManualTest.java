package io.kvorum.operator.manual;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.CustomResource;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.operator.backups.catalog.JobResult;
import io.kvorum.operator.cluster.plan.GuardId;
import io.kvorum.operator.cluster.plan.MoveState;
import io.kvorum.operator.cluster.plan.Plan;
import io.kvorum.operator.cluster.plan.SpecCheck;
import io.kvorum.operator.cluster.plan.StandbyFacts;
import io.kvorum.operator.cluster.rule.membership.Identity;
import io.kvorum.operator.cluster.rule.update.ClusterQuotas;
import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumBackupSchedule;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumOperation;
import io.kvorum.operator.crd.KvorumUser;
import io.kvorum.operator.injection.pod.Wishes;
import io.kvorum.operator.manual.Manual.Example;
import io.kvorum.operator.shared.status.CredentialsReport;
import io.kvorum.operator.shared.status.EventReason;
import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Checks that the manual's examples are valid, and that it explains every reason the operator
 * reports.
 */
@SuppressWarnings("deprecation")
class ManualTest {
  private static final Map<String, Class<? extends CustomResource<?, ?>>> KINDS =
      Map.of(
          "KvorumCluster", KvorumCluster.class,
          "KvorumBackup", KvorumBackup.class,
          "KvorumBackupSchedule", KvorumBackupSchedule.class,
          "KvorumUser", KvorumUser.class,
          "KvorumOperation", KvorumOperation.class);
  private static final Pattern WORD = Pattern.compile("\"([A-Z][A-Za-z]+)\"");
  private static final Pattern START = Pattern.compile("(?:^|_)([a-z])");

  @Test
  void everyObjectFitsItsDefinition() throws IOException {
    List<String> faults = new ArrayList<>();
    Set<String> kinds = new TreeSet<>();
    for (Example example : Manual.examples()) {
      if (example.ours()) {
        kinds.add(example.kind());
        Schema.faults(specification(example.kind()), example.object().path("spec"), "spec")
            .forEach(fault -> faults.add(example.page() + ": " + fault));
        Serialization.jsonMapper()
            .readerFor(KINDS.get(example.kind()))
            .with(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .readValue(example.object());
      }
    }

    assertThat(faults).isEmpty();
    assertThat(kinds).isEqualTo(new TreeSet<>(KINDS.keySet()));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          storage: {}                                  | spec.storage.size is missing
          storage: {size: 8Gi, sise: 8Gi}              | spec.storage.sise is unknown
          storage: {size: 8Gi}, paused: 1              | spec.paused is no boolean: 1
          storage: {size: 8Gi}, quotaBytes: 1          | spec.quotaBytes is out of range: 1
          storage: {size: 8Gi}, electionTimeout: soon  | spec.electionTimeout cannot be "soon"
          storage: {size: 8Gi}, update: {leader: None} | spec.update.leader cannot be "None"
          """)
  void anObjectThatDoesNotFitIsFound(String fields, String fault) throws IOException {
    JsonNode spec = Manual.object("spec: {version: 0.8.0, " + fields + "}").get("spec");

    assertThat(Schema.faults(specification("KvorumCluster"), spec, "spec")).containsExactly(fault);
  }

  @Test
  void everyPodThatAsksForAnAgentCanHaveOne() throws IOException {
    List<String> problems = new ArrayList<>();
    int asking = 0;
    for (Example example : Manual.examples()) {
      JsonNode template = example.object().path("spec").path("template");
      if (template.has("metadata")) {
        Pod pod = Serialization.jsonMapper().treeToValue(template, Pod.class);
        problems.addAll(Wishes.read(pod, "shop").orElseThrow().problems());
        asking++;
      }
    }

    assertThat(asking).isPositive();
    assertThat(problems).isEmpty();
  }

  /** The reasons of conditions are string literals, so they are read from the source. */
  @Test
  void everyReasonIsExplained() throws IOException {
    Path conditions = Path.of("src/main/java/io/kvorum/operator/cluster/status/Conditions.java");
    List<String> reasons = new ArrayList<>();
    WORD.matcher(Files.readString(conditions))
        .results()
        .forEach(found -> reasons.add(found.group(1)));
    reasons.addAll(words(Plan.Reason.values()));
    reasons.addAll(words(MoveState.values()));
    reasons.addAll(words(SpecCheck.Reason.values()));
    reasons.addAll(words(Identity.Problem.values()));
    reasons.addAll(words(StandbyFacts.Reason.values()));
    reasons.addAll(words(ClusterQuotas.Reason.values()));
    reasons.addAll(words(CredentialsReport.Reason.values()));
    reasons.addAll(words(EventReason.values()));

    assertThat(reasons)
        .contains("AllHealthy", "DeadlineExceeded", "InvalidOption", "MemberPromoted");
    String page = Manual.page("operations.md");
    assertThat(reasons)
        .allMatch(
            reason -> page.contains("`" + reason + "`") || page.contains("### " + reason + "\n"));
    assertThat(Manual.code(Manual.page("backups.md")))
        .containsAll(constants(JobResult.class).toList());
  }

  @Test
  void everyGuardIsExplainedUnderTheLabelThatMessagesShow() throws IOException {
    assertThat(Manual.code(Manual.page("operations.md")))
        .containsAll(Arrays.stream(GuardId.values()).map(GuardId::label).toList());
  }

  @Test
  void everyValueOfTheChartIsExplained() throws IOException {
    JsonNode values = Manual.object(Files.readString(Path.of("../../charts/kvorum/values.yaml")));
    Set<String> names = new TreeSet<>();
    values
        .properties()
        .forEach(value -> {
          boolean group =
              value.getValue().isObject()
                  && !value.getValue().isEmpty()
                  && !value.getKey().equals("resources");
          if (group) {
            value
                .getValue()
                .fieldNames()
                .forEachRemaining(name -> names.add(value.getKey() + "." + name));
          } else {
            names.add(value.getKey());
          }
        });
    String table = Manual.page("README.md").split("\n## Helm chart values\n\n")[1].split("\n\n")[0];
    Set<String> explained = new TreeSet<>();
    table.lines().skip(2).forEach(row -> explained.addAll(Manual.code(row.split("\\|")[1])));

    assertThat(explained).isEqualTo(names);
  }

  private static JsonNode specification(String kind) throws IOException {
    Path file = Path.of("../../crds", CustomResource.getCRDName(KINDS.get(kind)) + ".yaml");
    return Manual.object(Files.readString(file))
        .at("/spec/versions/0/schema/openAPIV3Schema/properties/spec");
  }

  private static Stream<String> constants(Class<?> type) {
    return Arrays.stream(type.getFields())
        .filter(field -> Modifier.isStatic(field.getModifiers()) && field.getType() == String.class)
        .map(ManualTest::text);
  }

  private static String text(Field constant) {
    try {
      return (String) constant.get(null);
    } catch (IllegalAccessException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Constants as conditions and Events write them, for example "RollingUpdate". */
  private static List<String> words(Enum<?>[] constants) {
    return Arrays.stream(constants)
        .map(constant -> constant.name().toLowerCase(Locale.ROOT))
        .map(name ->
            START.matcher(name).replaceAll(start -> start.group(1).toUpperCase(Locale.ROOT)))
        .toList();
  }
}
