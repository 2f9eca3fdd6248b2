package io.kvorum.server.backup.repository;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.client.retention.RetentionPolicy;
import io.kvorum.files.FailPoint;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The full backup of day N is fN, and all full backups share one segment. */
class PruningTest {
  private static final long DAY = Duration.ofDays(1).toSeconds() / 10;

  private Instant now = Backups.EPOCH;
  private Runnable step = () -> {};
  private final MemoryStore memory = new MemoryStore(() -> now, () -> step.run());
  private ObjectStore store = memory;

  private Repository open() throws IOException {
    return Repository.openOrCreate(
        store, Optional.empty(), Backups.settings(() -> now, FailPoint.NONE));
  }

  private void full(String id, long ordinal) throws IOException {
    Repository repository = open();
    repository.publish(Backups.full(repository, id, ordinal, 0, ordinal));
  }

  private void delta(String id, String previous) throws IOException {
    Repository repository = open();
    repository.publish(
        Backups.delta(repository, id, Chain.endingAt(repository.backups().backups(), previous)));
  }

  private void days(int first, int last) throws IOException {
    for (int day = first; day <= last; day++) {
      now = Backups.time(day * DAY * 10);
      full("f" + day, day * DAY);
      delta("d" + day, "f" + day);
      now = now.plusSeconds(60);
    }
  }

  private static PrunePlan keepLast(int count) {
    return new PrunePlan(
        new RetentionPolicy(count, Optional.empty()), UnaryOperator.identity(), true);
  }

  private Pruning.Result prune(PrunePlan plan, boolean dryRun) throws IOException {
    return new Pruning(open(), plan, now).run(all -> all, Repository.GRACE, dryRun);
  }

  private List<String> ids() throws IOException {
    return open().backups().backups().stream().map(PublishedBackup::id).toList();
  }

  private void loseLogOf(String id) throws IOException {
    memory.items.remove(Kind.LOG.object(open().backup(id).manifest().log().getFirst().hex()));
  }

  /** Reads all content, so it does not depend on the check that pruning uses. */
  private Set<String> restorable() throws IOException {
    Repository repository = open();
    List<PublishedBackup> backups = repository.backups().backups();
    Set<String> ids = new TreeSet<>();
    for (PublishedBackup last : backups) {
      try {
        for (PublishedBackup backup : Chain.endingAt(backups, last.id()).backups()) {
          for (ObjectReference object : backup.manifest().objects()) {
            repository.read(object).transferTo(OutputStream.nullOutputStream());
          }
        }
        ids.add(last.id());
      } catch (BackupException broken) {
        assertThat(broken.reason()).isNotEqualTo(BackupException.Reason.FAILED);
      }
    }
    return ids;
  }

  @Test
  void aDryRunNamesWhatPruningDeletesAndChangesNothing() throws IOException {
    days(1, 4);
    Map<String, MemoryStore.Item> before = new TreeMap<>(memory.items);
    assertThat(prune(keepLast(2), true).deleted()).containsExactly("d1", "f1", "d2", "f2");
    assertThat(memory.items).isEqualTo(before);
    assertThat(prune(keepLast(2), false).deleted()).containsExactly("d1", "f1", "d2", "f2");
    now = now.plus(Duration.ofDays(2));
    assertThat(prune(keepLast(2), false).collected().objects()).isEqualTo(6);
    assertThat(restorable()).containsExactlyInAnyOrder("f3", "d3", "f4", "d4");
  }

  @Test
  void aLongChainCostsAsFewListingsAsAShortOne() throws IOException {
    List<Integer> listings = new ArrayList<>();
    for (int deltas : List.of(1, 40)) {
      memory.items.clear();
      days(1, 1);
      for (int i = 2; i <= deltas; i++) {
        delta("d1-" + i, i == 2 ? "d1" : "d1-" + (i - 1));
      }
      days(2, 2);
      memory.listings = 0;
      assertThat(prune(keepLast(1), false).deleted()).hasSize(1 + deltas);
      listings.add(memory.listings);
    }
    assertThat(listings.getLast()).isEqualTo(listings.getFirst());
  }

  @Test
  void aChainThatIsContinuedDuringItsDeletionStaysWhole() throws IOException {
    days(1, 1);
    delta("late", "d1");
    days(2, 2);
    MemoryStore.Item late = memory.items.remove("backups/late.json");
    step =
        () -> {
          if (!memory.items.containsKey("backups/d1.json")) {
            memory.items.put("backups/late.json", late);
          }
        };
    assertThat(prune(keepLast(1), false).deleted()).isEmpty();
    assertThat(restorable()).containsExactlyInAnyOrder("f1", "d1", "late", "f2", "d2");
  }

  @Test
  void keepForKeepsTheNewestAndTheNewestVerifiedChainHoweverOldTheyAre() throws IOException {
    days(1, 5);
    open().noteVerification(open().backup("f1"), true);
    open().noteVerification(open().backup("d2"), true);
    PrunePlan plan =
        new PrunePlan(
            new RetentionPolicy(0, Optional.of(Duration.ofHours(36))),
            UnaryOperator.identity(),
            true);
    prune(plan, false);
    assertThat(ids()).containsExactly("f2", "d2", "f4", "d4", "f5", "d5");
    assertThat(store.list("verified/")).hasSize(1);
    now = now.plus(Duration.ofDays(1_000));
    prune(plan, false);
    assertThat(ids()).containsExactly("f2", "d2", "f5", "d5");
  }

