package io.kvorum.server.agent.copy;

import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.Status;
import io.kvorum.client.Calls;
import io.kvorum.client.OpenStream;
import io.kvorum.client.WatchEnd;
import io.kvorum.mvcc.Change;
import io.kvorum.protocol.etcdserverpb.ResponseHeader;
import io.kvorum.protocol.etcdserverpb.WatchCreateRequest;
import io.kvorum.protocol.etcdserverpb.WatchProgressRequest;
import io.kvorum.protocol.etcdserverpb.WatchRequest;
import io.kvorum.protocol.etcdserverpb.WatchResponse;
import io.kvorum.protocol.mvccpb.Event;
import io.kvorum.server.watch.EncodedWatchResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;

/**
 * One stream with one watch for each span. Everything is heard on the executor, in order; the next response is taken from the network once the one before was dealt with, so
 * that at most one waits. With {@code hasleader}, so that a member without a leader ends it.
 */
final class UpstreamWatch {
  /** What a stream tells; nothing after the end. */
  interface Listener {
    /** Each response's header. */
    void heard(ResponseHeader header);

    /** All watches are there. */
    void opened();

    /** Whole revisions of one span, in order. */
    void events(int span, List<Change> changes);

    /** No event up to a revision is missing; {@code span} -1: in any. */
    void progress(int span, long revision);

    /** The stream is over: its next revision is compacted, it was refused, or it broke. */
    void ended(End end);
  }

  /** Why a stream is over. */
  sealed interface End {
    /** @param floor oldest revision that the cluster still has */
    record Compacted(long floor) implements End {}

    /** The next events are more than one message may hold. */
    record TooLarge() implements End {}

    /** By a member that will not let this caller watch, or is no longer there. */
    record Broken(Status status) implements End {}
  }

  private final int spans;
  private final Listener listener;
  private final OpenStream<WatchRequest, EncodedWatchResponse> stream;
  private final long decodedBytesMax;
  private int created;
  private boolean over;

  /** Stays set if the listener throws. Later responses are then dropped, because they would follow a gap in the history. */
  private boolean taking;

  /**
   * @param from first revision to be told of
   * @param messageBytesMax of one response
   */
  UpstreamWatch(Channel channel, List<Span> spans, long from, int messageBytesMax, Executor executor, Listener listener) {
    this.spans = spans.size();
    this.listener = listener;
    this.decodedBytesMax = 4L * messageBytesMax;
    CallOptions options = CallOptions.DEFAULT.withMaxInboundMessageSize(messageBytesMax);
    this.stream = new OpenStream<>(channel, EncodedWatchResponse.METHOD, options, "the cluster ended the watch stream", executor, this::received, this::closed);
    for (int i = 0; i < spans.size(); i++) {
      WatchCreateRequest.Builder create =
          WatchCreateRequest.newBuilder()
              .setKey(spans.get(i).rangeKey())
              .setRangeEnd(spans.get(i).rangeEnd())
              .setStartRevision(from)
              .setProgressNotify(true)
              .setWatchId(i + 1);
      stream.send(WatchRequest.newBuilder().setCreateRequest(create).build());
    }
  }

  boolean open() {
    return !over && created == spans;
  }

  /** Asks how far all watches are; there is no answer while one is behind. */
  void askProgress() {
    if (!over) {
      stream.send(WatchRequest.newBuilder().setProgressRequest(WatchProgressRequest.getDefaultInstance()).build());
    }
  }

  /** Ends it; nothing more is heard. */
  void cancel() {
    over = true;
    stream.cancel();
  }

  private void end(End end) {
    cancel();
    listener.ended(end);
  }

  private void closed(Status status) {
    end(Calls.isTooLarge(status) ? new End.TooLarge() : new End.Broken(status));
  }

  private void received(EncodedWatchResponse response) {
    if (!taking) {
      taking = true;
      take(response);
      taking = false;
    }
  }

  private void take(EncodedWatchResponse encoded) {
    if (HeapCost.events(encoded.events().size(), encoded.eventCount()) > decodedBytesMax) {
      end(new End.TooLarge());
      return;
    }
    try {
      take(encoded.decode());
    } catch (InvalidProtocolBufferException e) {
      end(new End.Broken(Status.INTERNAL.withDescription("cannot decode the events of a watch response").withCause(e)));
    }
  }

  private void take(WatchResponse response) {
    listener.heard(response.getHeader());
    if (over) {
      return;
    }
    int span = (int) response.getWatchId() - 1;
    if (response.getCanceled()) {
      Status reason = WatchEnd.of(response);
      end(response.getCompactRevision() > 0 && !Calls.isRefusal(reason) ? new End.Compacted(response.getCompactRevision()) : new End.Broken(reason));
    } else if (response.getCreated()) {
      if (++created == spans) {
        listener.opened();
      }
    } else if (response.getEventsCount() > 0) {
      listener.events(span, changes(response));
    } else {
      listener.progress(response.getWatchId() < 0 ? -1 : span, response.getHeader().getRevision());
    }
  }

  private static List<Change> changes(WatchResponse response) {
    List<Change> changes = new ArrayList<>(response.getEventsCount());
    long main = 0;
    int sub = 0;
    for (Event event : response.getEventsList()) {
      sub = event.getKv().getModRevision() == main ? sub + 1 : 0;
      main = event.getKv().getModRevision();
      changes.add(Changes.of(event, sub));
    }
    return changes;
  }
}
