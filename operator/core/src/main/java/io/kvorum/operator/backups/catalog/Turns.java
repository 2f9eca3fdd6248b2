package io.kvorum.operator.backups.catalog;

import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.BackupSpec.Destination;
import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumBackupStatus;
import io.kvorum.operator.crd.KvorumBackupStatus.Phase;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/**
 * Decides which unfinished backups the others have to wait for.
 *
 * <p>A cluster takes one backup at a time only to spare its members, because a repository is safe
 * for concurrent backups and deletions. So a backup keeps its turn only while its status shows
 * recent progress. A backup that is stuck for any reason, also because it is not reconciled, loses
 * its turn, and continues beside the others if it recovers.
 */
public final class Turns {
  /** The reason of a backup whose Job has no running pod. */
  public static final String STALLED = "Stalled";

  /** How long the others wait for a backup whose pod does not start. */
  public static final Duration START = Duration.ofMinutes(1);

  /** How long the others wait for a running Job that shows no progress. */
  private static final Duration SILENCE = Duration.ofMinutes(5);

  /** With this many stuck runs in one place, a further one would most likely be stuck too. */
  private static final int UNFINISHED_RUNS_MAX = 2;

  private Turns() {}

  /** Returns whether the backup is reading from its source, or is about to. */
  public static boolean isRunning(KvorumBackup backup, Instant at) {
    KvorumBackupStatus status = backup.known();
    return status.phase() == Phase.RUNNING
        && !backup.isMarkedForDeletion()
        && status.retryAfter().isEmpty()
        && !status.reason().equals(STALLED)
        && isRecent(status.heartbeatAt(), SILENCE, at);
  }

  /** Returns whether the backup is new, or waits only for its turn. */
  public static boolean isQueued(KvorumBackup backup, Instant at) {
    KvorumBackupStatus status = backup.known();
    String lastSign =
        status.heartbeatAt().isEmpty()
            ? backup.getMetadata().getCreationTimestamp()
            : status.heartbeatAt();
    return status.phase() == Phase.PENDING
        && !backup.isMarkedForDeletion()
        && status.reason().isEmpty()
        && isRecent(lastSign, START, at);
  }

  /** Returns whether new runs and retention have to wait for one of these backups. */
  public static boolean isBusy(List<KvorumBackup> backups, Instant at) {
    return backups.stream().anyMatch(backup -> isRunning(backup, at) || isQueued(backup, at));
  }

  /**
   * Returns whether a schedule, or the deltas, have too many unfinished runs for another one. A
   * backup with a stored status is no new run, and stays Pending if the API server rejects that.
   */
  public static boolean hasTooManyUnfinished(List<KvorumBackup> runs, Destination destination) {
    return runs.stream()
            .filter(run -> !run.isMarkedForDeletion() && !StoredStatus.isPresentOn(run))
            .map(KvorumBackup::known)
            .filter(run -> run.phase() == Phase.PENDING || run.phase() == Phase.RUNNING)
            .filter(run -> run.destination() == null || run.destination().equals(destination))
            .count()
        >= UNFINISHED_RUNS_MAX;
  }

  private static boolean isRecent(String moment, Duration limit, Instant at) {
    return Api.time(moment)
        .map(then -> Duration.between(then, at).abs().compareTo(limit) < 0)
        .orElse(true);
  }
}
