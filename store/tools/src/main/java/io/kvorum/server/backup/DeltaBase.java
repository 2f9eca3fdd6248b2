package io.kvorum.server.backup;

import io.kvorum.protocol.v1.BackupBeginResponse;
import io.kvorum.protocol.v1.BackupLogEntry;
import io.kvorum.raft.Entry;
import io.kvorum.server.backup.repository.BackupException;
import io.kvorum.server.backup.repository.BackupException.Reason;
import io.kvorum.server.backup.repository.BackupManifest;
import io.kvorum.server.backup.repository.Chain;
import io.kvorum.server.backup.repository.HistoryBackups;
import io.kvorum.server.backup.repository.Kind;
import io.kvorum.server.backup.repository.PublishedBackup;
import io.kvorum.server.backup.repository.Repository;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Finds the chain that a delta continues, and makes sure that the member has the same history.
 *
 * <p>If the chain and the member both have a history id, the ids decide. Otherwise the chain's last
 * log entry is compared with the member's: it carries the leader's clock and a request id, so two
 * histories do not share it. If the member no longer has that entry, only a member without a
 * history id may continue the chain, and a restore then checks the result ({@link Restoring}).
 */
final class DeltaBase {
  private static final Comparator<PublishedBackup> BY_COMPLETION =
      Comparator.comparing((PublishedBackup backup) -> backup.manifest().completedAt())
          .thenComparingLong(backup -> backup.manifest().span().toIndex());

  private DeltaBase() {}

  /**
   * Returns the chain that ends with the newest backup that may be of the member's history.
   *
   * @param historyId empty if the member has none
   * @throws BackupException {@code DELTA_GAP}
   */
  static Chain find(List<PublishedBackup> known, String clusterId, String historyId)
      throws BackupException {
    List<HistoryBackups> groups = HistoryBackups.group(known);
    Optional<PublishedBackup> newest =
        groups.stream()
            .filter(group -> group.mayBeOf(clusterId, historyId))
            .flatMap(group -> group.backups().stream())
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
    Chain chain = Chain.endingAt(known, newest.get().id());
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
    long revisions = begun.getRevision() - end.toRevision();
    if (revisions < 0 || revisions > begun.getIndex() - end.toIndex()) {
      throw otherHistory(last);
    }
    String memberId = begun.getHistoryId();
    if (!memberId.isEmpty() && chain.history().filter(h -> !h.id().equals(memberId)).isPresent()) {
      throw otherHistory(last);
    }
    if (!memberId.isEmpty() && chain.last().manifest().source().history().isPresent()) {
      return;
    }
    Optional<Entry> kept = lastEntryWithTime(repository, chain);
    Optional<BackupLogEntry> live =
        kept.isEmpty() ? Optional.empty() : running.entry(kept.get().index());
    if (live.isPresent() && !isSame(kept.get(), live.get())) {
      throw otherHistory(last);
    }
    if (live.isEmpty() && !memberId.isEmpty()) {
      throw gap(
          "backup " + last + " has no history id, and the member's log cannot confirm its history");
    }
  }

  /**
   * Skips entries without a time: a leader's first entry has no time and no data, so it is equal in
   * many histories.
   */
  private static Optional<Entry> lastEntryWithTime(Repository repository, Chain chain)
      throws IOException {
    AtomicReference<Entry> found = new AtomicReference<>();
    for (BackupManifest.LogChunk chunk : chain.log().reversed()) {
      try (InputStream in = Restoring.open(repository, Kind.LOG, chunk.hex())) {
        LogChunks.read(
            in,
            entry -> {
              if (entry.timeMillis() > 0) {
                found.set(entry);
              }
              return true;
            });
      }
      if (found.get() != null) {
        break;
      }
    }
    return Optional.ofNullable(found.get());
  }

  private static boolean isSame(Entry kept, BackupLogEntry live) {
    return kept.term() == live.getTerm()
        && kept.timeMillis() == live.getTimeMillis()
        && Arrays.equals(kept.data(), live.getData().toByteArray());
  }

  static BackupException otherHistory(String backup) {
    return gap(
        "backup " + backup + " is of another history: the cluster was restored or founded again");
  }

  private static BackupException gap(String why) {
    return new BackupException(Reason.DELTA_GAP, why + "; take a full backup");
  }
}
