package io.kvorum.server.backup.repository;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.files.FailPoint;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LockedRepositoryTest {
  private Instant now = Backups.EPOCH.plusSeconds(3_600);
  private final LockingBucket bucket = new LockingBucket(() -> now);

  private Repository open() throws IOException {
    return Repository.openOrCreate(
        bucket, Optional.of(Backups.key(1)), Backups.settings(() -> now, FailPoint.NONE));
  }

  private void waitDays(int days) {
    now = now.plus(Duration.ofDays(days));
  }

  private void full(String id, long ordinal, long... segments) throws IOException {
    now = now.plusSeconds(1);
    Repository repository = open();
    repository.publish(Backups.full(repository, id, ordinal, segments));
  }

  private void delta(String id) throws IOException {
    now = now.plusSeconds(1);
    Repository repository = open();
    List<PublishedBackup> recent = repository.recentBackups().backups();
    repository.publish(
        Backups.delta(repository, id, Chain.endingAt(recent, recent.getLast().id())));
  }

  private void deleteAllThatIsUnlocked() throws IOException {
    for (StoredObject object : bucket.list("")) {
      bucket.deleteUnlessLocked(object.name());
    }
  }

  private void assertExactlyTheseAreWhole(String... ids) throws IOException {
    List<PublishedBackup> backups = open().backups().backups();
    assertThat(backups).extracting(PublishedBackup::id).containsExactly(ids);
    assertThat(bucket.memory.items.keySet()).containsAll(Manifests.named(backups));
  }

  @Test
  void aFullBackupLocksTheFilesThatItReuses() throws IOException {
    full("old", 1, 1, 2);
    waitDays(40);
    full("new", 2, 2, 3);
    assertThat(open().extendLocks("new")).contains(Backups.EPOCH.plus(Duration.ofDays(71)));
    waitDays(30);
    deleteAllThatIsUnlocked();
    assertExactlyTheseAreWhole("new");
    assertThat(bucket.list("segments/")).hasSize(2);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 3, 4, 5, 6})
  void aDeltaLocksItsChainEvenIfThePreviousRunStoppedHalfway(int extensions) throws IOException {
    full("f", 1, 1, 2);
    waitDays(20);
    delta("d1");
    bucket.extensions = extensions;
    assertThatThrownBy(() -> open().extendLocks("d1")).hasMessage("403");
    bucket.extensions = Integer.MAX_VALUE;
    delta("d2");
    open().extendLocks("d2");
    waitDays(30);
    deleteAllThatIsUnlocked();
    assertExactlyTheseAreWhole("f", "d1", "d2");
  }

  @Test
  void aChainIsExtendedOnceADay() throws IOException {
    full("f", 1, 1, 2);
    open().extendLocks("f");
    bucket.locksRead.clear();
    delta("d1");
    open().extendLocks("d1");
    assertThat(bucket.locksRead).noneMatch(name -> name.startsWith("segments/"));
    waitDays(1);
    delta("d2");
    open().extendLocks("d2");
    waitDays(30);
    deleteAllThatIsUnlocked();
    assertExactlyTheseAreWhole("f", "d1", "d2");
  }

  @Test
  void lockedLeftoversAreReusedAndNotCollectedWhenTheirLockEnds() throws IOException {
    Backups.full(open(), "failed", 1, 1, 2);
    now = now.plus(LockingBucket.RETENTION).minusSeconds(60);
    Repository running = open();
    BackupManifest manifest = Backups.full(running, "f", 1, 1, 2);
    now = now.plusSeconds(120);
    assertThat(withoutBackups().collect(Repository.GRACE).objects()).isZero();
    running.publish(manifest);
    assertExactlyTheseAreWhole("f");
    waitDays(31);
    open().collect(Repository.GRACE);
    assertThat(bucket.list("reused/")).isEmpty();
  }

  @Test
  void aDamagedLeftoverIsNotReused() throws IOException {
    Backups.full(open(), "failed", 1, 1);
    bucket.memory.items.get(bucket.list("segments/").getFirst().name()).bytes()[100] ^= 1;
    waitDays(2);
    assertThatThrownBy(() -> full("f", 1, 1)).isInstanceOf(ObjectLockedException.class);
  }

  @Test
  void aCollectionSkipsLockedGarbage() throws IOException {
    Backups.full(open(), "old", 1, 1, 2);
    waitDays(29);
    Backups.full(open(), "young", 2, 3);
    waitDays(2);
    assertThat(withoutBackups().collect(Repository.GRACE).objects()).isEqualTo(3);
  }

  @Test
  void aLockedChainStaysWholeAndIsDeletedAfterItsLock() throws IOException {
    full("f", 1, 1);
    waitDays(10);
    delta("d");
    waitDays(25);
    assertThatThrownBy(() -> open().delete("f", false)).hasMessageContaining("depend on it");
    assertThat(open().delete("d", false)).isEmpty();
    assertThat(open().delete("f", false)).isEmpty();
    open().collect(Duration.ZERO);
    assertExactlyTheseAreWhole("f", "d");
    assertThat(open().deferredDeletions()).containsExactly("f", "d");

    waitDays(6);
    assertThat(open().collect(Repository.GRACE).objects()).as("the grace period begins").isZero();
    assertThat(open().backups().backups()).isEmpty();

    full("f", 5, 7);
    waitDays(31);
    assertThat(open().collect(Repository.GRACE).objects()).isEqualTo(3);
    assertExactlyTheseAreWhole("f");
    assertThat(bucket.list("deferred/")).isEmpty();
    assertThat(bucket.list("deleted/")).isEmpty();
  }

  @Test
  void aDeferredBackupStaysWhileANewDeltaNeedsIt() throws IOException {
    full("f", 1, 1);
    open().delete("f", false);
    delta("d");
    waitDays(40);
    open().collect(Duration.ZERO);
    assertExactlyTheseAreWhole("f", "d");
  }

  @Test
  void aDeltaReadsItsChainAndLessThanABatchOfOlderManifests() throws IOException {
    Repository repository = open();
    for (int i = 1; i <= 60; i++) {
      now = now.plusSeconds(1);
      repository.publish(Backups.full(repository, "f" + i, i));
    }
    for (int i = 0; i < 34; i++) {
      bucket.opened.clear();
      delta("d" + i);
    }
    assertThat(bucket.opened).contains("backups/f60.json").doesNotContain("backups/f28.json");
  }

  /** The files of an unpublished first backup look like those of a missing manifest. */
  private Repository withoutBackups() throws IOException {
    Repository repository = open();
    repository.forgetMissingManifests();
    return repository;
  }
}
