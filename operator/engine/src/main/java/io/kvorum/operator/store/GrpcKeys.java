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
 * Reads and watches keys with the operator's credentials, and never writes. If a member is
 * unreachable, the next is tried, up to three in all. Thread-safe.
 */
public final class GrpcKeys {
  /** The deadline ends a watch that was never closed. */
  private static final Duration WATCH_DEADLINE = Duration.ofHours(1);

  private static final int MEMBERS_TRIED_MAX = 3;

  private final GrpcStoreAdmin store;

  /**
   * Uses the connections and credentials of the given client.
   *
   * @param store whose connections and credentials are used
   */
  public GrpcKeys(GrpcStoreAdmin store) {
    this.store = store;
  }

  /**
   * Reads a range.
   *
   * @param bytesMax the size limit of the response; see {@link io.kvorum.client.Calls#isTooLarge}
   * @throws StatusRuntimeException the error of the last member that was tried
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
   * Starts a watch.
   *
   * @throws StatusRuntimeException the error of the last member that was tried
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

  /** Waits for the first response, which reports an invalid token or a missing permission. */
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

  /** An open watch. Not thread-safe. */
  public static final class KeyWatch implements AutoCloseable {
    private final BlockingClientCall<WatchRequest, WatchResponse> call;

    private KeyWatch(BlockingClientCall<WatchRequest, WatchResponse> call) {
      this.call = call;
    }

    /** Requests a progress notification. The member sends it once the watch has caught up. */
    public void requestProgress() {
      send(
          WatchRequest.newBuilder()
              .setProgressRequest(WatchProgressRequest.getDefaultInstance())
              .build());
    }

    /**
     * Returns the next response. Flow control keeps the member from sending ahead.
     *
     * @return empty if nothing arrived in time
     * @throws StatusRuntimeException if the watch has ended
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
