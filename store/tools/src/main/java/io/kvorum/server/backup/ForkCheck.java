package io.kvorum.server.backup;

import io.kvorum.raft.Entry;
import io.kvorum.server.backup.repository.BackupException;
import io.kvorum.server.backup.repository.BackupManifest;
import io.kvorum.server.backup.repository.Chain;
import io.kvorum.server.backup.repository.HistoryBackups;
import io.kvorum.server.backup.repository.Repository;
import io.kvorum.server.backup.repository.Target;
import java.io.IOException;
import java.io.PrintStream;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Refuses to choose between chains that disagree about the target. After a disk was rolled back or
 * cloned, two chains with one history id can hold different states for a revision or a time. Both
 * existed, and only the user knows which one is meant.
 */
public final class ForkCheck {
  private ForkCheck() {}

  /**
   * Compares the selected chain with each other one that contains the target.
   *
   * @param index the last entry that the restore has applied
   * @throws IllegalArgumentException if the user has to name a backup
   */
  public static void run(Repository repository, Selection selection, long index, PrintStream err)
      throws IOException {
    Chain chosen = selection.chain();
    for (Chain other : rivals(repository, selection)) {
      try {
        if (!other.backups().contains(chosen.last())
            && disagrees(repository, selection, index, other)) {
          throw new IllegalArgumentException(
              "backups "
                  + chosen.last().id()
                  + " and "
                  + other.last().id()
                  + " hold different states for "
                  + selection.target()
                  + ", probably because a member's disk was rolled back or cloned"
                  + (selection.target() instanceof Target.AtTime ? ", or a clock was wrong" : "")
                  + "; choose one with --id");
        }
      } catch (BackupException unreadable) {
        if (unreadable.reason() != BackupException.Reason.CONTENT_CORRUPT) {
          throw unreadable;
        }
        err.println(
            "warning: cannot compare with backup "
                + other.last().id()
                + ": "
                + unreadable.getMessage());
      }
    }
  }

  /**
   * A chain that ends before a time counts too if it has a later entry than the selected one, whose
   * disk was then not the live one.
   */
  private static List<Chain> rivals(Repository repository, Selection selection) throws IOException {
    List<Chain> rivals =
        new ArrayList<>(Chain.covering(selection.history().backups(), selection.target()));
    if (selection.target() instanceof Target.AtTime at) {
      Instant ours =
          new ChainLog(repository, selection.chain())
              .lastWithTime(at.time().toEpochMilli())
              .map(entry -> Instant.ofEpochMilli(entry.timeMillis()))
              .orElse(selection.chain().full().manifest().span().fromTime());
      for (Chain other : Chain.covering(selection.history().backups(), new Target.Latest())) {
        if (!rivals.contains(other)
            && other.log().stream()
                .anyMatch(chunk ->
                    chunk.lastTime().isAfter(ours) && !chunk.lastTime().isAfter(at.time()))) {
          rivals.add(other);
        }
      }
      rivals.removeIf(other -> beginsAfter(at.time(), other, selection.history()));
    }
    return rivals;
  }

  /**
   * Whether a chain covers the time only because its full backup had a clock that was behind. The
   * closing delta of its predecessor then has the same state with a later time, which the chain
   * itself has reached since.
   */
  private static boolean beginsAfter(Instant time, Chain chain, HistoryBackups history) {
    BackupManifest.Span full = chain.full().manifest().span();
    Instant reached = chain.last().manifest().span().toTime();
    return history.backups().stream()
        .filter(backup -> backup.isClosing() && !chain.backups().contains(backup))
        .map(backup -> backup.manifest().span())
        .filter(span -> span.toIndex() == full.toIndex() && span.term() == full.term())
        .map(BackupManifest.Span::toTime)
        .filter(closed -> Chain.isClearlyAfter(closed, full.toTime()))
        .anyMatch(closed -> !time.isAfter(closed) && !closed.isAfter(reached));
  }

  private static boolean disagrees(
      Repository repository, Selection selection, long index, Chain other) throws IOException {
    ChainLog ours = new ChainLog(repository, selection.chain());
    ChainLog theirs = new ChainLog(repository, other);
    long ourCheckpoint = selection.chain().full().manifest().span().fromIndex();
    BackupManifest.Span theirStart = other.full().manifest().span();
    return switch (selection.target()) {
      case Target.Latest _ -> false;
      // A chain whose checkpoint is at the revision lacks the entry that made it.
      case Target.AtRevision at ->
          index > ourCheckpoint
              && theirStart.fromRevision() < at.revision()
              && !theirs.contains(ours.entries(index, index).getFirst());
      case Target.AtTime at -> {
        Optional<Entry> last = theirs.lastWithTime(at.time().toEpochMilli());
        yield last.isPresent() && last.get().index() > ourCheckpoint && !ours.contains(last.get());
      }
    };
  }
}
