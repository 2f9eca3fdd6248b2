package io.kvorum.server.undo;

import io.kvorum.server.backup.repository.Chain;
import io.kvorum.server.backup.repository.HistoryBackups;
import io.kvorum.server.backup.repository.PublishedBackup;
import io.kvorum.server.backup.repository.Target;
import io.kvorum.server.cli.KeyRange;
import io.kvorum.server.cli.Session;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/**
 * Finds the backups that a rollback of the disks has not abandoned. After a rollback, a cluster
 * keeps its history id, and uses the same revisions for other writes.
 */
final class Lineage {
  /** The clocks of successive leaders may differ by this. */
  private static final long CLOCK_SLACK_MILLIS = 1_000;

  /**
   * A member's time of an old revision can be late by 0.1% of its age. This allows for twice that.
   */
  private static final int AGE_PER_SLACK = 500;

  private Lineage() {}

  /**
   * Returns the chains without their abandoned ends.
   *
   * @param live whether the session's cluster has this history, and so can date its revisions
   */
  static List<Chain> of(HistoryBackups history, boolean live, Session session, KeyRange range)
      throws IOException, InterruptedException {
    List<Chain> all = Chain.covering(history.backups(), new Target.Latest());
    int newest = all.stream().mapToInt(Lineage::timeline).max().orElse(0);
    long now = live ? session.revision(range) : Long.MAX_VALUE;
    List<Chain> kept = new ArrayList<>();
    for (Chain chain : all) {
      for (int length = chain.backups().size(); length > 0; length--) {
        PublishedBackup last = chain.backups().get(length - 1);
        long revision = last.manifest().span().toRevision();
        long writtenMillis = live && revision <= now ? Source.timeOf(session, revision) : 0;
        if (revision <= now && isContinued(last, writtenMillis, timeline(chain) == newest)) {
          kept.add(new Chain(chain.backups().subList(0, length)));
          break;
        }
      }
    }
    return kept;
  }

  private static int timeline(Chain chain) {
    return chain.full().manifest().source().timeline();
  }

  /**
   * A backup cannot hold a revision that the cluster wrote after it. One of an earlier timeline,
   * which {@code restore --latest} passes over too, gets no benefit of the doubt.
   *
   * @param writtenMillis when the cluster wrote the backup's last revision, or 0 if that is unknown
   */
  private static boolean isContinued(PublishedBackup backup, long writtenMillis, boolean newest) {
    long endMillis = backup.manifest().span().toTime().toEpochMilli();
    if (!newest) {
      return writtenMillis > 0 && writtenMillis <= endMillis;
    }
    long ageMillis = Math.max(0, Instant.now().toEpochMilli() - endMillis);
    long takenMillis = Math.max(endMillis, backup.manifest().completedAt().toEpochMilli());
    return writtenMillis <= takenMillis + CLOCK_SLACK_MILLIS + ageMillis / AGE_PER_SLACK;
  }
}
