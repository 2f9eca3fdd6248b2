package io.kvorum.server.standby;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.ProtoUtils;
import io.kvorum.client.Calls;
import io.kvorum.client.WatchEnd;
import io.kvorum.protocol.etcdserverpb.WatchCreateRequest;
import io.kvorum.protocol.etcdserverpb.WatchGrpc;
import io.kvorum.protocol.etcdserverpb.WatchRequest;
import io.kvorum.protocol.etcdserverpb.WatchResponse;
import io.kvorum.protocol.internal.EncodedWatchResponse;
import io.kvorum.protocol.mvccpb.Event;
import java.time.Duration;
import java.util.AbstractList;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * A watch of all keys of another cluster, which yields only complete revisions. It receives ahead
 * of its reader, up to {@value #BUFFER_BYTES} bytes, and keeps events encoded until they are read.
 * One thread reads it.
 */
public final class EventStream implements AutoCloseable {
  private static final int BUFFER_BYTES = 2 << 20;
  private static final Duration CREATION_TIME = Duration.ofSeconds(10);
  private static final ByteString ALL = ByteString.copyFrom(new byte[1]);

  private final ClientCall<WatchRequest, EncodedWatchResponse> call;
  private final int revisionBytesMax;
  private final Deque<EncodedWatchResponse> received = new ArrayDeque<>();
  private final List<ByteString> incomplete = new ArrayList<>();
  private long incompleteBytes;
  private long incompleteRevision;
  private long receivedBytes;
  private Status end;

  /** The history that the watch needs was compacted. */
  public static final class CompactedException extends Exception {
    private static final long serialVersionUID = 1L;
    private final long revision;

    CompactedException(long revision) {
      super("the source is compacted at revision " + revision);
      this.revision = revision;
    }

    public long revision() {
      return revision;
    }
  }

  /** The next revision, or the next response without fragments, exceeds the stream's limit. */
  static final class TooLargeException extends StatusRuntimeException {
    private static final long serialVersionUID = 1L;

    TooLargeException() {
      super(Status.OUT_OF_RANGE.withDescription("a revision is too large for a watch"));
    }
  }

  private EventStream(Channel channel, int messageBytesMax, int revisionBytesMax) {
    MethodDescriptor<WatchRequest, WatchResponse> watch = WatchGrpc.getWatchMethod();
    this.call =
        channel.newCall(
            watch.toBuilder(
                    watch.getRequestMarshaller(),
                    ProtoUtils.marshaller(EncodedWatchResponse.getDefaultInstance()))
                .build(),
            CallOptions.DEFAULT.withMaxInboundMessageSize(messageBytesMax));
    this.revisionBytesMax = revisionBytesMax;
  }

  /** Starts to watch at a revision. Each revision is held as a whole, up to 2 GiB. */
  public static EventStream open(RemoteCluster cluster, long revision) {
    return open(cluster, revision, true, Integer.MAX_VALUE);
  }

  /**
   * Starts a watch that fails with {@link TooLargeException} rather than hold more than {@code
   * bytesMax} of events.
   */
  static EventStream open(RemoteCluster cluster, long revision, boolean fragments, int bytesMax) {
    return cluster.use(channel -> {
      EventStream stream =
          new EventStream(
              channel, fragments ? RemoteCluster.MESSAGE_BYTES_MAX : bytesMax, bytesMax);
      try {
        stream.create(revision, fragments);
        return stream;
      } catch (RuntimeException failed) {
        stream.close();
        throw failed;
      }
    });
  }

  private synchronized void create(long revision, boolean fragments) {
    call.start(new Receiver(), new Metadata());
    call.request(1);
    call.sendMessage(
        WatchRequest.newBuilder()
            .setCreateRequest(
                WatchCreateRequest.newBuilder()
                    .setKey(ALL)
                    .setRangeEnd(ALL)
                    .setStartRevision(revision)
                    .setFragment(fragments))
            .build());
    if (!await(System.nanoTime() + CREATION_TIME.toNanos())) {
      throw Status.UNAVAILABLE
          .withDescription("the watch was not created in time")
          .asRuntimeException();
    }
    EncodedWatchResponse first = received.getFirst();
    if (first.getCanceled() && first.getCompactRevision() == 0) {
      throw cancellation(first);
    }
  }

  private static StatusRuntimeException cancellation(EncodedWatchResponse response) {
    return WatchEnd.of(
            WatchResponse.newBuilder().setCancelReason(response.getCancelReason()).build())
        .asRuntimeException();
  }

  /**
   * Returns the events of all revisions that have arrived, or an empty list if none arrives in
   * time. The list decodes an event each time that it is read.
   */
  public synchronized List<Event> next(Duration time) throws CompactedException {
    long deadline = System.nanoTime() + time.toNanos();
    List<ByteString> events = new ArrayList<>();
    while (events.isEmpty() ? await(deadline) : !received.isEmpty()) {
      EncodedWatchResponse response = received.getFirst();
      if (response.getCanceled()
          || response.getCompactRevision() > 0
          || incompleteBytes > revisionBytesMax) {
        if (!events.isEmpty()) {
          break;
        }
        if (response.getCompactRevision() > 0) {
          throw new CompactedException(response.getCompactRevision());
        }
        throw response.getCanceled() ? cancellation(response) : new TooLargeException();
      }
      take();
      if (response.getFragment()) {
        response.getEventsList().forEach(event -> addFragmented(event, events));
      } else if (response.getEventsCount() > 0) {
        complete(events);
        events.addAll(response.getEventsList());
      }
    }
    return new AbstractList<>() {
      @Override
      public Event get(int index) {
        return decode(events.get(index));
      }

      @Override
      public int size() {
        return events.size();
      }
    };
  }

  /**
   * etcd cuts up to 1,000 revisions into one series of fragments, so a revision is passed on as
   * soon as the next one begins.
   */
  private void addFragmented(ByteString event, List<ByteString> events) {
    long revision = decode(event).getKv().getModRevision();
    if (revision != incompleteRevision) {
      complete(events);
      incompleteRevision = revision;
    }
    incomplete.add(event);
    incompleteBytes += event.size();
  }

  private void complete(List<ByteString> events) {
    events.addAll(incomplete);
    incomplete.clear();
    incompleteBytes = 0;
  }

  private static Event decode(ByteString event) {
    try {
      return Event.parseFrom(event);
    } catch (InvalidProtocolBufferException damaged) {
      throw Status.INTERNAL
          .withDescription("an event cannot be read")
          .withCause(damaged)
          .asRuntimeException();
    }
  }

  private void take() {
    boolean paused = receivedBytes >= BUFFER_BYTES;
    receivedBytes -= received.removeFirst().getSerializedSize();
    if (paused && receivedBytes < BUFFER_BYTES) {
      call.request(1);
    }
  }

  /** Returns whether a response is there before the deadline. */
  private boolean await(long deadline) {
    try {
      while (received.isEmpty() && end == null && deadline - System.nanoTime() > 0) {
        TimeUnit.NANOSECONDS.timedWait(this, deadline - System.nanoTime());
      }
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
      throw Status.CANCELLED.withDescription("interrupted").asRuntimeException();
    }
    if (received.isEmpty() && end != null) {
      throw Calls.isTooLarge(end) ? new TooLargeException() : end.asRuntimeException();
    }
    return !received.isEmpty();
  }

  @Override
  public void close() {
    call.cancel("the watch has ended", null);
  }

  private final class Receiver extends ClientCall.Listener<EncodedWatchResponse> {
    @Override
    public void onMessage(EncodedWatchResponse response) {
      synchronized (EventStream.this) {
        received.add(response);
        receivedBytes += response.getSerializedSize();
        if (receivedBytes < BUFFER_BYTES) {
          call.request(1);
        }
        EventStream.this.notifyAll();
      }
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      synchronized (EventStream.this) {
        end = status.isOk() ? Status.UNAVAILABLE.withDescription("the watch was closed") : status;
        EventStream.this.notifyAll();
      }
    }
  }
}
