package io.kvorum.server.watch;

import com.google.protobuf.ByteString;
import io.kvorum.protocol.v1.LaggingWatcher;
import java.util.Comparator;
import java.util.List;

/** Describes the watchers that read from history. Runs on the watch thread. */
final class LaggingWatchers {
  private static final int KEY_BYTES_MAX = 256;

  private LaggingWatchers() {}

  /** Returns those that are furthest behind, of one user or, if that is empty, of all. */
  static List<LaggingWatcher> of(WatchCore core, String user, int limit) {
    return core.behind().stream()
        .filter(w -> user.isEmpty() || w.stream.client.describe().getUser().equals(user))
        .sorted(Comparator.comparingLong(watcher -> watcher.next))
        .limit(limit)
        .map(watcher -> describe(watcher, core.revision()))
        .toList();
  }

  private static LaggingWatcher describe(Watcher watcher, long revision) {
    LaggingWatcher.Builder lagging =
        LaggingWatcher.newBuilder()
            .setClient(watcher.stream.client.describe())
            .setWatchId(watcher.id)
            .setKey(cut(watcher.key))
            .setNextRevision(watcher.next)
            .setLagRevisions(revision - watcher.next + 1)
            .setBlocked(!watcher.stream.readyFor(watcher));
    if (!watcher.single()) {
      lagging.setRangeEnd(cut(watcher.end.length == 0 ? new byte[1] : watcher.end));
    }
    return lagging.build();
  }

  private static ByteString cut(byte[] key) {
    return ByteString.copyFrom(key, 0, Math.min(key.length, KEY_BYTES_MAX));
  }
}
