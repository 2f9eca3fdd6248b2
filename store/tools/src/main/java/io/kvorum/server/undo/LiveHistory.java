package io.kvorum.server.undo;

import io.grpc.Channel;
import io.kvorum.client.BlockingWatch;
import io.kvorum.client.WatchEnd;
import io.kvorum.protocol.etcdserverpb.WatchCreateRequest;
import io.kvorum.protocol.etcdserverpb.WatchGrpc;
import io.kvorum.protocol.etcdserverpb.WatchResponse;
import io.kvorum.protocol.mvccpb.Event;
import io.kvorum.server.backup.HistoryReplay.Sink;
import io.kvorum.server.cli.KeyRange;
import io.kvorum.server.cli.Session;
import io.kvorum.server.kv.TimesService;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.stream.Gatherers;

/** Replays the history that a cluster has not compacted, with a watch. */
record LiveHistory(Session session, KeyRange range, boolean previous) {
  private static final Duration POLL = Duration.ofMillis(50);

  /** Returns the oldest revision that can be read, or 0 if none is compacted. */
  long oldest() throws IOException, InterruptedException {
    return replay(1, 0, (_, _) -> {});
  }

  /** Returns the revision of the last compaction that has removed wanted changes, or 0. */
  long read(long first, long last, Sink sink) throws IOException, InterruptedException {
    long compacted = 0;
    while (first <= last && (first = replay(first, last, sink)) > 0) {
      compacted = first;
    }
    return compacted;
  }

  private BlockingWatch watch(Channel channel, long first) {
    var request = WatchCreateRequest.newBuilder().setKey(range.key()).setRangeEnd(range.end());
    request.setPrevKv(previous);
    var watch = new BlockingWatch(WatchGrpc.newBlockingV2Stub(channel), "the member has stopped");
    watch.start(request.setStartRevision(first).setFragment(true).build(), session.commandTimeout);
    return watch;
  }

  /** Returns 0 at the end, or the revision of a compaction that has cancelled the watch. */
  private long replay(long first, long last, Sink sink) throws IOException, InterruptedException {
    // The member that serves this read is up to date.
    session.header(range);
    try (var watch = session.connection(session.lastUsed).call(channel -> watch(channel, first))) {
      return replay(watch, first, last, sink);
    }
  }

  private long replay(BlockingWatch watch, long first, long last, Sink sink) throws IOException {
    // A member is silent while it scans a long history without a match.
    long pollsMax = session.commandTimeout.plusMinutes(1).dividedBy(POLL);
    for (long polls = 0; polls < pollsMax; polls++) {
      WatchResponse response = watch.next(POLL).orElse(null);
      if (response == null) {
        watch.requestProgress();
        continue;
      } else if (response.getCompactRevision() > first) {
        return response.getCompactRevision();
      } else if (response.getCanceled()) {
        throw WatchEnd.of(response).asRuntimeException();
      }
      List<Event> events = response.getEventsList();
      var wanted = events.stream().filter(event -> event.getKv().getModRevision() <= last);
      for (var page : wanted.gather(Gatherers.windowFixed(TimesService.REVISIONS_MAX)).toList()) {
        sink.take(page, 0);
        polls = 0;
      }
      if (events.isEmpty()
          ? response.getHeader().getRevision() >= last
          : events.getLast().getKv().getModRevision() > last) {
        return 0;
      }
    }
    throw new IOException("the member has not sent the whole history; raise --command-timeout");
  }
}
