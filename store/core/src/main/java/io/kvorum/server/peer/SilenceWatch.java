package io.kvorum.server.peer;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientStreamTracer;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Supplier;

/**
 * Detects a connection that was dropped silently. It runs on the transport's thread.
 *
 * <ol>
 *   <li>The peer sends two keepalives per timeout. They travel against the entries, so they do not
 *       wait behind them. Any other part of a response counts too, such as that of a snapshot.
 *   <li>After a silent timeout, the peer is probed over a new connection, one probe at a time.
 *   <li>The connection counts as dropped if it is still silent a quarter of a timeout after that
 *       probe has succeeded. A pause of either member or a slow link therefore costs no connection
 *       and no message.
 * </ol>
 */
final class SilenceWatch extends ClientStreamTracer.Factory implements ClientInterceptor {
  private final ScheduledExecutorService loop;
  private final long timeoutMillis;
  private final Supplier<CompletableFuture<?>> probeAnew;
  private volatile long heardNanos;

  SilenceWatch(
      ScheduledExecutorService loop, long timeoutMillis, Supplier<CompletableFuture<?>> probeAnew) {
    this.loop = loop;
    this.timeoutMillis = timeoutMillis;
    this.probeAnew = probeAnew;
  }

  long keepAliveMillis() {
    return timeoutMillis / 2;
  }

  /** Watches the connection until the stream ends. */
  void watch(PeerConnection.Stream stream, Runnable dropped) {
    heardNanos = System.nanoTime();
    check(stream, dropped, false);
  }

  private void check(PeerConnection.Stream stream, Runnable dropped, boolean peerAnswers) {
    if (stream.hasEnded()) {
      return;
    }
    stream.keepAlive();
    long leftMillis = timeoutMillis - (System.nanoTime() - heardNanos) / 1_000_000;
    if (leftMillis > 0) {
      checkIn(leftMillis, stream, dropped, false);
    } else if (peerAnswers) {
      dropped.run();
    } else {
      long silentSince = heardNanos;
      var _ =
          probeAnew
              .get()
              .whenComplete((_, failure) -> {
                boolean proven = failure == null && heardNanos == silentSince;
                checkIn(timeoutMillis / (proven ? 4 : 1), stream, dropped, proven);
              });
    }
  }

  private void checkIn(
      long millis, PeerConnection.Stream stream, Runnable dropped, boolean peerAnswers) {
    var _ = loop.schedule(() -> check(stream, dropped, peerAnswers), millis, MILLISECONDS);
  }

  @Override
  public <Q, A> ClientCall<Q, A> interceptCall(
      MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
    return next.newCall(method, options.withStreamTracerFactory(this));
  }

  @Override
  public ClientStreamTracer newClientStreamTracer(
      ClientStreamTracer.StreamInfo info, Metadata headers) {
    return new ClientStreamTracer() {
      @Override
      public void inboundWireSize(long bytes) {
        heardNanos = System.nanoTime();
      }
    };
  }
}
