package io.kvorum.server.undo;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.kvorum.client.BlockingWatch;
import io.kvorum.protocol.etcdserverpb.WatchCreateRequest;
import io.kvorum.protocol.etcdserverpb.WatchGrpc;
import io.kvorum.protocol.etcdserverpb.WatchResponse;
import io.kvorum.server.base.Digests;
import io.kvorum.server.cli.KeyRange;
import io.kvorum.server.cli.Session;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.stream.LongStream;

/**
 * The keys that were deleted after a revision. No comparison in a transaction can tell such a key
 * from one that has been absent all the time, so they come from a watch.
 */
final class LaterDeletions {
  private static final int DELETIONS_MAX = 2_000_000;
  private static final Duration QUIET_TIME = Duration.ofMillis(50);

  private final Session session;
  private final KeyRange range;

  /** Sorted, with 64 bits for each key. A collision could only cause a false conflict. */
  private long[] hashes = {};

  private long seen;
  boolean complete = true;

  LaterDeletions(Session session, KeyRange range, long after) {
    this.session = session;
    this.range = range;
    this.seen = after;
  }

  boolean contains(ByteString key) {
    return hashes.length > 0 && Arrays.binarySearch(hashes, hash(key)) >= 0;
  }

  /** Reads up to the present revision, and returns it. A compaction leaves the set incomplete. */
  long catchUp() throws IOException, InterruptedException {
    long now = session.revision(range);
    complete &= seen >= now || session.read(channel -> watch(channel, now));
    seen = now;
    return now;
  }

  /** Spares the watch while the caller is the only writer. */
  void skipOwn(long revision) {
    seen = seen + 1 == revision ? revision : seen;
  }

  private boolean watch(Channel channel, long revision) {
    var request = WatchCreateRequest.newBuilder().setKey(range.key()).setRangeEnd(range.end());
    request.setFragment(true).addFilters(WatchCreateRequest.FilterType.NOPUT);
    var stub = WatchGrpc.newBlockingV2Stub(channel).withDeadlineAfter(Duration.ofMinutes(5));
    try (BlockingWatch watch = new BlockingWatch(stub, "the member ended the watch")) {
      watch.start(request.setStartRevision(seen + 1).build(), session.commandTimeout);
      LongStream.Builder found = LongStream.builder();
      for (int count = hashes.length; count <= DELETIONS_MAX; ) {
        WatchResponse next = watch.next(QUIET_TIME).orElse(null);
        if (next != null && next.getCanceled()) {
          return false;
        } else if (next != null && next.getEventsCount() > 0) {
          next.getEventsList().forEach(event -> found.add(hash(event.getKv().getKey())));
          count += next.getEventsCount();
        } else if (next != null && next.getHeader().getRevision() >= revision) {
          hashes = LongStream.concat(Arrays.stream(hashes), found.build()).toArray();
          Arrays.sort(hashes);
          return true;
        }
        watch.requestProgress();
      }
      return false;
    }
  }

  private static long hash(ByteString key) {
    return ByteBuffer.wrap(Digests.sha256().digest(key.toByteArray())).getLong();
  }
}
