package io.kvorum.operator.console;

import io.kvorum.client.BlockingWatch;
import io.kvorum.client.WatchEnd;
import io.kvorum.protocol.etcdserverpb.WatchResponse;
import io.kvorum.protocol.mvccpb.Event;
import io.kvorum.protocol.mvccpb.KeyValue;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.LongFunction;
import java.util.function.LongSupplier;

/**
 * The most recent deletions of a key or a range, which only a watch reveals. A watch reads forward,
 * so each pass begins eight times as far back. A long history thus cannot hide recent deletions.
 *
 * @param found the keys with the revisions of their deletions, oldest first
 * @param compacted whether earlier deletions may have been compacted
 * @param more whether the search ended at a limit
 */
record KeyDeletions(List<KeyValue> found, boolean compacted, boolean more) {
  private static final int FOUND_MAX = 200;
  private static final long FIRST_REVISIONS = 10_000;
  private static final Duration SEARCH_MAX = Duration.ofSeconds(5);

  /** A member ignores progress requests until the watch has caught up, so they are repeated. */
  private static final Duration PROGRESS_INTERVAL = Duration.ofMillis(100);

  NavigableSet<Long> revisions() {
    return new TreeSet<>(found.stream().map(KeyValue::getModRevision).toList());
  }

  /** Searches up to a revision. The function starts a watch for deletions at a revision. */
  static KeyDeletions read(LongFunction<BlockingWatch> watches, long until, LongSupplier nanoTime) {
    long deadline = nanoTime.getAsLong() + SEARCH_MAX.toNanos();
    BooleanSupplier inTime = () -> nanoTime.getAsLong() - deadline < 0;
    List<KeyValue> known = List.of();
    long oldest = 1;
    for (long span = FIRST_REVISIONS; inTime.getAsBoolean(); span = Math.min(until, 8 * span)) {
      long from = Math.max(oldest, until - span);
      try (BlockingWatch watch = watches.apply(from)) {
        Pass pass = collect(watch, until, inTime);
        if (pass.compactRevision > 0) {
          oldest = pass.compactRevision;
        } else if (inTime.getAsBoolean()) {
          known = pass.found;
          if (from == oldest || pass.full) {
            return new KeyDeletions(known, oldest > 1, pass.full);
          }
        }
      }
    }
    return new KeyDeletions(known, false, true);
  }

  private record Pass(List<KeyValue> found, boolean full, long compactRevision) {}

  private static Pass collect(BlockingWatch watch, long until, BooleanSupplier inTime) {
    List<KeyValue> found = new ArrayList<>();
    long bytes = 0;
    boolean full = false;
    boolean done = false;
    watch.requestProgress();
    while (!done && inTime.getAsBoolean()) {
      Optional<WatchResponse> next = watch.next(PROGRESS_INTERVAL);
      if (next.isEmpty()) {
        watch.requestProgress();
        continue;
      }
      WatchResponse response = next.get();
      if (response.getCompactRevision() > 0) {
        return new Pass(List.of(), false, response.getCompactRevision());
      }
      if (response.getCanceled()) {
        throw WatchEnd.of(response).asRuntimeException();
      }
      done = response.getEventsCount() == 0 && response.getHeader().getRevision() >= until;
      for (Event event : response.getEventsList()) {
        done = event.getKv().getModRevision() > until;
        found.add(event.getKv());
        bytes += event.getKv().getKey().size();
        while (found.size() > FOUND_MAX || bytes > StoreSession.RESPONSE_BYTES) {
          bytes -= found.removeFirst().getKey().size();
          full = true;
        }
      }
    }
    return new Pass(found, full, 0);
  }
}
