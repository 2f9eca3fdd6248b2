package io.kvorum.server.lease;

import io.grpc.StatusRuntimeException;
import io.grpc.SynchronizationContext;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.kvorum.protocol.etcdserverpb.LeaseKeepAliveRequest;
import io.kvorum.protocol.etcdserverpb.LeaseKeepAliveResponse;
import io.kvorum.server.base.Completion;
import io.kvorum.server.share.Account;
import io.kvorum.server.share.Pool;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * One keep-alive stream. Its responses keep the order of the requests, but the renewals overlap:
 * one after the other, a client's leases would expire if each renewal took a round trip to a
 * distant leader or to a standby's source.
 *
 * <p>A stream can always have one renewal in progress. Up to {@value #WINDOW} need room in a pool.
 * No request is read while the client does not read the responses.
 *
 * <p>A client that has paused for {@value #PAUSE_MILLIS} ms renews on a timer. The requests of its
 * next {@value LeaseForwarder#BATCH_MILLIS} ms may wait for a batch. Later ones never do, because a
 * client that sends each request after the previous response would then fall behind.
 */
final class KeepAliveStream implements StreamObserver<LeaseKeepAliveRequest> {
  static final int WINDOW = 256;

  /** The capacity of the pool. */
  static final int PIPELINED_MAX = 4_096;

  static final long PAUSE_MILLIS = 5 * LeaseForwarder.BATCH_MILLIS;

  private static final System.Logger LOG = System.getLogger(KeepAliveStream.class.getName());

  private final ServerCallStreamObserver<LeaseKeepAliveResponse> responses;
  private final Renewal renewal;
  private final Pool pool;
  private final Account account;
  private final LongSupplier nanoClock;

  /** Only {@link #onNext} uses these two times. */
  private long previousRequestAt = Long.MAX_VALUE;

  private long batchingUntil = Long.MIN_VALUE;

  /** Guards the fields below. A response throws if an interceptor has ended the call. */
  private final SynchronizationContext serial =
      new SynchronizationContext((_, closed) ->
          LOG.log(
              System.Logger.Level.DEBUG, "response to a keep-alive stream that has ended", closed));

  private final Deque<Pending> pending = new ArrayDeque<>(1);
  private int taken;
  private boolean requested = true;
  private boolean halfClosed;
  private volatile boolean ended;

  /** Renews one lease. */
  @FunctionalInterface
  interface Renewal {
    void renew(
        LeaseKeepAliveRequest request,
        boolean mayWait,
        Completion<LeaseKeepAliveResponse> completion);
  }

  /** The clock must not be negative. */
  KeepAliveStream(
      ServerCallStreamObserver<LeaseKeepAliveResponse> responses,
      Renewal renewal,
      Pool pool,
      Account account,
      LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
    this.responses = responses;
    this.renewal = renewal;
    this.pool = pool;
    this.account = account;
    responses.disableAutoRequest();
    responses.setOnReadyHandler(() -> serial.execute(this::advance));
    responses.setOnCancelHandler(() -> serial.execute(this::end));
    responses.setOnCloseHandler(() -> serial.execute(this::end));
    responses.request(1);
  }

  @Override
  public void onNext(LeaseKeepAliveRequest request) {
    if (ended) {
      return;
    }
    Pending next = new Pending();
    renewal.renew(request, mayWait(), next);
    serial.execute(() -> {
      requested = false;
      pending.add(next);
      advance();
    });
  }

  private boolean mayWait() {
    long now = nanoClock.getAsLong();
    if (now - previousRequestAt >= TimeUnit.MILLISECONDS.toNanos(PAUSE_MILLIS)) {
      batchingUntil = now + TimeUnit.MILLISECONDS.toNanos(LeaseForwarder.BATCH_MILLIS);
    }
    previousRequestAt = now;
    return now < batchingUntil;
  }

  /** The client sends no more, but gets the responses that are still due. */
  @Override
  public void onCompleted() {
    serial.execute(() -> {
      halfClosed = true;
      advance();
    });
  }

  @Override
  public void onError(Throwable cancelled) {
    serial.execute(this::end);
  }

  private void advance() {
    while (!ended && !pending.isEmpty() && pending.element().outcome != null) {
      pending.remove().outcome.run();
    }
    if (ended) {
      return;
    }
    keep(Math.max(0, pending.size() - (requested ? 0 : 1)));
    if (halfClosed && pending.isEmpty()) {
      end();
      responses.onCompleted();
    } else if (!requested && responses.isReady() && (pending.isEmpty() || takeRoom())) {
      requested = true;
      responses.request(1);
    }
  }

  private boolean takeRoom() {
    boolean room = pending.size() < WINDOW && pool.tryTake(account, 1);
    taken += room ? 1 : 0;
    return room;
  }

  private void keep(int needed) {
    if (taken > needed) {
      pool.release(account, taken - needed);
      taken = needed;
    }
  }

  private void end() {
    ended = true;
    keep(0);
  }

  private final class Pending implements Completion<LeaseKeepAliveResponse> {
    private volatile Runnable outcome;

    @Override
    public void done(LeaseKeepAliveResponse response) {
      outcome = () -> responses.onNext(response);
      serial.execute(KeepAliveStream.this::advance);
    }

    @Override
    public void failed(StatusRuntimeException reason) {
      outcome =
          () -> {
            end();
            responses.onError(reason);
          };
      serial.execute(KeepAliveStream.this::advance);
    }
  }
}
