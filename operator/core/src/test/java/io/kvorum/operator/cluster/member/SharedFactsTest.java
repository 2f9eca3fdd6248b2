package io.kvorum.operator.cluster.member;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.kvorum.operator.backups.catalog.JobResult;
import io.kvorum.operator.cluster.desired.Examples;
import io.kvorum.operator.cluster.plan.SpecCheck;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumClusterSpec;
import io.kvorum.operator.fields.FieldChange;
import io.kvorum.operator.fields.FieldChanges;
import io.kvorum.operator.model.Specs;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Field;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares the facts that stand in two places, and that neither can derive from the other. */
class SharedFactsTest {
  /** These fields of the spec stand for no option. All others must be in MemberConfig.FIELDS. */
  private static final String NOT_OPTIONS =
      "auth backup bootstrap config deletion extendedStatus healing hibernated image injection"
          + " jobTemplate jvmOptions leader maintenance monitoring networkPolicy paused podTemplate"
          + " quotas replicas resources services spread standby storage tls update version";

  private static KvorumCluster cluster(JsonNode spec) {
    KvorumCluster cluster = Examples.cluster("");
    cluster.setSpec(Specs.of(spec, KvorumClusterSpec.class));
    return cluster;
  }

  private static List<String> options() throws IOException {
    try (InputStream list = ConfigOptions.class.getResourceAsStream("server-options.txt")) {
      return new String(list.readAllBytes(), StandardCharsets.UTF_8)
          .lines()
          .map(line -> line.split(" ")[0])
          .toList();
    }
  }

  private static String hash(String option, String value) {
    return TemplateHash.of(
        Examples.cluster("  config: {%s: '%s'}\n".formatted(option, value)), Examples.DEFAULTS);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "user-rate-limits",
        "fair-shares",
        "fair-share-percent",
        "max-lease-keys",
        "slow-leader-handover",
        "usage-metrics-prefixes",
        "warning-apply-duration",
        "experimental-warning-apply-duration",
        "warning-unary-request-duration",
        "standby-compare-interval",
        "max-snapshots",
        "log-level"
      })
  void aReloadableOptionRestartsNoMember(String option) {
    assertThat(hash(option, "1"))
        .isEqualTo(TemplateHash.of(Examples.cluster(""), Examples.DEFAULTS));
  }

  @Test
  void anyOtherOptionRestartsTheMembers() {
    assertThat(hash("max-request-bytes", "1")).isNotEqualTo(hash("max-request-bytes", "2"));
  }

  @Test
  void eachFieldOfTheSpecStandsForAnOptionOrIsKnownNotTo() throws IOException {
    assertThat(FieldChanges.schemas().get("KvorumCluster").get("properties").fieldNames())
        .toIterable()
        .as(
            "the CRD's fields; add a new one to MemberConfig.FIELDS, or to NOT_OPTIONS of this"
                + " test")
        .containsExactlyInAnyOrderElementsOf(
            Stream.concat(Stream.of(NOT_OPTIONS.split(" ")), MemberConfig.fields().stream())
                .toList());
  }

  @Test
  void theOperatorGivesMembersOnlyOptionsThatTheyHave() throws IOException {
    Set<String> given = new TreeSet<>();
    for (FieldChange change : FieldChanges.accepted("KvorumCluster")) {
      given.addAll(
          PodConfig.options(
                  cluster(change.after()), Examples.member("Voter").getSpec(), Examples.joining())
              .values()
              .keySet());
    }
    assertThat(given)
        .as("options that FlagTable must have")
        .contains("election-timeout")
        .isSubsetOf(options());
  }

  /** All members must agree on TLS and on their source, so those have procedures of their own. */
  @Test
  void eachChangeThatReachesTheMembersIsTriedOnOneFirst() throws IOException {
    Function<KvorumCluster, String> reaching =
        one -> TemplateHash.of(one, Examples.DEFAULTS) + MemberConfig.sharedHash(one.getSpec());
    Function<KvorumCluster, String> revision = one -> Revision.of(one, Examples.DEFAULTS).id();

    assertThat(FieldChanges.accepted("KvorumCluster"))
        .filteredOn(change -> !change.field().matches("/(tls|standby).*"))
        .filteredOn(change ->
            !reaching
                .apply(cluster(change.before()))
                .equals(reaching.apply(cluster(change.after()))))
        .hasSizeGreaterThan(20)
        .filteredOn(change ->
            revision
                .apply(cluster(change.before()))
                .equals(revision.apply(cluster(change.after()))))
        .as("changes of fields that Revision.FIELDS lacks")
        .isEmpty();
  }

  @Test
  void theCrdAndTheOperatorReserveTheSameOptions() throws IOException {
    String rule =
        FieldChanges.schemas()
            .get("KvorumCluster")
            .get("x-kubernetes-validations")
            .valueStream()
            .filter(one -> one.get("message").asText().contains("the operator sets itself"))
            .findFirst()
            .orElseThrow()
            .get("rule")
            .asText();
    String reserved = rule.split("'", -1)[1];

    assertThat(options())
        .filteredOn(
            option -> SpecCheck.reserved(ConfigOptions.present(option)) != option.matches(reserved))
        .as("options that only one of them refuses; a stored cluster may have this one")
        .containsExactly("initial-cluster-wait-for-all");
  }

  private static String sources(String modules) throws IOException {
    StringBuilder all = new StringBuilder();
    try (Stream<Path> files = Files.walk(Path.of(modules))) {
      for (Path file :
          files.filter(one -> one.toString().matches(".*/src/main/java/.*[.]java")).toList()) {
        all.append(Files.readString(file));
      }
    }
    return all.toString();
  }

  @Test
  void theStoreKnowsTheVariablesAndReasonsThatItSharesWithTheOperator() throws Exception {
    String store = sources("../../store");
    List<String> names = new ArrayList<>();
    Pattern.compile("\"KVORUM_[A-Z_]+\"")
        .matcher(sources("."))
        .results()
        .forEach(found -> names.add(found.group()));
    for (Field reason : JobResult.class.getFields()) {
      names.add("\"" + reason.get(null) + "\"");
    }

    assertThat(names)
        .contains("\"KVORUM_BACKUP_CLOSE_CHAIN\"", "\"DeltaGap\"")
        .filteredOn(name -> !store.contains(name) && !store.contains(flag(name)))
        .isEmpty();
  }

  /** A variable can also stand for a flag of a command. */
  private static String flag(String variable) {
    return variable
        .replaceFirst("KVORUM_(AGENT_)?", "--")
        .replace('_', '-')
        .toLowerCase(Locale.ROOT);
  }
}
