package io.kvorum.server.tls;

import io.netty.channel.Channel;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.PriorityBlockingQueue;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;

/**
 * Computes incoming TLS handshakes in order, away from the event loops.
 *
 * <ol>
 *   <li>A connection gets its position when its ClientHello has arrived, and keeps it until its
 *       handshake ends. Begun handshakes thus finish before others begin.
 *   <li>Only steps that are ready to run are queued, so a slow client delays nobody.
 *   <li>The wait for the first step has its own limit, and is no part of the handshake's timeout.
 *       Otherwise, a long queue would begin only handshakes that have no time left.
 * </ol>
 *
 * <p>The queue holds at most one step for each open connection.
 */
final class HandshakeQueue {
  private static final long IDLE_SECONDS = 10;

  /** A client has almost nothing to send before the server's first response. */
  private static final int WAITING_BYTES_MAX = 128 << 10;

  private final ThreadPoolExecutor workers;
  private final Duration timeout;
  private final Duration waitMax;
  private final AtomicLong positions = new AtomicLong();

  HandshakeQueue(int threads, Duration timeout, Duration waitMax) {
    this.timeout = timeout;
    this.waitMax = waitMax;
    workers =
        new ThreadPoolExecutor(
            threads,
            threads,
            IDLE_SECONDS,
            TimeUnit.SECONDS,
            new PriorityBlockingQueue<>(),
            Thread.ofPlatform().daemon().name("tls-handshake")::unstarted);
    workers.allowCoreThreadTimeOut(true);
  }

  /** Returns the handler for a new connection, on whose event loop this must be called. */
  SslHandler handler(Channel channel, SSLEngine engine) {
    return new Handshake(channel, engine).handler;
  }

  private record Step(long position, Runnable work) implements Runnable, Comparable<Step> {
    @Override
    public void run() {
      work.run();
    }

    @Override
    public int compareTo(Step other) {
      return Long.compare(position, other.position);
    }
  }

  /** Its state belongs to the channel's event loop. */
  private final class Handshake implements Executor {
    private final Channel channel;
    private final SslHandler handler;
    private ScheduledFuture<?> timer;
    private Step step;
    private boolean waiting;

    Handshake(Channel channel, SSLEngine engine) {
      this.channel = channel;
      handler = new SslHandler(engine, this);
      handler.setHandshakeTimeoutMillis(0);
      handler.setCumulator((allocator, held, more) -> {
        if (waiting && held.readableBytes() > WAITING_BYTES_MAX) {
          channel
              .eventLoop()
              .execute(() -> fail("the client sent too much data before the server's response"));
        }
        return ByteToMessageDecoder.MERGE_CUMULATOR.cumulate(allocator, held, more);
      });
      startTimeout(timeout.toNanos());
      handler.handshakeFuture().addListener(_ -> timer.cancel(false));
      channel.closeFuture().addListener(_ -> workers.remove(step));
    }

    @Override
    public void execute(Runnable work) {
      if (channel.isOpen()) {
        step = next(work);
        workers.execute(step);
      }
    }

    private Step next(Runnable work) {
      if (handler.handshakeFuture().isDone()) {
        // Key updates and renegotiations must not overtake new connections.
        return new Step(positions.incrementAndGet(), work);
      }
      if (step != null) {
        return new Step(step.position(), work);
      }
      long leftNanos = timer.getDelay(TimeUnit.NANOSECONDS);
      waiting = true;
      failAfter(
          waitMax.toNanos(),
          "the handshake waited too long behind others; give this process more CPU, or let clients"
              + " reuse their connections");
      ChannelPromise begun = channel.newPromise().addListener(_ -> startTimeout(leftNanos));
      return new Step(
          positions.incrementAndGet(),
          () -> {
            begun.setSuccess();
            work.run();
          });
    }

    private void startTimeout(long nanos) {
      waiting = false;
      failAfter(nanos, "handshake timed out after " + timeout.toMillis() + "ms");
    }

    private void failAfter(long nanos, String reason) {
      if (timer != null) {
        timer.cancel(false);
      }
      timer = channel.eventLoop().schedule(() -> fail(reason), nanos, TimeUnit.NANOSECONDS);
    }

    private void fail(String reason) {
      if (channel.isOpen() && !handler.handshakeFuture().isDone()) {
        channel
            .pipeline()
            .fireUserEventTriggered(new SslHandshakeCompletionEvent(new SSLException(reason)));
        // The handler would delay the close for as long as its step is queued.
        channel.pipeline().context(handler).close();
      }
    }
  }
}
