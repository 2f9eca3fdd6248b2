package io.kvorum.operator.model;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.kvorum.operator.crd.KvorumClusterSpec;
import io.kvorum.operator.fields.FieldChange;
import io.kvorum.operator.fields.FieldChanges;
import java.io.IOException;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs every edit of a KvorumCluster that the API server accepts, while a client writes. */
class ClusterFieldsTest {
  private static final long SEED = Long.getLong("kvorum.seed", 1);
  private static final int REVERTS = Integer.getInteger("kvorum.tries", 2);

  static Stream<Arguments> changes() throws IOException {
    List<FieldChange> accepted = FieldChanges.accepted("KvorumCluster");
    return accepted.stream()
        .map(change -> Arguments.of(change, accepted.contains(change.reverse()), SEED));
  }

  @ParameterizedTest(name = "{0}, seed {2}")
  @MethodSource("changes")
  @Tag("exhaustive")
  void theClientCanAlwaysWrite(FieldChange change, boolean reversible, long seed) {
    KvorumClusterSpec before = Specs.of(change.before(), KvorumClusterSpec.class);
    KvorumClusterSpec after = Specs.of(change.after(), KvorumClusterSpec.class);
    Random random = new Random(seed + change.toString().hashCode());
    ClusterUnderLoad cluster = new ClusterUnderLoad(random.nextLong(), before);
    cluster.edit(after);
    int passes = cluster.settle();
    if (!reversible) {
      return;
    }
    cluster.edit(before);
    cluster.settle();
    for (int i = 0; i < Math.min(REVERTS, passes); i++) {
      cluster.edit(after);
      cluster.history.crashAt(1 + random.nextInt(4 * passes));
      cluster.run(1 + random.nextInt(passes));
      cluster.edit(before);
      cluster.history.crashAt(-1);
      cluster.settle();
    }
  }

  static Stream<FieldChange> tlsChanges() throws IOException {
    return FieldChanges.accepted("KvorumCluster").stream()
        .filter(change -> change.field().startsWith("/tls"));
  }

  /** {@link ModelTrust} checks every connection after each reconcile. */
  @ParameterizedTest
  @MethodSource("tlsChanges")
  @Tag("exhaustive")
  void aChangeOfTlsLocksNobodyOut(FieldChange change) {
    TlsCluster cluster =
        new TlsCluster(SEED + change.toString().hashCode(), tls(change.before()))
            .withUser()
            .withOverlap("2m");
    cluster.change(tls(change.after()));
    cluster.passes(1 + cluster.world.random.nextInt(15));
    for (JsonNode spec : List.of(change.before(), change.after())) {
      cluster.change(tls(spec));
      cluster.settle();
    }
  }

  private static String tls(JsonNode spec) {
    return spec.has("tls") ? spec.get("tls").toString() : "{}";
  }

  /** These fields have no effect on an idle cluster. */
  static Stream<FieldChange> policies() throws IOException {
    return FieldChanges.accepted("KvorumCluster").stream()
        .filter(change -> change.field().matches("/(update|healing|paused).*"));
  }

  @ParameterizedTest
  @MethodSource("policies")
  @Tag("exhaustive")
  void aPolicyCanChangeDuringARollingUpdate(FieldChange change) {
    Random random = new Random(SEED + change.toString().hashCode());
    ClusterUnderLoad cluster = new ClusterUnderLoad(random.nextLong(), Specs.base());
    for (JsonNode policy : List.of(change.before(), change.after())) {
      cluster.edit(Specs.of(policy, KvorumClusterSpec.class));
      cluster.run(1 + random.nextInt(25));
    }
    cluster.edit(Specs.with(Specs.base(), "version", change.after().get("version")));
    cluster.settle();
  }

  @Test
  void aPauseLeavesNoMemberStopped() {
    for (int passes = 1; passes <= 12; passes++) {
      ClusterUnderLoad cluster = new ClusterUnderLoad(SEED, Specs.base());
      KvorumClusterSpec changed = Specs.with(Specs.base(), "jvmOptions", List.of("-Xss1m"));
      cluster.edit(changed);
      cluster.run(passes);
      cluster.edit(Specs.with(changed, "paused", true));
      cluster.run(12);
      assertThat(cluster.world.store.upVoters())
          .as("paused after %d reconciles", passes)
          .isEqualTo(3);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3, 5})
  void aTemplateThatDoesNotStartCanBeReverted(int replicas) {
    ClusterUnderLoad cluster = new ClusterUnderLoad(SEED, Specs.base());
    cluster.edit(
        Specs.with(
            Specs.with(Specs.base(), "replicas", replicas), "jvmOptions", List.of("-Xwrong")));
    cluster.world.badTemplates.add(cluster.template());
    cluster.run(150);
    cluster.edit(Specs.base());
    cluster.settle();
  }
}