  @Test
  void aBrokenChainDisplacesNoWholeOne() throws IOException {
    days(1, 5);
    loseLogOf("d4");
    open().noteVerification(open().backup("f3"), false);
    assertThat(prune(keepLast(2), false).broken()).isEqualTo(3);
    assertThat(ids()).containsExactly("f2", "d2", "f3", "d3", "f4", "d4", "f5", "d5");
    days(6, 7);
    prune(keepLast(2), false);
    assertThat(ids()).containsExactly("f6", "d6", "f7", "d7");
  }

  @Test
  void nothingIsDeletedWhileTheNewestBackupIsBrokenOrAManifestIsUnreadable() throws IOException {
    days(1, 3);
    loseLogOf("d3");
    assertThatThrownBy(() -> prune(keepLast(1), false))
        .hasMessageContainingAll("d3", "is missing", "take a backup");
    days(4, 4);
    store.put("backups/d2.json", Content.of(new byte[0]));
    assertThatThrownBy(() -> prune(keepLast(1), false))
        .hasMessageContaining("kvorum backup delete --id d2 --destination memory:");
    assertThat(ids()).hasSize(7);
  }

  @Test
  void fullBackupsOfOnePeriodCountAsOneAndThoseOfTheFutureAsNone() throws IOException {
    days(1, 3);
    full("again", 3 * DAY + 5);
    full("future", 900 * DAY);
    prune(
        new PrunePlan(
            new RetentionPolicy(2, Optional.empty()),
            time -> time.truncatedTo(ChronoUnit.DAYS),
            true),
        false);
    assertThat(ids()).containsExactly("f2", "d2", "f3", "d3", "again", "future");
  }

  @Test
  void aNamedBackupIsKeptWithItsChainAndDoesNotCount() throws IOException {
    now = now.plus(Duration.ofDays(9));
    full("20260101T000000Z-full", 1);
    delta("before-upgrade", "20260101T000000Z-full");
    full("20260102T000000Z-full", 10);
    full("20260103T000000Z-run-00ff", 20);
    full("by-hand", 30);
    PrunePlan plan = new PrunePlan(keepLast(1).policy(), UnaryOperator.identity(), false);
    assertThat(prune(plan, false).deleted()).containsExactly("20260102T000000Z-full");
  }

  @Test
  void aLockedBackupIsDeletedByTheFirstRunAfterItsLock() throws IOException {
    store = new LockingBucket(() -> now);
    days(1, 3);
    Pruning.Result locked = prune(keepLast(1), false);
    assertThat(locked.deleted()).isEmpty();
    assertThat(locked.deferred()).containsExactly("f1", "d1", "f2", "d2");
    assertThat(restorable()).hasSize(6);
    now = now.plus(Duration.ofDays(31));
    assertThat(prune(keepLast(1), false).deleted()).hasSize(4);
    assertThat(restorable()).containsExactly("d3", "f3");
  }

  @Test
  void anInterruptionAtAnyRequestBreaksNoBackupAndTheNextRunFinishes() throws IOException {
    days(1, 3);
    Map<String, MemoryStore.Item> before = new TreeMap<>(memory.items);
    for (int limit = 1; ; limit++) {
      memory.items.clear();
      memory.items.putAll(before);
      int[] left = {limit};
      step =
          () -> {
            if (--left[0] == 0) {
              throw new IllegalStateException("killed");
            }
          };
      try {
        prune(keepLast(1), false);
        assertThat(limit).isGreaterThan(30);
        return;
      } catch (IllegalStateException killed) {
        assertThat(restorable()).containsExactlyInAnyOrderElementsOf(ids()).contains("d3");
        prune(keepLast(1), false);
        assertThat(ids()).containsExactly("f3", "d3");
      }
    }
  }

  @Test
  void randomDamageIsFoundAndNeverCostsTheNewestRestorableBackup() throws IOException {
    long first = Long.getLong("kvorum.seed", 1);
    for (long seed = first; seed < first + 60; seed++) {
      Random random = new Random(seed);
      memory.items.clear();
      days(1, 5);
      List<String> names = new ArrayList<>(memory.items.keySet());
      for (int i = random.nextInt(4); i >= 0; i--) {
        String name = names.get(random.nextInt(names.size()));
        if (random.nextBoolean() || name.startsWith("backups/")) {
          memory.items.remove(name);
        } else {
          store.put(name, Content.of(new byte[3]));
        }
      }
      Set<String> whole = new TreeSet<>(ids());
      whole.removeAll(open().broken(open().backups().backups()).keySet());
      assertThat(whole).as("seed %d", seed).isEqualTo(restorable());
      List<String> newestFirst = ids().reversed().stream().filter(whole::contains).toList();
      List<String> listed = ids();
      List<String> wholeChains =
          newestFirst.stream()
              .filter(id -> id.startsWith("f"))
              .filter(id ->
                  whole.contains(id.replace('f', 'd')) || !listed.contains(id.replace('f', 'd')))
              .toList();
      now = now.plus(Duration.ofDays(2));
      try {
        prune(keepLast(2), false);
      } catch (BackupException refused) {
        if (refused.getMessage().contains("--forget-missing")) {
          assertThat(listed).as("seed %d has lost a manifest", seed).hasSizeLessThan(10);
        } else {
          assertThat(refused).hasMessageContaining("nothing was deleted");
        }
      }
      assertThat(restorable())
          .as("seed %d", seed)
          .containsAll(newestFirst.stream().limit(1).toList())
          .containsAll(wholeChains.stream().limit(2).toList());
    }
  }

