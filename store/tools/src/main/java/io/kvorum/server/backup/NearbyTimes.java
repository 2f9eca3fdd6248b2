package io.kvorum.server.backup;

import io.kvorum.server.backup.repository.BackupManifest;

/** Locates a time by the timestamps near it. Other entries count only by their place in the log. */
final class NearbyTimes {
  /** A day includes the hours that a clock shows twice after a wrong time zone. */
  private static final long WINDOW_MILLIS = 86_400_000;

  /** The evidence on one side of the time. A higher position is nearer to the other side. */
  private static final class Side {
    long position = Long.MIN_VALUE;
    long proven = Long.MAX_VALUE; // The least distance that the chain proves at that position.
    long nearest = WINDOW_MILLIS; // The least distance at any position.

    void add(long at, long distanceMillis, boolean proves) {
      if (distanceMillis >= 0 && distanceMillis <= WINDOW_MILLIS) {
        long known = at > position ? Long.MAX_VALUE : proven;
        proven = proves && at >= position ? Math.min(known, distanceMillis) : known;
        position = Math.max(position, at);
        nearest = Math.min(nearest, distanceMillis);
      }
    }
  }

  private final Side before = new Side();
  private final Side after = new Side();
  private final long wantedMillis;
  private long nextIndex = Long.MAX_VALUE;

  NearbyTimes(long wantedMillis) {
    this.wantedMillis = wantedMillis;
  }

  /** Another chain may be a fork, so its backups can only contradict. */
  void addBackup(BackupManifest backup, boolean ownChain) {
    BackupManifest.Span span = backup.span();
    if (backup.previous().isEmpty() && span.fromTime().isBefore(span.toTime())) {
      before.add(span.fromIndex(), wantedMillis - span.fromTime().toEpochMilli(), ownChain);
      after.add(-span.fromIndex(), span.fromTime().toEpochMilli() - wantedMillis - 1, false);
    }
    for (BackupManifest.LogChunk chunk : backup.log()) {
      after.add(-chunk.lastIndex(), chunk.lastTime().toEpochMilli() - wantedMillis - 1, false);
    }
    long started = backup.startedAt().toEpochMilli();
    long completed = backup.completedAt().toEpochMilli();
    if (completed <= wantedMillis) {
      before.add(span.toIndex(), wantedMillis - started, ownChain);
    } else if (Math.min(started, span.toTime().toEpochMilli()) > wantedMillis) {
      after.add(-span.toIndex() - 1, completed - wantedMillis, ownChain);
    }
  }

  /** Takes the chain's dated entries in their order, after all backups. */
  void addEntry(long index, long millis) {
    before.add(index, wantedMillis - millis, true);
    after.add(-index, millis - wantedMillis - 1, true);
    nextIndex = index > before.position ? Math.min(nextIndex, index) : Long.MAX_VALUE;
  }

  /** Returns the last entry before the time, or -1 if an entry could be on either side. */
  long lastIndex() {
    boolean adjacent = before.position < -after.position && nextIndex >= -after.position;
    long disorder = Math.max(before.proven - before.nearest, after.proven - after.nearest);
    return adjacent && disorder <= TimeCheck.TOLERANCE_MILLIS ? before.position : -1;
  }
}
