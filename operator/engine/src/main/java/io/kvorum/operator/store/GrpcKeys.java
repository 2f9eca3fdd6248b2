package io.kvorum.operator.store;

import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.AbstractBlockingStub;
import io.grpc.stub.BlockingClientCall;
import io.grpc.stub.ClientCalls;
import io.kvorum.client.WatchEnd;
import io.kvorum.operator.store.StoreAdmin.Endpoint;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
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
 * Sends the console's requests, with the operator's credentials or a user's token. If a member is
 * unreachable, the next is tried, up to three in all. Thread-safe.
 */
public final class GrpcKeys {
  /** The deadline ends a watch that was never closed. */
  private static final Duration WATCH_DEADLINE = Duration.ofHours(1);

  /** Three attempts fit into the 20 seconds that a page waits. */
  private static final Duration CALL_DEADLINE = Duration.ofSeconds(6);

  private static final int MEMBERS_TRIED_MAX = 3;

  private final GrpcStoreAdmin store;
  private final Optional<String> token;

  /**
   * Uses the connections and credentials of the given client.
   *
   * @param store whose connections and credentials are used
   */
  public GrpcKeys(GrpcStoreAdmin store) {
    this(store, Optional.empty());
  }

  private GrpcKeys(GrpcStoreAdmin store, Optional<String> token) {
    this.store = store;
    this.token = token;
  }

  /** Returns a client that sends this token, and never logs in with the operator's password. */
  public GrpcKeys as(String userToken) {
    return new GrpcKeys(store, Optional.of(userToken));
  }

  /**
   * Sends a unary request.
   *
   * @param bytesMax the size limit of the response; see {@link io.kvorum.client.Calls#isTooLarge}
   * @throws StatusRuntimeException the error of the last member that was tried
   */
  public <Q, A> A call(
      List<Endpoint> members, MethodDescriptor<Q, A> method, Q request, int bytesMax) {
    return withFailover(
        members,
        endpoint ->
            callMember(
                endpoint,
                // Any stub will do, because only its channel and options are used.
                KVGrpc::newBlockingStub,
                CALL_DEADLINE,
                stub ->
                    ClientCalls.blockingUnaryCall(
                        stub.getChannel(),
                        method,
                        stub.getCallOptions().withMaxInboundMessageSize(bytesMax),
                        request)));
  }

  private <S extends AbstractBlockingStub<S>, T> T callMember(
      Endpoint endpoint, Function<Channel, S> stub, Duration limit, Function<S, T> what) {
    return token.isEmpty()
        ? store.call(endpoint, stub, limit, what)
        : store.callWithToken(
            endpoint, token.get(), stub, made -> what.apply(made.withDeadlineAfter(limit)));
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
            callMember(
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
