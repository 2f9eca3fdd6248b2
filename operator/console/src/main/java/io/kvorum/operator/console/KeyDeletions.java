package io.kvorum.operator.console;

import com.google.protobuf.ByteString;
import io.kvorum.client.BlockingWatch;
import io.kvorum.client.WatchEnd;
import io.kvorum.protocol.etcdserverpb.WatchCreateRequest;
import io.kvorum.protocol.etcdserverpb.WatchResponse;
import io.kvorum.protocol.mvccpb.Event;
import java.time.Duration;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Function;

/**
 * The revisions at which a key was deleted.
 *
 * @param revisions the most recent deletions
 * @param compacted whether earlier deletions may have been compacted
 */
record KeyDeletions(NavigableSet<Long> revisions, boolean compacted) {
  private static final int REVISIONS_MAX = 1_000;

  /** A member ignores progress requests until the watch has caught up, so they are repeated. */
  private static final Duration PROGRESS_INTERVAL = Duration.ofMillis(100);

  /** After this many responses or timeouts, the result so far is returned. */
  private static final int POLLS_MAX = 30;

  /** The watch is restarted if a compaction overtakes it. */
  private static final int ATTEMPTS_MAX = 3;

  /** Finds the deletions with a watch that filters out puts. */
  static KeyDeletions read(
      Function<WatchCreateRequest, BlockingWatch> watches, ByteString key, long until) {
    TreeSet<Long> found = new TreeSet<>();
    long from = 1;
    for (int attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      WatchCreateRequest request =
          WatchCreateRequest.newBuilder()
              .setKey(key)
              .setStartRevision(from)
              .addFilters(WatchCreateRequest.FilterType.NOPUT)
              .build();
      try (BlockingWatch watch = watches.apply(request)) {
        long compacted = collect(watch, until, found);
        if (compacted == 0) {
          break;
        }
        from = compacted;
      }
    }
    return new KeyDeletions(found, from > 1);
  }

  /** Returns the compaction revision if a compaction cancelled the watch, and otherwise 0. */
  private static long collect(BlockingWatch watch, long until, TreeSet<Long> found) {
    watch.requestProgress();
    for (int round = 0; round < POLLS_MAX; round++) {
      Optional<WatchResponse> next = watch.next(PROGRESS_INTERVAL);
      if (next.isEmpty()) {
        watch.requestProgress();
        continue;
      }
      WatchResponse response = next.get();
      if (response.getCompactRevision() > 0) {
        return response.getCompactRevision();
      }
      if (response.getCanceled()) {
        throw WatchEnd.of(response).asRuntimeException();
      }
      for (Event event : response.getEventsList()) {
        found.add(event.getKv().getModRevision());
      }
      while (found.size() > REVISIONS_MAX) {
        found.pollFirst();
      }
      if (response.getEventsCount() == 0 && response.getHeader().getRevision() >= until) {
        return 0;
      }
    }
    return 0;
  }
}
