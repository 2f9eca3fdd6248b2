package io.kvorum.operator.backups.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.operator.backups.catalog.BackupAction;
import io.kvorum.operator.backups.catalog.Chains;
import io.kvorum.operator.backups.catalog.DeltaReduction;
import io.kvorum.operator.backups.catalog.Places;
import io.kvorum.operator.backups.catalog.Provenance;
import io.kvorum.operator.backups.catalog.RecordedDeltas;
import io.kvorum.operator.backups.catalog.RestoreSourceCheck;
import io.kvorum.operator.backups.catalog.Retention;
import io.kvorum.operator.backups.catalog.RunType;
import io.kvorum.operator.backups.job.BackupJob.Kind;
import io.kvorum.operator.cluster.member.SeedRestore;
import io.kvorum.operator.crd.BackupSpec.Destination;
import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumBackupSpec;
import io.kvorum.operator.crd.KvorumBackupSpec.DeletionPolicy;
import io.kvorum.operator.crd.KvorumBackupSpec.Type;
import io.kvorum.operator.crd.KvorumBackupStatusBuilder;
import io.kvorum.operator.shared.keys.BackupKeys;
import io.kvorum.operator.shared.objects.RestoreSources;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Chains whose older deltas have no KvorumBackups. */
final class DeltaReductionTest {
  private final World world = new World();
  private final Map<String, String> ids = new TreeMap<>();
  private String tip = "";
  private long revision;

  private KvorumBackup take(
      String name, Type type, DeletionPolicy policy, Map<String, String> labels) {
    world.add(name, new KvorumBackupSpec("c", type, null, null, false, policy), labels);
    boolean full = type == Type.FULL;
    KvorumBackup backup =
        world.complete(name, full ? "full" : "delta", ++revision, full ? "" : tip);
    tip = name;
    ids.put(name, backup.known().artefact().id());
    world.jobs.clear();
    world.later(Duration.ofMinutes(5));
    return backup;
  }

  private KvorumBackup run(String name) {
    return take(name, Type.FULL, DeletionPolicy.DELETE, Map.of(BackupKeys.SCHEDULE.name(), "s"));
  }

  private static String delta(long revision) {
    return "c-delta-" + (260_601_000_000L + revision);
  }

  private void deltas(int count) {
    for (int i = 0; i < count; i++) {
      take(
          delta(revision + 1),
          Type.DELTA,
          DeletionPolicy.DELETE,
          Map.of(BackupKeys.CONTINUOUS.name(), "true"));
    }
  }

  private void reduce() {
    for (int i = 0; i < 4; i++) {
      world.pass(tip);
    }
  }

  private List<KvorumBackup> all() {
    return List.copyOf(world.backups.values());
  }

  private Places.Found restore(String name, Optional<Long> upTo, Optional<String> time) {
    return Places.of(name, upTo, time, all(), 0, false);
  }

  private Optional<String> idOf(String name) {
    return restore(name, Optional.empty(), Optional.empty()).restore().map(SeedRestore::id);
  }