  @Test
  void twoPrunersBesideBackupsLeaveOnlyRestorableBackups() throws IOException {
    long first = Long.getLong("kvorum.seed", 1);
    for (long seed = first; seed < first + 100; seed++) {
      memory.items.clear();
      days(1, 3);
      now = now.plus(Duration.ofDays(2));
      Interleaving race = new Interleaving(new Random(seed));
      step = race::step;
      race.begin(() -> prune(keepLast(1), false));
      race.begin(() -> prune(keepLast(1), false));
      race.begin(() -> delta("e3", "d3"));
      // This one reuses a segment of a backup that is being deleted.
      race.begin(() -> {
        Repository repository = open();
        repository.publish(Backups.full(repository, "f4", 4 * DAY, 0, DAY));
      });
      while (race.open() > 0) {
        race.advance();
      }
      assertThat(restorable())
          .as("seed %d", seed)
          .containsExactlyInAnyOrderElementsOf(ids())
          .contains("f4");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"backups/", "backups/f3", "backups/d3", "segments/", "log/"})
  void anIncompleteListingNeitherBreaksAKeptBackupNorCallsItBroken(String prefix)
      throws IOException {
    days(1, 3);
    now = now.plus(Duration.ofDays(2));
    Map<String, MemoryStore.Item> before = new TreeMap<>(memory.items);
    memory.listings = 0;
    prune(keepLast(2), false);
    for (int call = memory.listings; call > 0; call--) {
      memory.items.clear();
      memory.items.putAll(before);
      int failing = memory.listings + call;
      memory.unlisted = name -> memory.listings == failing && name.startsWith(prefix);
      assertThat(prune(keepLast(2), false).broken()).isZero();
      memory.unlisted = _ -> false;
      assertThat(restorable()).as("listing %d", call).contains("d2", "d3");
    }
  }

  @Test
  void aListingThatKeepsOmittingAKnownManifestFailsTheRun() throws IOException {
    days(1, 3);
    memory.unlisted = "backups/f2.json"::equals;
    assertThatThrownBy(() -> prune(keepLast(1), false))
        .hasMessageContaining("listing is incomplete");
  }

  @Test
  void aClockThatIsAheadOfTheStorageDeletesNoBackup() throws IOException {
    days(1, 3);
    Instant wrong = now.plus(Duration.ofDays(365));
    Repository repository = Repository.manage(store, Backups.settings(() -> wrong, FailPoint.NONE));
    PrunePlan week =
        new PrunePlan(
            new RetentionPolicy(0, Optional.of(Duration.ofDays(7))),
            UnaryOperator.identity(),
            true);
    assertThatThrownBy(
            () -> new Pruning(repository, week, wrong).run(all -> all, Repository.GRACE, false))
        .hasMessageContaining("clock");
    assertThat(restorable()).hasSize(6);
  }

  @Test
  void aJumpOfAllClocksAgesNoBackupUntilTheTimerHasRunForADay() throws IOException {
    days(1, 3);
    PrunePlan week =
        new PrunePlan(
            new RetentionPolicy(0, Optional.of(Duration.ofDays(7))),
            UnaryOperator.identity(),
            true);
    for (int hour = 0; hour <= 24; hour++) {
      long ordinal = 365 * DAY + hour * DAY / 24;
      now = Backups.time(ordinal * 10 + 60);
      full("20270101T000000Z-run-%04d".formatted(hour + 1), ordinal);
      assertThat(prune(week, false).deleted()).as("hour %d", hour).hasSize(hour < 24 ? 0 : 6);
    }
  }

  @Test
  void theBackupWithTheLatestDataStaysAlthoughItsClockWasBehind() throws IOException {
    days(1, 2);
    Repository repository = open();
    BackupManifest full = Backups.full(repository, "behind", 3 * DAY, 0);
    long end = full.span().toIndex();
    var span = new BackupManifest.Span(end, end, 1, end, end, Backups.EPOCH, Backups.EPOCH, 0);
    repository.publish(
        Backups.manifest(
            "behind",
            full.type(),
            span,
            full.previous(),
            full.segments(),
            full.log(),
            full.state()));
    assertThat(prune(keepLast(1), false).deleted()).containsExactly("d1", "f1");
  }
}
