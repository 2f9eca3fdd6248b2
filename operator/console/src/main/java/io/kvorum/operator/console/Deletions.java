package io.kvorum.operator.console;

import com.google.protobuf.ByteString;
import io.kvorum.client.WatchEnd;
import io.kvorum.operator.store.GrpcKeys.Following;
import io.kvorum.protocol.etcdserverpb.WatchCreateRequest;
import io.kvorum.protocol.etcdserverpb.WatchResponse;
import io.kvorum.protocol.mvccpb.Event;
import java.time.Duration;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Function;

/**
 * When a key was deleted.
 *
 * @param revisions of the newest deletions
 * @param compacted there may have been more before
 */
record Deletions(NavigableSet<Long> revisions, boolean compacted) {
  private static final int MOST = 1_000;

  /** A member answers about progress once a watch has caught up, and not before. */
  private static final Duration AGAIN = Duration.ofMillis(100);

  /** Answers and pauses after which what was found has to do. */
  private static final int ROUNDS = 30;

  /** Compactions that may come between. */
  private static final int BEGINNINGS = 3;

  /** Asks a watch that leaves out all writes. */
  static Deletions read(
      Function<WatchCreateRequest, Following> watches, ByteString key, long until) {
    TreeSet<Long> found = new TreeSet<>();
    long from = 1;
    for (int beginning = 0; beginning < BEGINNINGS; beginning++) {
      WatchCreateRequest wanted =
          WatchCreateRequest.newBuilder()
              .setKey(key)
              .setStartRevision(from)
              .addFilters(WatchCreateRequest.FilterType.NOPUT)
              .build();
      try (Following watch = watches.apply(wanted)) {
        long compacted = collect(watch, until, found);
        if (compacted == 0) {
          break;
        }
        from = compacted;
      }
    }
    return new Deletions(found, from > 1);
  }

  /** Returns the revision below which nothing is left, when that is why the watch ended; else 0. */
  private static long collect(Following watch, long until, TreeSet<Long> found) {
    watch.askProgress();
    for (int round = 0; round < ROUNDS; round++) {
      Optional<WatchResponse> next = watch.next(AGAIN);
      if (next.isEmpty()) {
        watch.askProgress();
        continue;
      }
      WatchResponse told = next.get();
      if (told.getCompactRevision() > 0) {
        return told.getCompactRevision();
      }
      if (told.getCanceled()) {
        throw WatchEnd.of(told).asRuntimeException();
      }
      for (Event event : told.getEventsList()) {
        found.add(event.getKv().getModRevision());
      }
      while (found.size() > MOST) {
        found.pollFirst();
      }
      if (told.getEventsCount() == 0 && told.getHeader().getRevision() >= until) {
        return 0;
      }
    }
    return 0;
  }
}
