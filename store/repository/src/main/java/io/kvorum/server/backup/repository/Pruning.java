package io.kvorum.server.backup.repository;

import io.kvorum.server.backup.repository.BackupException.Reason;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Deletes the backups that a {@link PrunePlan} does not keep.
 *
 * <ol>
 *   <li>It refuses if a manifest is unreadable, or if the cluster's newest backup is broken.
 *   <li>It deletes one chain at a time, deltas first. An interruption leaves a shorter chain.
 *   <li>It skips a chain that another process has deleted, or has continued with a delta.
 *   <li>It collects garbage. The grace period protects the files of a running backup.
 * </ol>
 */
public record Pruning(Repository repository, PrunePlan plan, Instant now) {
  /**
   * What pruning has done, or would do.
   *
   * @param deferred the backups that the storage still locks, and that a later run deletes
   * @param kept how many backups of the cluster remain
   * @param named how many of these the plan does not apply to, because of their names
   * @param broken how many of these cannot be restored
   */
  public record Result(
      List<String> deleted,
      List<String> deferred,
      int kept,
      int named,
      int broken,
      Repository.Collected collected) {}

  /** Chooses one cluster's histories among all in the repository. */
  @FunctionalInterface
  public interface Scope {
    List<HistoryBackups> choose(List<HistoryBackups> all) throws BackupException;
  }

  /** Prunes the backups of one cluster. Those of other clusters are kept and do not count. */
  public Result run(Scope scope, Duration grace, boolean dryRun) throws IOException {
    Repository.Listing listing = repository.backups();
    if (!listing.damaged().isEmpty()) {
      throw new BackupException(
          Reason.CONTENT_CORRUPT, "nothing was deleted, because " + listing.warnings().getFirst());
    }
    List<HistoryBackups> histories = scope.choose(HistoryBackups.group(listing.backups()));
    Set<PublishedBackup> own = new HashSet<>();
    histories.forEach(history -> own.addAll(history.backups()));
    List<PublishedBackup> kept = new ArrayList<>(listing.backups());
    kept.retainAll(own);
    Map<String, Defect> broken = repository.broken(listing.backups());
    Set<String> waiting = Set.copyOf(repository.deferredDeletions());
    requireRestorableNewest(kept, broken, waiting);
    Set<String> unusable = new HashSet<>(broken.keySet());
    unusable.addAll(waiting);
    Set<String> verified = repository.verifiedAt(kept).keySet();
    List<PublishedBackup> deletable = plan.deletable(histories, unusable, verified, now);
    Repository.Collected collected;
    Set<PublishedBackup> gone = new LinkedHashSet<>(deletable);
    List<String> deferred = List.of();
    if (dryRun) {
      collected =
          repository.collectable(
              grace, gone.stream().map(PublishedBackup::id).collect(Collectors.toSet()));
    } else {
      deleteChains(deletable.stream().filter(each -> !waiting.contains(each.id())).toList(), grace);
      collected = repository.collect(grace);
      // Garbage collection also finishes the deletions that earlier runs had to defer.
      gone.addAll(kept);
      gone.removeAll(new HashSet<>(repository.backups().backups()));
      deferred = repository.deferredDeletions();
    }
    kept.removeAll(gone);
    return new Result(
        gone.stream().map(PublishedBackup::id).toList(),
        deferred,
        kept.size(),
        (int) kept.stream().filter(plan::isExemptByName).count(),
        (int) kept.stream().map(PublishedBackup::id).filter(broken::containsKey).count(),
        collected);
  }

  private void requireRestorableNewest(
      List<PublishedBackup> backups, Map<String, Defect> broken, Set<String> waiting)
      throws BackupException {
    List<String> newest =
        backups.reversed().stream()
            .map(PublishedBackup::id)
            .filter(id -> !waiting.contains(id))
            .takeWhile(broken::containsKey)
            .toList();
    if (!newest.isEmpty()) {
      throw new BackupException(
          Reason.CONTENT_CORRUPT,
          "nothing was deleted, because the newest backup, %s, cannot be restored: %s; check that the whole repository is mounted, and otherwise take a backup first. If there is no space for one, make sure that no backup is running, and run: %s --cascade --grace=0"
              .formatted(
                  newest.getFirst(),
                  broken.get(newest.getFirst()).text(),
                  repository.command("delete --id " + newest.getLast())));
    }
  }

  private void deleteChains(List<PublishedBackup> backups, Duration grace) throws IOException {
    Set<String> ids = backups.stream().map(PublishedBackup::id).collect(Collectors.toSet());
    for (PublishedBackup backup : backups) {
      try {
        if (backup.manifest().previous().filter(each -> ids.contains(each.id())).isEmpty()) {
          repository.deleteChain(backup.id(), ids, grace);
        }
      } catch (BackupException overtaken) {
        if (overtaken.reason() != Reason.NOT_FOUND && overtaken.reason() != Reason.IN_USE) {
          throw overtaken;
        }
      }
    }
  }
}
