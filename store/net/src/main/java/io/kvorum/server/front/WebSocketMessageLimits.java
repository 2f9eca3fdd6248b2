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
 * Keeps the messages of a WebSocket within the {@link InboundBudget}. Bytes are counted before the
 * decoder, which holds a frame until it is whole. What is no part of a message is taken off behind
 * the decoder, and a message when it has been worked on. Once bytes find no room, all that follow
 * are dropped. Belongs to the connection's event loop.
 */
final class WebSocketMessageLimits extends ChannelInboundHandlerAdapter {
  /** Flags, a length of seven bits and the mask that each frame of a client has. */
  private static final int HEADER_BYTES = 6;

  private static final int SHORT_PAYLOAD_BYTES = 125;
  private static final int MEDIUM_PAYLOAD_BYTES = 65_535;

  private final InboundBudget budget;
  private final Runnable onRefused;
  private long presentBytes;
  private boolean refused;

  WebSocketMessageLimits(InboundBudget budget, Runnable onRefused) {
    this.budget = budget;
    this.onRefused = onRefused;
  }

  /** Goes around the decoder of frames. */
  void install(ChannelPipeline pipeline) {
    String decoder = pipeline.context(WebSocketFrameDecoder.class).name();
    pipeline.addBefore(decoder, null, this);
    pipeline.addAfter(decoder, null, new Decoded());
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    if (message instanceof ByteBuf bytes && !takes(bytes.readableBytes())) {
      bytes.release();
    } else {
      context.fireChannelRead(message);
    }
  }

  private boolean takes(int bytes) {
    if (refused) {
      return false;
    }
    long more = counted(presentBytes + bytes) - counted(presentBytes);
    if (more > 0 && !budget.takeMore(counted(presentBytes), more)) {
      refused = true;
      onRefused.run();
      return false;
    }
    presentBytes += bytes;
    return true;
  }

  /** So many bytes are no longer held. Does nothing once the connection has ended. */
  void release(long bytes) {
    long left = Math.max(0, presentBytes - bytes);
    budget.release(counted(presentBytes) - counted(left));
    presentBytes = left;
  }

  private static long counted(long bytes) {
    return bytes > InboundBudget.SMALL_BYTES ? bytes : 0;
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext context) {
    release(presentBytes);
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
