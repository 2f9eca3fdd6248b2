package io.kvorum.server.backup.repository;

import io.kvorum.server.backup.repository.BackupException.Reason;
import io.kvorum.server.backup.repository.Repository.Listing;
import java.io.IOException;
import java.time.Instant;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * Checks that the newest readable backup is the newest one.
 *
 * <ol>
 *   <li>An unreadable manifest, a list in {@code published/} and a delta each show a backup that
 *       the listing may lack.
 *   <li>A backup that a delta of another cluster continues belongs to that cluster.
 *   <li>Any other backup is older only if it is known to have existed before the chosen one began.
 *       A copy of a repository has later file times, which therefore prove nothing.
 * </ol>
 */
record NewerBackups(ObjectStore store, Manifests manifests) {
  /**
   * @param cluster the id that has limited the choice
   * @param published the lists in {@code published/}, from before the listing
   * @throws BackupException {@code CONTENT_CORRUPT} if a backup that cannot be read may be newer
   */
  void requireNone(
      PublishedBackup chosen,
      Optional<String> cluster,
      Map<String, Instant> published,
      Listing listing)
      throws IOException {
    Map<String, Instant> existedAt = new TreeMap<>(published);
    for (String id : listing.damaged().keySet()) {
      storedAt(id).ifPresent(time -> existedAt.merge(id, time, NewerBackups::earlier));
    }
    Set<String> own = new HashSet<>();
    ChainSelector.oneCluster(HistoryBackups.group(listing.backups()), cluster, "")
        .forEach(history -> history.backups().forEach(backup -> own.add(backup.id())));
    for (PublishedBackup delta : listing.backups()) {
      Optional<String> previous = delta.manifest().previous().map(link -> link.id());
      if (own.contains(delta.id())) {
        Instant began = delta.manifest().startedAt();
        previous.ifPresent(id -> existedAt.merge(id, began, NewerBackups::earlier));
      } else {
        previous.ifPresent(existedAt::remove);
      }
    }
    listing.backups().forEach(backup -> existedAt.remove(backup.id()));
    if (existedAt.isEmpty()) {
      return;
    }
    // The storage's clock and that of the backup's machine must both agree.
    Instant began = chosen.manifest().startedAt();
    Instant bound = earlier(began, storedAt(chosen.id()).orElse(began));
    for (Map.Entry<String, Instant> backup : existedAt.entrySet()) {
      String id = backup.getKey();
      String damage = listing.damaged().get(id);
      if (!backup.getValue().isBefore(bound) && (damage != null || !wasDeleted(id))) {
        throw refusal(chosen, id, damage);
      }
    }
  }

  private BackupException refusal(PublishedBackup chosen, String id, String damage)
      throws BackupException {
    String cause =
        damage != null
            ? " cannot be read: " + damage
            : " is missing; check that the whole repository is copied and mounted";
    return new BackupException(
        Reason.CONTENT_CORRUPT,
        "backup %s may be the latest, but it cannot be used. The newest backup that can be read is %s; to take it, pass --id %s in place of --latest. The manifest %s%s"
            .formatted(id, chosen.id(), chosen.id(), store.uri(Manifests.object(id)), cause));
  }

  private Optional<Instant> storedAt(String id) throws IOException {
    return store.find(Manifests.object(id)).map(StoredObject::modified);
  }

  /** A deletion in a bucket with locks, or by an early release, can leave the list behind. */
  private boolean wasDeleted(String id) throws IOException {
    return store.find(Manifests.DELETED + Manifests.file(id)).isPresent();
  }

  private static Instant earlier(Instant a, Instant b) {
    return a.isBefore(b) ? a : b;
  }
}
