package io.kvorum.server.standby;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.kvorum.client.WatchEnd;
import io.kvorum.protocol.etcdserverpb.WatchCreateRequest;
import io.kvorum.protocol.etcdserverpb.WatchGrpc;
import io.kvorum.protocol.etcdserverpb.WatchRequest;
import io.kvorum.protocol.etcdserverpb.WatchResponse;
import io.kvorum.protocol.mvccpb.Event;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * A watch of all keys of another cluster, which yields only complete revisions. It receives ahead
 * of its reader, up to {@value #BUFFER_BYTES} bytes. A revision that is larger is held as a whole.
 * One thread reads it.
 */
public final class EventStream implements AutoCloseable {
  private static final int BUFFER_BYTES = 8 << 20;
  private static final Duration CREATION_TIME = Duration.ofSeconds(10);

  private final ClientCall<WatchRequest, WatchResponse> call;
  private final Deque<WatchResponse> received = new ArrayDeque<>();
  private final List<Event> incomplete = new ArrayList<>();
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

  private EventStream(Channel channel) {
    this.call = channel.newCall(WatchGrpc.getWatchMethod(), CallOptions.DEFAULT);
  }

  /** Starts to watch at a revision. */
  public static EventStream open(RemoteCluster cluster, long revision) {
    return cluster.use(
        channel -> {
          EventStream stream = new EventStream(channel);
          try {
            stream.create(revision);
            return stream;
          } catch (RuntimeException failed) {
            stream.close();
            throw failed;
          }
        });
  }

  private synchronized void create(long revision) {
    call.start(new Receiver(), new Metadata());
    call.request(1);
    ByteString all = ByteString.copyFrom(new byte[1]);
    call.sendMessage(
        WatchRequest.newBuilder()
            .setCreateRequest(
                WatchCreateRequest.newBuilder()
                    .setKey(all)
                    .setRangeEnd(all)
                    .setStartRevision(revision)
                    .setFragment(true))
            .build());
    if (!await(System.nanoTime() + CREATION_TIME.toNanos())) {
      throw Status.UNAVAILABLE
          .withDescription("the watch was not created in time")
          .asRuntimeException();
    }
    WatchResponse first = received.getFirst();
    if (first.getCanceled() && first.getCompactRevision() == 0) {
      throw WatchEnd.of(first).asRuntimeException();
    }
  }

  /**
   * Returns the events of all revisions that have arrived, or an empty list if none arrives in
   * time.
   */
  public synchronized List<Event> next(Duration time) throws CompactedException {
    long deadline = System.nanoTime() + time.toNanos();
    List<Event> events = new ArrayList<>();
    while (events.isEmpty() ? await(deadline) : !received.isEmpty()) {
      WatchResponse response = received.getFirst();
      if (response.getCanceled() || response.getCompactRevision() > 0) {
        if (!events.isEmpty()) {
          break;
        }
        if (response.getCompactRevision() > 0) {
          throw new CompactedException(response.getCompactRevision());
        }
        throw WatchEnd.of(response).asRuntimeException();
      }
      take();
      incomplete.addAll(response.getEventsList());
      if (!response.getFragment() && response.getEventsCount() > 0) {
        events.addAll(incomplete);
        incomplete.clear();
      }
    }
    return events;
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
      throw end.asRuntimeException();
    }
    return !received.isEmpty();
  }

  @Override
  public void close() {
    call.cancel("the watch has ended", null);
  }

  private final class Receiver extends ClientCall.Listener<WatchResponse> {
    @Override
    public void onMessage(WatchResponse response) {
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
