package io.kvorum.operator.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.operator.crd.Condition;
import io.kvorum.operator.crd.KvorumClusterStatus.Phase;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.BooleanSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A change that has not proven itself reaches one member, whatever else happens meanwhile. */
class RevisionHistoriesTest {
  private static final long SEED = Long.getLong("kvorum.seed", 1);
  private static final int HISTORIES =
      Integer.getInteger("kvorum.histories", Boolean.getBoolean("kvorum.quick") ? 8 : 30);

  private History history;
  private ModelWorld world;

  private void start(long seed, int replicas) {
    history = new History(seed, replicas);
    world = history.world;
    settle();
  }

  /** Unlike {@link History#settle}, this corrects nothing. */
  private void settle() {
    assertThat(history.until(900, history::settled)).as(() -> history.tail(40)).isTrue();
  }

  private void pass() {
    history.pass(1);
    assertThat(world.reachedByBadRevision()).as(() -> history.tail(40)).hasSizeLessThan(2);
  }

  private void run(int passes) {
    for (int i = 0; i < passes; i++) {
      pass();
    }
  }

  private void await(BooleanSupplier reached) {
    for (int i = 0; i < 400 && !reached.getAsBoolean(); i++) {
      pass();
    }
    assertThat(reached.getAsBoolean()).as(() -> history.tail(40)).isTrue();
  }

  private String awaitTrial() {
    await(() -> !world.reachedByBadRevision().isEmpty());
    return world.reachedByBadRevision().iterator().next();
  }

  private String other(String member) {
    return world.members.keySet().stream().filter(name -> !name.equals(member)).findFirst().get();
  }

  private Condition condition(String type) {
    return world.cluster.known().condition(type).orElseThrow();
  }

