package io.kvorum.server.backup;

import io.kvorum.protocol.v1.BackupBeginResponse;
import io.kvorum.raft.Entry;
import io.kvorum.server.backup.repository.BackupException;
import io.kvorum.server.backup.repository.BackupException.Reason;
import io.kvorum.server.backup.repository.BackupManifest;
import io.kvorum.server.backup.repository.Chain;
import io.kvorum.server.backup.repository.HistoryBackups;
import io.kvorum.server.backup.repository.PublishedBackup;
import io.kvorum.server.backup.repository.Repository;
import io.kvorum.server.backup.service.ChainMarks;
import java.io.IOException;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Finds the chain that a delta continues, and makes sure that the member has the same history.
 *
 * <p>Equal history ids and terms prove nothing, because a disk that was rolled back or cloned keeps
 * the id and reaches the same terms again. The chain's last entry with a time, and all after it,
 * must therefore be in the member's log. That entry carries the leader's clock and a request id, so
 * two histories do not share it. A member that no longer has it cannot continue the chain.
 */
final class DeltaBase {
  private static final Comparator<PublishedBackup> BY_COMPLETION =
      Comparator.comparing((PublishedBackup backup) -> backup.manifest().completedAt())
          .thenComparingLong(backup -> backup.manifest().span().toIndex());

  private DeltaBase() {}

  /**
   * Returns the end of the newest chain that may be of the member's history. An older chain can
   * reach further, if a delta ran beside the full backup.
   *
   * @param historyId empty if the member has none
   * @throws BackupException {@code DELTA_GAP}
   */
  static PublishedBackup newest(List<PublishedBackup> known, String clusterId, String historyId)
      throws BackupException {
    List<HistoryBackups> groups = HistoryBackups.group(known);
    Optional<PublishedBackup> newest =
        groups.stream()
            .filter(group -> group.mayBeOf(clusterId, historyId))
            .map(group -> group.chains().getLast().getLast())
            .max(BY_COMPLETION);
    if (newest.isEmpty()) {
      boolean sameId = groups.stream().anyMatch(group -> group.clusterId().equals(clusterId));
      throw gap(
          sameId
              ? "cluster "
                  + clusterId
                  + " was restored or founded again since its last backup, and there is no backup"
                  + " of its new history "
                  + historyId
              : "there is no backup of cluster " + clusterId + " that a delta could follow");
    }
    return newest.get();
  }

  /**
   * Returns the chain that ends with a backup.
   *
   * @throws BackupException {@code DELTA_GAP}
   */
  static Chain endingAt(List<PublishedBackup> known, PublishedBackup last) throws BackupException {
    Chain chain = Chain.endingAt(known, last.id());
    Optional<PublishedBackup> foreign = chain.firstForeignDelta();
    if (foreign.isPresent()) {
      throw gap("the newest chain mixes two histories from backup " + foreign.get().id() + " on");
    }
    return chain;
  }

  /**
   * Refuses a member whose frozen state does not continue the chain.
   *
   * @throws BackupException {@code DELTA_GAP}
   */
  static void check(Repository repository, Chain chain, RunningBackup running) throws IOException {
    BackupBeginResponse begun = running.begun;
    String last = chain.last().id();
    BackupManifest.Span end = chain.last().manifest().span();
    if (begun.getRevision() < end.toRevision() || begun.getIndex() < end.toIndex()) {
      throw otherHistory(last);
    }
    String memberId = begun.getHistoryId();
    if (!memberId.isEmpty() && chain.history().filter(h -> !h.id().equals(memberId)).isPresent()) {
      throw otherHistory(last);
    }
    ChainLog log = new ChainLog(repository, chain);
    Optional<Entry> timed = log.lastWithTime(Long.MAX_VALUE);
    BackupManifest.Span start = chain.full().manifest().span();
    long first = timed.map(Entry::index).orElse(start.fromIndex());
    if (first == 0 || end.toIndex() - first >= ChainMarks.COMPARED_ENTRIES) {
      throw unconfirmed(last);
    }
    // Of the checkpoint's entry, a full backup has only the time.
    if (timed.isEmpty()
        && memberEntry(running, first, last).timeMillis() != start.fromTime().toEpochMilli()) {
      throw unconfirmed(last);
    }
    for (Entry kept : log.entries(first, end.toIndex())) {
      if (!ChainLog.isSame(kept, memberEntry(running, kept.index(), last))) {
        throw otherHistory(last);
      }
    }
  }

  /**
   * Returns the timeline of a full backup. It is a new one if the backup would otherwise seem older
   * than an existing one: the disks were rolled back, or only a wrong clock tells the two apart. A
   * member that has not caught up may really be outdated.
   */
  static int timeline(
      HistoryBackups history, boolean caughtUp, BackupBeginResponse begun, Instant now) {
    BackupManifest full = history.chains().getLast().getFirst().manifest();
    BackupManifest.Span end = history.backups().getLast().manifest().span();
    boolean seemsOlder =
        begun.getTerm() < end.term()
            || begun.getIndex() < end.toIndex()
            || (begun.getIndex() == full.span().toIndex() && full.completedAt().isAfter(now));
    return full.source().timeline() + (seemsOlder && caughtUp ? 1 : 0);
  }

  private static Entry memberEntry(RunningBackup running, long index, String backup)
      throws IOException {
    return LogChunks.entry(running.entry(index).orElseThrow(() -> unconfirmed(backup)));
  }

  private static BackupException unconfirmed(String backup) {
    return gap("the member's WAL cannot confirm that it continues backup " + backup);
  }

  static BackupException otherHistory(String backup) {
    return gap(
        "backup "
            + backup
            + " is of another history: the cluster was restored or founded again, or its disks were"
            + " rolled back or cloned");
  }

  private static BackupException gap(String why) {
    return BackupException.withAdvice(Reason.DELTA_GAP, why, "take a full backup");
  }
}
