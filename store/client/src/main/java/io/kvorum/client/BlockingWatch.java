package io.kvorum.client;

import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.BlockingClientCall;
import io.kvorum.protocol.etcdserverpb.WatchCreateRequest;
import io.kvorum.protocol.etcdserverpb.WatchGrpc;
import io.kvorum.protocol.etcdserverpb.WatchProgressRequest;
import io.kvorum.protocol.etcdserverpb.WatchRequest;
import io.kvorum.protocol.etcdserverpb.WatchResponse;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * A watch stream that one thread reads. Flow control keeps the member from sending ahead. Once the
 * stream has ended, the methods throw {@link StatusRuntimeException}. They treat an interrupt as
 * {@link Calls#join} does. This class needs a gRPC release that has {@link BlockingClientCall}.
 */
public final class BlockingWatch implements AutoCloseable {
  /** A timeout that never expires. */
  public static final Duration NO_TIMEOUT = Duration.ofDays(36_500);

  private final BlockingClientCall<WatchRequest, WatchResponse> call;
  private final String endText;

  /**
   * Opens the stream with the stub's headers and deadline.
   *
   * @param endText describes the {@code UNAVAILABLE} of a stream that ends without an error
   */
  public BlockingWatch(WatchGrpc.WatchBlockingV2Stub stub, String endText) {
    this.call = stub.watch();
    this.endText = endText;
  }

  /** Requests a watch. The next response confirms or refuses it. */
  public void create(WatchCreateRequest request) {
    send(WatchRequest.newBuilder().setCreateRequest(request));
  }

  /**
   * Creates a watch and returns its confirmation. A refusal, such as that of an expired token, is
   * thrown, so that {@link Connection#call} can log in again. Any failure closes the stream.
   */
  public WatchResponse start(WatchCreateRequest request, Duration timeout) {
    Status late = Status.DEADLINE_EXCEEDED.withDescription("the watch did not begin in time");
    try {
      create(request);
      WatchResponse first = next(timeout).orElseThrow(late::asRuntimeException);
      if (first.getCanceled()) {
        throw WatchEnd.of(first).asRuntimeException();
      }
      return first;
    } catch (StatusRuntimeException refused) {
      close();
      throw refused;
    }
  }

  /** Requests a progress notification. The member sends it once the watch has caught up. */
  public void requestProgress() {
    send(WatchRequest.newBuilder().setProgressRequest(WatchProgressRequest.getDefaultInstance()));
  }

  /** Waits for the next response. */
  public WatchResponse next() {
    return next(NO_TIMEOUT).orElseThrow();
  }

  /** Returns the next response, or empty if none arrives in time. */
  public Optional<WatchResponse> next(Duration timeout) {
    try {
      WatchResponse response = call.read(timeout.toNanos(), TimeUnit.NANOSECONDS);
      if (response == null) {
        throw Status.UNAVAILABLE.withDescription(endText).asRuntimeException();
      }
      return Optional.of(response);
    } catch (TimeoutException quiet) {
      return Optional.empty();
    } catch (StatusException ended) {
      throw ended.getStatus().asRuntimeException();
    } catch (InterruptedException stopped) {
      throw Calls.interrupted(stopped);
    }
  }

  private void send(WatchRequest.Builder request) {
    try {
      call.write(request.build());
    } catch (StatusException ended) {
      throw ended.getStatus().asRuntimeException();
    } catch (InterruptedException stopped) {
      throw Calls.interrupted(stopped);
    }
  }

  @Override
  public void close() {
    call.cancel("the watch is no longer needed", null);
  }
}
