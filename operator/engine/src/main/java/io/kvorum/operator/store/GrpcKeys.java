package io.kvorum.operator.store;

import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.BlockingClientCall;
import io.kvorum.client.WatchEnd;
import io.kvorum.operator.store.StoreAdmin.Endpoint;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.RangeResponse;
import io.kvorum.protocol.etcdserverpb.WatchCreateRequest;
import io.kvorum.protocol.etcdserverpb.WatchGrpc;
import io.kvorum.protocol.etcdserverpb.WatchProgressRequest;
import io.kvorum.protocol.etcdserverpb.WatchRequest;
import io.kvorum.protocol.etcdserverpb.WatchResponse;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;

/**
 * Reads keys and follows them with the operator's own credentials, and never writes. A member that
 * cannot be reached is passed over for the next, three at most. Safe for several threads.
 */
public final class GrpcKeys {
  /** A watch that somebody forgot ends by itself. */
  private static final Duration WATCH_DEADLINE = Duration.ofHours(1);

  private static final int MEMBERS_TRIED_MAX = 3;

  private final GrpcStoreAdmin store;

  /**
   * Reads through these connections.
   *
   * @param store whose connections and credentials are used
   */
  public GrpcKeys(GrpcStoreAdmin store) {
    this.store = store;
  }

  /**
   * Reads a range.
   *
   * @param bytesMax of the answer; {@link io.kvorum.client.Calls#isTooLarge} tells of more
   * @throws StatusRuntimeException as the member refused it, or the last one that was tried
   */
  public RangeResponse range(List<Endpoint> members, RangeRequest request, int bytesMax) {
    return withFailover(
        members,
        endpoint ->
            store.call(
                endpoint,
                KVGrpc::newBlockingStub,
                stub -> stub.withMaxInboundMessageSize(bytesMax).range(request)));
  }

  /**
   * Begins a watch.
   *
   * @throws StatusRuntimeException as the member refused it, or the last one that was tried
   */
  public KeyWatch follow(List<Endpoint> members, WatchCreateRequest create) {
    return withFailover(
        members,
        endpoint ->
            store.call(
                endpoint,
                WatchGrpc::newBlockingV2Stub,
                WATCH_DEADLINE,
                stub -> begin(stub.watch(), create)));
  }

  /** Waits for the first answer: that is where a token or a permission is refused. */
  private static KeyWatch begin(
      BlockingClientCall<WatchRequest, WatchResponse> call, WatchCreateRequest create) {
    KeyWatch watch = new KeyWatch(call);
    try {
      watch.send(WatchRequest.newBuilder().setCreateRequest(create).build());
      WatchResponse first =
          watch
              .next(StoreAdmin.TIMEOUT)
              .orElseThrow(
                  () ->
                      Status.DEADLINE_EXCEEDED
                          .withDescription("the watch did not begin in time")
                          .asRuntimeException());
      if (first.getCanceled()) {
        throw WatchEnd.of(first).asRuntimeException();
      }
      return watch;
    } catch (StatusRuntimeException refused) {
      watch.close();
      throw refused;
    }
  }

  private static <T> T withFailover(List<Endpoint> members, Function<Endpoint, T> what) {
    StatusRuntimeException last =
        Status.UNAVAILABLE.withDescription("there is no member to connect to").asRuntimeException();
    for (Endpoint endpoint : members.subList(0, Math.min(MEMBERS_TRIED_MAX, members.size()))) {
      try {
        return what.apply(endpoint);
      } catch (StatusRuntimeException e) {
        last = e;
        if (!isRetryable(e.getStatus())) {
          throw e;
        }
      }
    }
    throw last;
  }

  private static boolean isRetryable(Status status) {
    return status.getCode() == Status.Code.UNAVAILABLE
        || status.getCode() == Status.Code.DEADLINE_EXCEEDED;
  }

  /** A watch under way. For one thread. */
  public static final class KeyWatch implements AutoCloseable {
    private final BlockingClientCall<WatchRequest, WatchResponse> call;

    private KeyWatch(BlockingClientCall<WatchRequest, WatchResponse> call) {
      this.call = call;
    }

    /** Asks up to which revision all was told; the answer comes once there is nothing left. */
    public void requestProgress() {
      send(
          WatchRequest.newBuilder()
              .setProgressRequest(WatchProgressRequest.getDefaultInstance())
              .build());
    }

    /**
     * What comes next; the member sends no more than is taken.
     *
     * @return empty when nothing came in time
     * @throws StatusRuntimeException when the watch has ended
     */
    public Optional<WatchResponse> next(Duration limit) {
      try {
        WatchResponse response = call.read(limit.toMillis(), TimeUnit.MILLISECONDS);
        if (response == null) {
          throw Status.UNAVAILABLE
              .withDescription("the member ended the watch")
              .asRuntimeException();
        }
        return Optional.of(response);
      } catch (TimeoutException nothing) {
        return Optional.empty();
      } catch (StatusException ended) {
        throw ended.getStatus().asRuntimeException();
      } catch (InterruptedException ended) {
        throw interrupted(ended);
      }
    }

    private void send(WatchRequest request) {
      try {
        call.write(request);
      } catch (StatusException ended) {
        throw ended.getStatus().asRuntimeException();
      } catch (InterruptedException ended) {
        throw interrupted(ended);
      }
    }

    private static StatusRuntimeException interrupted(InterruptedException cause) {
      Thread.currentThread().interrupt();
      return Status.CANCELLED.withDescription("interrupted").withCause(cause).asRuntimeException();
    }

    @Override
    public void close() {
      call.cancel("nobody reads on", null);
    }
  }
}
