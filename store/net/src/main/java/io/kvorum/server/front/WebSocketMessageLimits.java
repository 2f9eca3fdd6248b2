package io.kvorum.server.front;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.http.websocketx.CloseWebSocketFrame;
import io.netty.handler.codec.http.websocketx.PingWebSocketFrame;
import io.netty.handler.codec.http.websocketx.PongWebSocketFrame;
import io.netty.handler.codec.http.websocketx.WebSocketFrame;
import io.netty.handler.codec.http.websocketx.WebSocketFrameDecoder;

/**
 * Counts the messages of a WebSocket against the {@link InboundBudget}. Bytes are counted before
 * the decoder, which buffers a frame until it is complete. Frame headers and control frames are
 * released after the decoder, and a message when it has been processed. Once the budget is
 * exceeded, all further bytes are dropped. Runs on the connection's event loop.
 */
final class WebSocketMessageLimits extends ChannelInboundHandlerAdapter {
  /** The smallest header of a client's frame: the flags, a seven-bit length and the mask. */
  private static final int HEADER_BYTES = 6;

  private static final int SHORT_PAYLOAD_BYTES = 125;
  private static final int MEDIUM_PAYLOAD_BYTES = 65_535;

  private final InboundBudget budget;
  private final Runnable onRefused;
  private long bufferedBytes;
  private boolean refused;

  WebSocketMessageLimits(InboundBudget budget, Runnable onRefused) {
    this.budget = budget;
    this.onRefused = onRefused;
  }

  /** Installs a handler on each side of the frame decoder. */
  void install(ChannelPipeline pipeline) {
    String decoder = pipeline.context(WebSocketFrameDecoder.class).name();
    pipeline.addBefore(decoder, null, this);
    pipeline.addAfter(decoder, null, new Decoded());
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    if (message instanceof ByteBuf bytes && !admits(bytes.readableBytes())) {
      bytes.release();
    } else {
      context.fireChannelRead(message);
    }
  }

  private boolean admits(int bytes) {
    if (refused) {
      return false;
    }
    long more = counted(bufferedBytes + bytes) - counted(bufferedBytes);
    if (more > 0 && !budget.takeMore(counted(bufferedBytes), more)) {
      refused = true;
      onRefused.run();
      return false;
    }
    bufferedBytes += bytes;
    return true;
  }

  /** Releases bytes to the budget. Does nothing once the connection has closed. */
  void release(long bytes) {
    long left = Math.max(0, bufferedBytes - bytes);
    budget.release(counted(bufferedBytes) - counted(left));
    bufferedBytes = left;
  }

  private static long counted(long bytes) {
    return bytes > InboundBudget.SMALL_BYTES ? bytes : 0;
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext context) {
    release(bufferedBytes);
  }

  /** The decoder refuses a length that is not written in its shortest form (RFC 6455, 5.2). */
  private static int headerBytes(int payloadBytes) {
    if (payloadBytes <= SHORT_PAYLOAD_BYTES) {
      return HEADER_BYTES;
    }
    return HEADER_BYTES + (payloadBytes <= MEDIUM_PAYLOAD_BYTES ? Short.BYTES : Long.BYTES);
  }

  private final class Decoded extends ChannelInboundHandlerAdapter {
    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
      if (message instanceof WebSocketFrame frame) {
        int payloadBytes = frame.content().readableBytes();
        boolean control =
            frame instanceof PingWebSocketFrame
                || frame instanceof PongWebSocketFrame
                || frame instanceof CloseWebSocketFrame;
        release(headerBytes(payloadBytes) + (control ? payloadBytes : 0L));
      }
      context.fireChannelRead(message);
    }
  }
}
