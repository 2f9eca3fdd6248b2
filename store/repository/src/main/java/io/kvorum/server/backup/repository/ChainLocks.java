package io.kvorum.server.backup.repository;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;

/**
 * Locks everything that a backup needs for as long as the bucket locks its manifest. A bucket
 * counts from each upload, but a backup also needs files of earlier ones.
 *
 * <ol>
 *   <li>The end of the manifest's lock is rounded up to midnight UTC, so that a chain is extended
 *       once a day and not by every delta.
 *   <li>The locks of the files and of {@code repository.json} are extended.
 *   <li>The locks of the manifests are extended, oldest first. A manifest with a rounded lock thus
 *       proves that its chain is done, also after a crash.
 * </ol>
 */
record ChainLocks(Bucket bucket, Manifests manifests, Instant now) {
  /** Returns until when the backup is locked, or empty if the bucket does not lock it. */
  Optional<Instant> extend(String id) throws IOException {
    Optional<ObjectLock> own = active(Manifests.object(id));
    if (own.isEmpty()) {
      return Optional.empty();
    }
    Instant midnight =
        own.get().until().minusNanos(1).truncatedTo(ChronoUnit.DAYS).plus(Duration.ofDays(1));
    ObjectLock wanted = new ObjectLock(midnight, own.get().mode());
    List<PublishedBackup> backups = manifests.chain(id).backups();
    if (backups.size() > 1
        && active(Manifests.object(backups.get(backups.size() - 2).id()))
            .filter(lock -> lock.until().equals(midnight))
            .isPresent()) {
      backups = List.of(backups.getLast());
    }
    ParallelRequests.forEach(bucket, Manifests.named(backups), name -> extend(name, wanted));
    extend(RepositoryFile.NAME, wanted);
    for (PublishedBackup backup : backups) {
      extend(Manifests.object(backup.id()), wanted);
    }
    return Optional.of(midnight);
  }

  private void extend(String name, ObjectLock wanted) throws IOException {
    Optional<ObjectLock> lock = active(name);
    if (lock.isEmpty() || lock.get().until().isBefore(wanted.until())) {
      // Changing the mode of an active lock is forbidden, or needs an administrator.
      bucket.extendLock(name, new ObjectLock(wanted.until(), lock.orElse(wanted).mode()));
    }
  }

  private Optional<ObjectLock> active(String name) throws IOException {
    return bucket.lock(name).filter(lock -> lock.until().isAfter(now));
  }
}
