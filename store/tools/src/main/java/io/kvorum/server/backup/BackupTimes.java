package io.kvorum.server.backup;

import static io.kvorum.server.backup.repository.Chain.isClearlyAfter;

import io.kvorum.protocol.v1.BackupBeginResponse;
import io.kvorum.server.backup.repository.BackupManifest;
import io.kvorum.server.backup.repository.HistoryBackups;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Set;

/** The times that a backup covers. */
record BackupTimes(Instant from, Instant to) {
  /** Reduces a full backup to one instant if earlier backups show that its log has wrong times. */
  BackupTimes checkedAgainst(
      HistoryBackups earlier, BackupBeginResponse begun, Instant now, boolean current) {
    boolean behind = isBehind(now, earlier);
    var spans = earlier.backups().stream().map(backup -> backup.manifest().span()).toList();
    boolean wasAhead = !behind && spans.stream().anyMatch(it -> isClearlyAfter(it.toTime(), now));
    Instant frozen = Instant.ofEpochMilli(begun.getTimeMillis() - BackupRun.TIME_MARGIN_MILLIS);
    var last = spans.getLast();
    boolean idle = last.toRevision() == begun.getRevision() && !last.toTime().isAfter(frozen);
    if ((wasAhead || idle) && current && isClearlyAfter(to, now)) {
      return idle ? new BackupTimes(frozen, frozen) : new BackupTimes(now, now);
    }
    Instant end = behind ? Collections.max(List.of(to, last.toTime())) : to;
    boolean contradicted =
        spans.stream()
            .filter(span -> span.toIndex() < begun.getCheckpointIndex())
            .anyMatch(span -> isClearlyAfter(span.toTime(), from) && !span.toTime().isAfter(end));
    return contradicted ? new BackupTimes(end, end) : this;
  }

  /**
   * Decides which clock is wrong if the newest backups end in the future. It was theirs if they fit
   * into the time since their predecessor, or if the present clock has disagreed for a day.
   */
  static boolean isBehind(Instant now, HistoryBackups history) {
    Instant newest = history.backups().getLast().manifest().span().toTime();
    Duration future = Duration.ZERO;
    for (var backup : history.backups().reversed()) {
      BackupManifest taken = backup.manifest();
      if (!isClearlyAfter(taken.span().toTime(), now)) {
        return isClearlyAfter(taken.span().toTime().plus(future), now);
      } else if (taken.completedAt().isBefore(now.minus(Duration.ofDays(1)))) {
        return false;
      }
      future = Duration.between(taken.span().toTime(), newest);
    }
    return future.toHours() > 0;
  }

  /** Adds the ids of the backups whose times contradict each other, or a neighbour's. */
  static void findMisdated(HistoryBackups history, Set<String> ids) {
    BackupManifest last = history.backups().getFirst().manifest();
    for (var one : history.backups().stream().map(backup -> backup.manifest()).toList()) {
      Instant from = one.span().fromTime();
      var starts = one.log().stream().map(chunk -> chunk.firstTime());
      if (isClearlyAfter(last.span().toTime(), one.completedAt())) {
        ids.addAll(List.of(last.id(), one.id()));
      } else if (isClearlyAfter(one.span().toTime(), one.completedAt())
          || starts.anyMatch(time -> time.isAfter(Instant.EPOCH) && isClearlyAfter(from, time))
          || (ids.contains(last.id()) && from.until(one.span().toTime()).toDays() > 1)) {
        ids.add(one.id());
      }
      last = one;
    }
  }
}
