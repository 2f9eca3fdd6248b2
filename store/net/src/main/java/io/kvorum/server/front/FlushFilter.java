package io.kvorum.server.front;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Removes flushes that a busy HTTP/2 connection does not need. It belongs directly below the HTTP/2
 * handler.
 *
 * <ol>
 *   <li>Netty and gRPC flush after every read. The TLS handler then prepares a record although
 *       there is nothing to send, so such a flush ends here.
 *   <li>gRPC's Go client follows each response with a PING, to estimate the bandwidth. While the
 *       last two flushes were less than {@value #ACK_DELAY_MILLIS} ms apart, the acknowledgement
 *       waits at most that long for the next flush. It goes last, because the client sends no
 *       further PING for data that it gets before the acknowledgement.
 * </ol>
 *
 * <p>The HTTP/2 handler flushes only between frames. The first write after a flush therefore begins
 * a frame, and another frame can be added before a flush.
 */
public final class FlushFilter extends ChannelOutboundHandlerAdapter {
  static final long ACK_DELAY_MILLIS = 100;

  private static final long ACK_DELAY_NANOS = TimeUnit.MILLISECONDS.toNanos(ACK_DELAY_MILLIS);
  private static final int PING_BYTES = 17;

  /** The start of the frame header: a length of 8, the type PING, the flag ACK and stream 0. */
  private static final long PING_ACK = 0x000008_06_01_000000L;

  private final LongSupplier nanoTime;
  private long flushedAt;
  private boolean busy;
  private boolean written;
  private boolean timerRuns;

  /** The acknowledgement that waits, and its promise. Both are null if there is none. */
  private ByteBuf ack;

  private ChannelPromise ackPromise;

  public FlushFilter(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
    this.flushedAt = nanoTime.getAsLong() - ACK_DELAY_NANOS;
  }

  @Override
  public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
    if (message instanceof ByteBuf frame && isPingAck(frame) && !written) {
      if (busy && ack == null && nanoTime.getAsLong() - flushedAt < ACK_DELAY_NANOS) {
        delay(context, frame, promise);
        return;
      }
      writeAck(context);
    }
    written = true;
    var _ = context.write(message, promise);
  }

  private static boolean isPingAck(ByteBuf frame) {
    return frame.readableBytes() == PING_BYTES && frame.getLong(frame.readerIndex()) == PING_ACK;
  }

  private void delay(ChannelHandlerContext context, ByteBuf frame, ChannelPromise promise) {
    ack = frame;
    ackPromise = promise;
    // A timer that is already running ends earlier than a new one would.
    if (!timerRuns) {
      timerRuns = true;
      var _ =
          context
              .executor()
              .schedule(() -> timerEnded(context), ACK_DELAY_NANOS, TimeUnit.NANOSECONDS);
    }
  }

  private void timerEnded(ChannelHandlerContext context) {
    timerRuns = false;
    if (ack != null) {
      writeAck(context);
      context.flush();
    }
  }

  private void writeAck(ChannelHandlerContext context) {
    if (ack != null) {
      ByteBuf frame = ack;
      ack = null;
      var _ = context.write(frame, ackPromise);
    }
  }

  @Override
  public void flush(ChannelHandlerContext context) {
    if (written) {
      long now = nanoTime.getAsLong();
      busy = now - flushedAt < ACK_DELAY_NANOS;
      flushedAt = now;
      writeAck(context);
      written = false;
      context.flush();
    }
  }
}
