package io.kvorum.operator.cluster.plan;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.operator.crd.Condition;
import io.kvorum.operator.crd.KvorumClusterStatus;
import io.kvorum.operator.crd.KvorumClusterStatus.Version;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The status and the refusals follow the feature level that the members report. */
class RollbackTest {
  private final Scene scene = Scene.of(3);

  /** All members run this version at this level, and the operator has recorded it. */
  private void runs(String version, int level) {
    scene.spec("version", version);
    scene.version = new Version(version, version);
    report(version, level, 0, 1, 2);
    reconcile();
  }

  private void report(String version, int level, int... ordinals) {
    for (int ordinal : ordinals) {
      scene.answer(ordinal, answer -> answer.withVersion(version, level));
    }
  }

  private void stop(int... ordinals) {
    for (int ordinal : ordinals) {
      scene.dead(ordinal, Scene.NOW.toString());
    }
  }

  private KvorumClusterStatus reconcile() {
    KvorumClusterStatus status = scene.written();
    scene.conditions = status.conditions();
    scene.version = status.version();
    return status;
  }

  /** Returns the version that the members get after the user has asked for this one. */
  private String ask(String version) {
    scene.spec("version", version);
    return reconcile().version().target();
  }

  private Condition condition(String type) {
    return reconcile().condition(type).orElseThrow();
  }

  @ParameterizedTest
  @CsvSource({
    "0.9.0, 2, 0.8.0, 0.7.0",
    "0.9.0, 5, 0.8.0, 0.1.0",
    "0.10.0, 2, 0.9.0, 0.8.0",
    "0.10.1, 5, 0.9.0, 0.8.9"
  })
  void theVersionThatTheStatusNamesIsTheEarliestThatIsAccepted(
      String version, int level, String earliest, String before) {
    runs(version, level);
    assertThat(condition("RollbackPossible").status()).isEqualTo(Condition.Status.TRUE);
    assertThat(condition("RollbackPossible").message())
        .contains("can return to version " + earliest, "feature level " + level);
    assertThat(ask(before)).isEqualTo(version);
    assertThat(ask(earliest)).isEqualTo(earliest);
  }

  @ParameterizedTest
  @CsvSource({"0.10.1, 6, 0.9.0, 0.10.0"})
  void aLevelThatThePreviousVersionLacksAllowsOnlyEarlierPatches(
      String version, int level, String previous, String patch) {
    runs(version, level);
    assertThat(condition("RollbackPossible").reason()).isEqualTo("FeatureLevelTooHigh");
    assertThat(condition("RollbackPossible").trouble()).as("the cluster is healthy").isFalse();
    assertThat(ask(previous)).isEqualTo(version);
    assertThat(condition("SpecAccepted").reason()).isEqualTo("UnsupportedVersionPath");
    assertThat(condition("SpecAccepted").message())
        .contains("feature level " + level, "set spec.version back to " + version);
    scene.template = "t2";
    assertThat(scene.plan().action()).isEmpty();
    assertThat(ask(patch)).isEqualTo(patch);
  }

  @Test
  void theOldestSupportedVersionHasNoWayBack() {
    runs("0.8.0", 2);
    assertThat(condition("RollbackPossible").reason()).isEqualTo("NoEarlierVersion");
    assertThat(ask("0.7.0")).isEqualTo("0.8.0");
  }

  @Test
  void anUpgradeIsTakenBackHalfwayButNotBeyondItsStart() {
    runs("0.8.0", 2);
    ask("0.9.0");
    report("0.9.0", 2, 2);
    assertThat(condition("RollbackPossible").message()).contains("can return to version 0.8.0");
    assertThat(ask("0.7.0")).isEqualTo("0.9.0");
    assertThat(ask("0.8.0")).isEqualTo("0.8.0");
  }

  @Test
  void aLevelCountsBeforeTheUpgradeIsSeenToEnd() {
    runs("0.9.0", 2);
    ask("0.10.0");
    report("0.10.0", 6, 0, 1);
    stop(2);
    assertThat(reconcile().version().cluster()).isEqualTo("0.9.0");
    assertThat(ask("0.9.0")).isEqualTo("0.10.0");
  }

  @Test
  void aRollbackTurnsAroundWhenTheLevelRisesUnderIt() {
    runs("0.10.0", 2);
    assertThat(ask("0.9.0")).isEqualTo("0.9.0");
    stop(2);
    report("0.10.0", 6, 0, 1);
    assertThat(reconcile().version().target()).isEqualTo("0.10.0");
    assertThat(reconcile().version().target()).as("and it stays").isEqualTo("0.10.0");
  }

  @Test
  void theNextUpgradeWaitsForTheEndOfARollback() {
    runs("0.9.0", 2);
    ask("0.8.0");
    report("0.8.0", 2, 2);
    assertThat(ask("0.10.0")).isEqualTo("0.8.0");
    assertThat(ask("0.9.0")).isEqualTo("0.9.0");
  }

  @ParameterizedTest
  @CsvSource({"2, 0.9.0", "6, 0.10.0"})
  void theLevelIsRememberedWhileAllMembersAreDown(int level, String target) {
    runs("0.10.0", level);
    stop(0, 1, 2);
    reconcile();
    assertThat(ask("0.9.0")).isEqualTo(target);
  }

  @Test
  void aLaggingSurvivorDoesNotLowerTheLevel() {
    runs("0.10.0", 6);
    stop(0, 1);
    report("0.10.0", 2, 2);
    assertThat(ask("0.9.0")).isEqualTo("0.10.0");
  }

  @Test
  void aRestoreLowersTheLevel() {
    runs("0.10.0", 6);
    report("0.10.0", 2, 0, 1, 2);
    assertThat(ask("0.9.0")).isEqualTo("0.9.0");
  }

  @ParameterizedTest
  @CsvSource({"0.8.0, 4, 0.9.0", "0.10.0, 6, 0.11.0"})
  void aClusterReturnsToAVersionThatHasRunItAtItsLevel(String old, int level, String next) {
    runs(old, level);
    runs(next, level);
    assertThat(ask(old)).isEqualTo(old);
  }

  @Test
  void aRollbackWaitsUntilTheLevelIsKnown() {
    scene.version = new Version("0.9.0", "0.9.0");
    report("0.9.0", 0, 0, 1, 2);
    assertThat(ask("0.8.0")).isEqualTo("0.9.0");
    assertThat(condition("RollbackPossible").status()).isEqualTo(Condition.Status.UNKNOWN);
    report("0.9.0", 2, 0, 1, 2);
    assertThat(reconcile().version().target()).isEqualTo("0.8.0");
  }
}