  private List<KvorumBackup> deletable() {
    var schedules = List.copyOf(world.schedules.values());
    return new Retention(world.now, "c", Optional.of(world.cluster), all(), schedules).deletable();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 4, 7})
  void everyNameSurvivesAnInterruptedReduction(int deleted) {
    KvorumBackup full = run("a");
    deltas(10);
    world.record(DeltaReduction.plan(new Chains(all())).getFirst(), deleted);
    assertThat(new Chains(all()).groups()).hasSize(1);
    reduce();
    assertThat(world.backups).containsOnlyKeys("a", delta(9), delta(10), delta(11));
    assertThat(RecordedDeltas.of(full).count()).isEqualTo(7);
    ids.forEach((name, id) -> assertThat(idOf(name)).contains(id));
    assertThat(idOf(delta(3) + "0")).isEmpty();
  }

  @Test
  void recordedDeltasCountForTheLengthOfAChain() {
    Destination place = run("a").known().destination();
    for (int i = 1; i <= RunType.LONGEST; i++) {
      deltas(1);
      world.pass(tip);
      assertThat(RunType.choose(Type.DELTA, Optional.empty(), place, "", World.ID, all()).type())
          .isEqualTo(i < RunType.LONGEST ? Type.DELTA : Type.FULL);
    }
  }

  @Test
  void aTargetReachesTheRecordedDeltasButNotBeyondTheNewest() {
    run("a");
    deltas(6);
    reduce();
    for (var found :
        List.of(
            restore("a", Optional.of(3L), Optional.empty()),
            restore("a", Optional.empty(), Optional.of("2026-06-01T00:07:00Z")))) {
      assertThat(found.restore().orElseThrow())
          .extracting(SeedRestore::id, SeedRestore::clusterId)
          .containsExactly("", World.ID);
    }
    assertThat(restore("a", Optional.of(8L), Optional.empty()).problem()).endsWith("up to 7");
  }

  @Test
  void oneJobDeletesAChainEvenIfItsResultIsCutOff() {
    world.schedule("s", Map.of("schedule", "* * * * *", "retention", Map.of("keepLast", 1)));
    KvorumBackup old = run("a");
    deltas(6);
    run("b");
    deltas(3);
    assertThat(deletable()).isEmpty();
    reduce();
    assertThat(deletable()).containsExactly(old);
    world.delete("a");
    world.pass("a");
    assertThat(JobScope.cascades(world.observe("a"))).isTrue();
    assertThat(idOf(delta(3))).isEmpty();
    world.job("a", JobState.Phase.SUCCEEDED, "-uid1\"],\"deferred\":false}", "");
    world.pass("a");
    assertThat(world.removed).containsExactly("a");
  }

  @Test
  void aRetainedDeltaIsNotDeletedWithItsChain() {
    run("a");
    deltas(2);
    take("mine", Type.DELTA, DeletionPolicy.RETAIN, Map.of());
    run("b");
    deltas(3);
    reduce();
    assertThat(JobScope.cascades(world.observe("a"))).isFalse();
    world.delete("mine");
    world.pass("mine");
    world.pass("mine");
    assertThat(world.removed).containsExactly("mine");
    assertThat(JobScope.cascades(world.observe("a"))).isFalse();
  }

  @Test
  void theFirstDeltaHoldsTheRecordIfTheFullBackupIsRetained() {
    take("a", Type.FULL, DeletionPolicy.RETAIN, Map.of(BackupKeys.SCHEDULE.name(), "s"));
    deltas(8);
    reduce();
    assertThat(world.backups).containsOnlyKeys("a", delta(2), delta(7), delta(8), delta(9));
    assertThat(JobScope.cascades(world.observe(delta(2)))).isTrue();
  }

  @Test
  void aCopiedOrGarbledRecordMeansNothing() {
    KvorumBackup full = run("a");
    deltas(6);
    reduce();
    run("b").getMetadata().getAnnotations().putAll(full.getMetadata().getAnnotations());
    for (String text : List.of("null", "{", "{}", "{\"until\":\"soon\",\"links\":[]}")) {
      full.getMetadata().getAnnotations().put(BackupKeys.DELTAS.name(), text);
      assertThat(idOf(delta(2))).isEmpty();
    }
  }

  @Test
  void theRuleForOwnBackupsAppliesToRecordedDeltas() {
    run("a");
    deltas(6);
    reduce();
    assertThat(RestoreSourceCheck.refusal(RestoreSources.OWN, "c", delta(2), all())).isEmpty();
    assertThat(RestoreSourceCheck.refusal(RestoreSources.OWN, "x", delta(2), all())).isPresent();
  }

  @Test
  void aShortListingRefutesOnlyTheDeltaThatHasAskedForIt() {
    run("a");
    deltas(2);
    for (KvorumBackup restored : all()) {
      restored.getMetadata().setUid("another");
    }
    world.clusterExists = false;
    ids.keySet().forEach(world::pass);
    world.clusterExists = true;
    assertThat(JobScope.environment(Kind.LIST, world.observe("a")))
        .containsValue("a," + delta(2) + "," + delta(3));
    world.listing = "{\"ok\":true,\"backups\":[],\"omittedDeltas\":9}";
    world.pass("a");
    world.pass(delta(2));
    assertThat(all())
        .extracting(one -> Provenance.isRefuted(one.known()))
        .containsExactly(true, true, false);
  }

  @Test
  void theLogDecidesWhichBackupIsTheNewest() {
    run("a");
    world.later(Duration.ofDays(-3));
    KvorumBackup newest = run("b");
    assertThat(new Chains(all()).newest(newest.known().destination(), "", World.ID))
        .containsExactly(newest);
  }

  /** Runs a schedule of deltas, and its retention. Every twentieth run begins a chain. */
  private void scheduledDeltas(int count, Map<String, Object> retention, int verifyEvery) {
    world.schedule(
        "s",
        Map.of(
            "schedule",
            "*/5 * * * *",
            "template",
            Map.of("type", "Delta"),
            "retention",
            retention,
            "verify",
            Map.of("every", verifyEvery)));
    for (int i = 0; i < count; i++) {
      world.now = World.START.plus(Duration.ofMinutes(5L * (i + 1)));
      String name =
          ((BackupAction.CreateBackup) world.passSchedule("s", false).action().orElseThrow())
              .name();
      boolean full = i % 20 == 0;
      world.complete(name, full ? "full" : "delta", ++revision, full ? "" : tip);
      tip = name;
      ids.put(name, world.status(name).artefact().id());
      world.jobs.clear();
      reduce();
      deletable().forEach(old -> world.backups.remove(old.getMetadata().getName()));
    }
  }

  @ParameterizedTest
  @CsvSource({
    "keepLast, 30, 1, 40",
    "keepLast, 31, 7, 20",
    "keepFor, 145m, 7, 40",
    "keepFor, 155m, 1, 20"
  })
  void scheduledDeltasLoseTheirObjectsAndKeepTheirRetention(
      String rule, String limit, int verifyEvery, int pruned) {
    scheduledDeltas(70, Map.of(rule, limit), verifyEvery);
    assertThat(ids.keySet().stream().flatMap(name -> idOf(name).stream()))
        .containsExactlyElementsOf(ids.values().stream().skip(pruned).toList());
    assertThat(world.backups.size()).isEqualTo(4 - pruned / 20 + Math.max(3, verifyEvery));
    assertThat(world.passSchedule("s", false).status().lastVerifiedBackup())
        .isEqualTo(List.copyOf(ids.keySet()).get(70 - verifyEvery));
    BackupObservation oldest = world.observe(world.backups.keySet().iterator().next());
    assertThat(JobScope.cascades(oldest)).isTrue();
    assertThat(JobScope.environment(Kind.DELETE, oldest)).containsValue("c-delta-,s-");
  }

  @Test
  void aRecordedRunKeepsTheChainOfAnotherScheduleEvenIfItsOwnIsDeleted() {
    world.schedule("s", Map.of("schedule", "* * * * *", "retention", Map.of("keepLast", 1)));
    world.schedule("d", Map.of("schedule", "* * * * *", "retention", Map.of("keepLast", 5)));
    for (String full : List.of("a", "b")) {
      run(full);
      for (int i = 0; i < 4; i++) {
        take(
            "d-260601000" + revision,
            Type.DELTA,
            DeletionPolicy.DELETE,
            Map.of(BackupKeys.SCHEDULE.name(), "d"));
      }
    }
    reduce();
    assertThat(deletable()).isEmpty();
    world.schedules.remove("d");
    assertThat(deletable()).isEmpty();
    world.schedule("d", Map.of("schedule", "0 3 * * *", "retention", Map.of("keepLast", 4)));
    assertThat(deletable()).as("runs of one period count as one").isEmpty();
    world.schedule("d", Map.of("schedule", "* * * * *", "retention", Map.of("keepLast", 4)));
    assertThat(deletable()).containsExactly(world.backups.get("a"));
  }

  @Test
  void aDeltaUnderAClockThatWasAheadDoesNotDelayTheDeletionOfItsChain() {
    world.schedule("s", Map.of("schedule", "* * * * *", "retention", Map.of("keepFor", "2d")));
    KvorumBackup old = run("a");
    Instant right = world.now;
    world.later(Duration.ofHours(30));
    deltas(1);
    world.backups.get(tip).getMetadata().setCreationTimestamp(right.toString());
    run("b").getMetadata().setCreationTimestamp(right.toString());
    deltas(3);
    reduce();
    world
        .backups
        .get("b")
        .setStatus(
            KvorumBackupStatusBuilder.builder(world.status("b"))
                .startedAt(right.toString())
                .completedAt(right.toString())
                .build());
    world.now = right.plus(Duration.ofHours(49));
    run("c");
    assertThat(deletable()).containsExactly(old);
  }

  private void retainedRuns(int count) {
    for (int i = 0; i < count; i++) {
      String name = "s-" + (2_606_010_000L + revision);
      take(name, Type.DELTA, DeletionPolicy.RETAIN, Map.of(BackupKeys.SCHEDULE.name(), "s"));
      reduce();
    }
  }

  @ParameterizedTest
  @CsvSource({"RETAIN, 4", "DELETE, 5"})
  void retainedRunsLoseTheirObjectsButNeverTheirData(DeletionPolicy ofFull, int objects) {
    take("a", Type.FULL, ofFull, Map.of(BackupKeys.SCHEDULE.name(), "s"));
    retainedRuns(12);
    assertThat(world.backups.keySet()).hasSize(objects);
    ids.forEach((name, id) -> assertThat(idOf(name)).contains(id));

    run("b");
    deltas(3);
    reduce();
    assertThat(world.backups.keySet()).hasSize(objects + 1);
    KvorumBackup base =
        all().stream().filter(one -> RecordedDeltas.of(one).count() > 0).findFirst().orElseThrow();
    assertThat(base.getSpec().deletionPolicy()).isEqualTo(DeletionPolicy.RETAIN);
    base.setSpec(
        new KvorumBackupSpec("c", base.getSpec().type(), null, null, false, DeletionPolicy.DELETE));
    assertThat(JobScope.cascades(world.observe(base.getMetadata().getName()))).isFalse();
  }

  @Test
  void anObjectThatCameBackForAVerificationPassesOnTheProtectionOfRetainedRuns() {
    run("a");
    deltas(1);
    KvorumBackup returned = world.backups.get(tip);
    run("b");
    deltas(3);
    reduce();
    returned.getMetadata().setUid("another");
    returned.getMetadata().getAnnotations().put(BackupKeys.KEEP_DEPENDENTS.name(), "s-2606010003");
    returned.setSpec(
        new KvorumBackupSpec("c", Type.DELTA, null, null, false, DeletionPolicy.RETAIN));
    world.backups.put(delta(2), returned);
    world.clusterExists = false;
    world.pass(delta(2));
    world.delete(delta(2));
    for (int i = 0; i < 2 && world.removed.isEmpty(); i++) {
      world.pass(delta(2));
    }
    assertThat(world.removed).containsExactly(delta(2));
    assertThat(JobScope.cascades(world.observe("a"))).isFalse();
  }
}
