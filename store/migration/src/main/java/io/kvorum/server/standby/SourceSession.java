package io.kvorum.server.standby;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.stub.BlockingClientCall;
import io.kvorum.protocol.etcdserverpb.WatchCreateRequest;
import io.kvorum.protocol.etcdserverpb.WatchGrpc;
import io.kvorum.protocol.etcdserverpb.WatchRequest;
import io.kvorum.protocol.etcdserverpb.WatchResponse;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * A connection to the source that notices when the process behind it ends. A gRPC channel
 * reconnects silently, so its next response may come from a source that was restored after it had
 * been checked. A stream cannot move to another process, so the session keeps one open, and {@link
 * #confirm} makes a round trip on it. Thread-safe.
 */
final class SourceSession implements AutoCloseable {
  private static final long ROUND_TRIP_SECONDS = 10;

  /** A server refuses this watch at once, and keeps the stream open. */
  private static final WatchRequest PING =
      WatchRequest.newBuilder()
          .setCreateRequest(
              WatchCreateRequest.newBuilder()
                  .setKey(ByteString.copyFromUtf8("b"))
                  .setRangeEnd(ByteString.copyFromUtf8("a"))
                  .setStartRevision(-1))
          .build();

  private final RemoteCluster source;
  private final BlockingClientCall<WatchRequest, WatchResponse> stream;
  private volatile boolean ended;

  private SourceSession(RemoteCluster source, Channel channel) {
    this.source = source;
    this.stream = WatchGrpc.newBlockingV2Stub(channel).watch();
  }

  /** The caller still closes the connection. */
  static SourceSession open(RemoteCluster source) {
    return source.use(channel -> {
      SourceSession session = new SourceSession(source, channel);
      session.confirm();
      return session;
    });
  }

  RemoteCluster source() {
    return source;
  }

  /**
   * Returns only if the source has been running since the session was opened. Call it after reading
   * from the source, and before storing the result.
   */
  synchronized void confirm() {
    Status failure = Status.UNAVAILABLE.withDescription("the connection was interrupted");
    try {
      if (!ended
          && stream.write(PING, ROUND_TRIP_SECONDS, TimeUnit.SECONDS)
          && stream.read(ROUND_TRIP_SECONDS, TimeUnit.SECONDS) != null) {
        return;
      }
    } catch (StatusException failed) {
      failure = failed.getStatus();
    } catch (TimeoutException silent) {
      failure = failure.withDescription("no response within " + ROUND_TRIP_SECONDS + " seconds");
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
    }
    close();
    throw failure.asRuntimeException();
  }

  boolean hasEnded() {
    return ended;
  }

  @Override
  public synchronized void close() {
    ended = true;
    stream.cancel("the session has ended", null);
  }
}