  private Runnable mistake(boolean template) {
    return template ? history.breakTemplate() : history.breakConfig();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aSecondMemberComesBackWithTheRevisionThatServed(boolean template) {
    start(SEED, 3);
    Runnable revert = mistake(template);
    String trial = awaitTrial();
    String second = other(trial);
    history.restartOperator();
    world.pods.remove(second);
    await(() -> world.running(second) && world.store.quorum());
    world.pods.get(second).notReadyFor = 3;
    run(200);
    assertThat(world.running(second)).isTrue();
    assertThat(world.reachedByBadRevision()).containsExactly(trial);
    assertThat(condition("RevisionProven").message()).contains(trial);
    revert.run();
    settle();
    assertThat(world.cluster.known().condition("RevisionProven")).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aClusterWakesUpWithTheRevisionThatServed(boolean template) {
    start(SEED, 3);
    history.spec("hibernated", true);
    await(world.pods::isEmpty);
    mistake(template);
    history.spec("hibernated", false);
    await(() -> world.store.upVoters() == 3);
  }

  @Test
  void newMembersJoinWithTheRevisionThatServed() {
    start(SEED, 3);
    history.breakTemplate();
    history.spec("replicas", 5);
    await(() -> world.store.upVoters() == 5);
    String lost = other(awaitTrial());
    world.pods.remove(lost);
    world.claims.remove(lost);
    await(() -> !world.members.containsKey(lost));
    run(200);
  }

  @Test
  void aPodThatIsLostOutsideTheWindowDoesNotStartTheUpdate() {
    start(SEED, 3);
    history.spec("update", Map.of("maintenanceWindows", List.of(Map.of("schedule", "0 4 * * *"))));
    history.breakTemplate();
    world.pods.remove("c-1");
    run(60);
    assertThat(world.reachedByBadRevision()).isEmpty();
    assertThat(world.store.upVoters()).isEqualTo(3);
  }

  private long events(String reason) {
    return world.events.stream().filter(event -> event.reason().text().equals(reason)).count();
  }

  @ParameterizedTest
  @CsvSource({"1, 600", "3, 600", "3, 30"})
  void aTrialWithoutItsImageEndsAndIsNotRepeated(int replicas, int deadlineSeconds) {
    start(SEED, replicas);
    history.spec("update", Map.of("progressDeadlineSeconds", deadlineSeconds));
    world.imageMissing = true;
    Runnable revert = history.breakTemplate();
    String trial = awaitTrial();
    await(() -> world.running(trial));
    String pod = world.pods.get(trial).uid;
    history.restartOperator();
    run(200);
    world.config = "unrelated to the image";
    run(200);

    assertThat(world.pods.get(trial).uid).isEqualTo(pod);
    assertThat(condition("RevisionProven").reason()).isEqualTo("TrialFailed");
    assertThat(List.of(condition("RevisionProven"), condition("Ready"), condition("Progressing")))
        .allSatisfy(one ->
            assertThat(one.message())
                .contains("ImagePullBackOff", "revert")
                .doesNotContain("force the", "force it"));
    assertThat(events("TrialFailed")).isOne();
    assertThat(events("RolloutCompleted")).isZero();
    revert.run();
    settle();
  }

  @Test
  void theMemberOnTrialGetsAPodWhileTheApiServerRejectsTheSpec() {
    start(SEED, 3);
    history.breakTemplate();
    String trial = awaitTrial();
    history.breakTemplate();
    world.rejectedTemplate = world.template;
    world.pods.remove(trial);
    await(() -> world.running(trial));
    String pod = world.pods.get(trial).uid;
    run(200);
    assertThat(world.pods.get(trial).uid).isEqualTo(pod);
  }

  @Test
  void aRestartRepeatsAFailedTrial() {
    start(SEED, 3);
    world.imageMissing = true;
    history.breakTemplate();
    String trial = awaitTrial();
    await(() -> world.running(trial));
    world.badTemplates.clear();
    history.operation(Map.of("restart", Map.of("members", List.of(trial))));
    settle();
  }

  @Test
  void aSecondFaultDuringATrialWithoutItsImageHasItsEventsAndAsksForARevert() {
    start(SEED, 3);
    world.imageMissing = true;
    history.breakTemplate();
    String trial = awaitTrial();
    world.pods.get(other(trial)).notReadyFor = 100;
    await(() -> world.running(trial) && world.store.quorum());
    run(5);

    assertThat(List.of(events("QuorumLost"), events("TrialFailed"), events("QuorumRestored")))
        .containsOnly(1L);
    assertThat(condition("RevisionProven").message()).contains("revert").doesNotContain("force");
  }

  @Test
  void thePhaseNamesNeitherAReplacementScalingNorRunningMembersHibernated() {
    start(SEED, 3);
    world.deleteClaim("c-1");
    await(() -> {
      assertThat(world.cluster.known().phase()).isNotEqualTo(Phase.SCALING);
      return !world.members.containsKey("c-1");
    });
    history.spec("hibernated", true);
    await(() -> world.cluster.known().phase() == Phase.HIBERNATED);
    assertThat(world.pods).isEmpty();
  }

  @Test
  void aTrialEndsWhenTheQuorumNeedsItsMember() {
    start(SEED, 3);
    history.breakTemplate();
    String trial = awaitTrial();
    world.neverRuns = other(trial);
    await(() -> world.running(trial) && world.store.quorum());
    run(100);
    assertThat(world.store.quorum()).as(() -> history.tail(40)).isTrue();
  }

  @ParameterizedTest
  @CsvSource({"3, 5", "3, 900", "5, 5", "5, 900"})
  void aStuckTrialGivesWayToTheMoveFromADeletedVolume(int replicas, int secondsStuck) {
    start(SEED, replicas);
    Runnable revert = history.breakTemplate();
    String doomed = other(awaitTrial());
    run(secondsStuck);
    world.deleteClaim(doomed);
    await(() -> !world.members.containsKey(doomed));
    assertThat(world.store.upVoters()).as(() -> history.tail(40)).isEqualTo(replicas);
    awaitTrial();
    revert.run();
    settle();
  }

  @Test
  void theOnlyMemberThatFailsWithAChangeAsksForARevertAndNotForForce() {
    start(SEED, 1);
    history.breakTemplate();
    awaitTrial();
    run(60);
    assertThat(condition("Progressing").message()).contains("revert").doesNotContain("force");
  }

  @Test
  void withManualUpdatesOnlyTheFirstDeletedPodGetsTheChange() {
    start(SEED, 5);
    history.spec("update", Map.of("strategy", "Manual"));
    history.breakTemplate();
    world.pods.remove("c-3");
    assertThat(awaitTrial()).isEqualTo("c-3");
    world.pods.remove("c-1");
    await(() -> world.running("c-1"));
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void aCorrectionGoesToTheMemberThatFailed(int replicas) {
    start(SEED, replicas);
    history.breakTemplate();
    String trial = awaitTrial();
    run(200);
    history.breakTemplate();
    await(() -> world.pods.containsKey(trial) && world.pods.get(trial).hash.equals(world.template));
    world.template = "corrected";
    settle();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 3})
  void aMemberThatFailsWithTheOldRevisionTriesTheNewOne(int replicas) {
    start(SEED, replicas);
    world.badTemplates.add(world.template);
    world.pods.remove("c-0");
    world.template = "t1";
    assertThat(history.until(900, history::settled)).as(() -> history.tail(40)).isTrue();
  }

  @Test
  void aNewMemberThatFailsWithTheOldRevisionTriesTheNewOne() {
    start(SEED, 1);
    world.badTemplates.add(world.template);
    history.spec("replicas", 3);
    assertThat(history.until(60, () -> world.pods.containsKey("c-1"))).isTrue();
    world.template = "t1";
    assertThat(history.until(60, () -> world.running("c-1"))).as(() -> history.tail(40)).isTrue();
    settle();
  }

  private void failEverywhere() {
    world.badTemplates.add(world.template);
    world.pods.values().forEach(pod -> pod.broken = true);
  }

  private void forceAsTheStatusSays() {
    Matcher command =
        Pattern.compile("--fingerprint=\\w{8} annotate c (kvorum.io/force-revision)=(\\w+)")
            .matcher(condition("RevisionProven").message());
    assertThat(command.find()).isTrue();
    world.cluster.getMetadata().setAnnotations(Map.of(command.group(1), command.group(2)));
  }

  @Test
  void theStatusSaysHowToForceAChangeAndTheForceCoversNoLaterOne() {
    start(SEED, 3);
    failEverywhere();
    world.template = "t1";
    assertThat(history.until(100, world.store::quorum)).isFalse();
    assertThat(condition("Progressing").message()).contains("RevisionProven");
    forceAsTheStatusSays();
    settle();
    history.breakTemplate();
    String second = other(awaitTrial());
    world.pods.remove(second);
    await(() -> world.running(second));
  }

  @Test
  void aForcedMistakeCanBeReverted() {
    start(SEED, 3);
    Runnable revert = history.breakTemplate();
    awaitTrial();
    forceAsTheStatusSays();
    world.pods.clear();
    assertThat(history.until(60, () -> world.reachedByBadRevision().size() == 3)).isTrue();
    revert.run();
    settle();
  }

  @Test
  void aRevisionThatFailsOnlyLaterCanBeRevertedWithoutAQuorum() {
    start(SEED, 3);
    world.template = "t1";
    pass();
    settle();
    failEverywhere();
    world.template = "t0";
    settle();
  }

  @Test
  void aMemberThatIsOnlyStartingHasMissedNoDeadline() {
    start(SEED, 3);
    world.template = "t1";
    await(() -> world.pods.values().stream().anyMatch(pod -> pod.hash.equals("t1")));
    String updated =
        world.pods.keySet().stream()
            .filter(name -> world.pods.get(name).hash.equals("t1"))
            .findFirst()
            .get();
    await(() -> world.cluster.known().currentAction() == null);
    world.pods.remove(updated);
    await(() -> world.pods.containsKey(updated));
    world.pods.get(updated).notReadyFor = 10;
    for (int i = 0; i < 10; i++) {
      pass();
      assertThat(condition("Progressing").reason()).isEqualTo("RollingUpdate");
    }
  }

  @Test
  @Tag("randomized")
  void noSequenceOfMishapsSpreadsAMistakeAndARevertRepairsEverything() {
    for (long seed = SEED; seed < SEED + HISTORIES; seed++) {
      try {
        mishaps(seed);
      } catch (AssertionError e) {
        throw new AssertionError("seed " + seed + ": " + e.getMessage(), e);
      }
    }
  }

  private void mishaps(long seed) {
    Random random = new Random(seed * 7919);
    start(seed, random.nextBoolean() ? 3 : 5);
    if (random.nextBoolean()) {
      world.template = "t1";
      run(random.nextInt(40));
    }
    Runnable revert = mistake(random.nextBoolean());
    for (int i = 0; i < 12; i++) {
      List<String> names = List.copyOf(world.members.keySet());
      String name = names.get(random.nextInt(names.size()));
      int kind = random.nextInt(7);
      history.note("mishap " + kind + " with " + name);
      switch (kind) {
        case 0, 1 -> world.pods.remove(name);
        case 2 -> history.crashAt(1 + random.nextInt(20));
        case 3 -> history.spec("replicas", random.nextBoolean() ? 3 : 5);
        case 4 -> history.spec("hibernated", !world.cluster.getSpec().hibernated());
        case 5 -> history.operation(Map.of("restart", Map.of("reason", "wish")));
        default -> {
          if (world.pods.containsKey(name)) {
            world.pods.get(name).notReadyFor = 1 + random.nextInt(40);
          }
        }
      }
      run(random.nextInt(40));
    }
    history.spec("hibernated", false);
    await(world.store::quorum);
    revert.run();
    settle();
  }
}
