package io.kvorum.server.front;

import io.kvorum.server.tls.RejectedConnectionLog;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.util.ReferenceCountUtil;
import java.net.InetSocketAddress;

/**
 * Callers that speak another protocol than a port does: the log says who they are and what to
 * change, and their connections end. One for each port.
 */
final class ProtocolMismatch {
  private static final byte TLS_HANDSHAKE = 0x16;

  /** How HTTP/2 begins, and no request of HTTP/1.1. */
  private static final int HTTP2 = 'P' << 24 | 'R' << 16 | 'I' << 8 | ' ';

  private final RejectedConnectionLog withoutTls =
      new RejectedConnectionLog("rejected connection on endpoint without TLS");
  private final RejectedConnectionLog otherProtocol =
      new RejectedConnectionLog("rejected connection with the wrong protocol");

  /** Whether a connection begins with these bytes as TLS does. */
  static boolean isTls(ByteBuf first) {
    return first.isReadable() && first.getByte(first.readerIndex()) == TLS_HANDSHAKE;
  }

  private static boolean isHttp2(ByteBuf first) {
    return first.readableBytes() >= Integer.BYTES && first.getInt(first.readerIndex()) == HTTP2;
  }

  /** TLS on a port without. */
  void rejectTls(ChannelHandlerContext caller) {
    end(
        caller,
        withoutTls,
        "the client sent a TLS handshake, but "
            + own(caller.channel())
            + " listens without TLS; connect to it with http://, or configure an https:// URL and a"
            + " certificate");
  }

  /** Anything else on a port for gRPC. */
  void rejectNonHttp2(ChannelHandlerContext caller) {
    end(
        caller,
        otherProtocol,
        "the client did not speak HTTP/2, but "
            + own(caller.channel())
            + " serves only gRPC; the JSON gateway, /health and /metrics are at the URLs of"
            + " --listen-client-http-urls");
  }

  private void http2(ChannelHandlerContext caller) {
    end(
        caller,
        otherProtocol,
        "the client spoke HTTP/2 or gRPC, but "
            + own(caller.channel())
            + " serves only HTTP/1.1; gRPC is at the URLs of --listen-client-urls");
  }

  private static void end(ChannelHandlerContext caller, RejectedConnectionLog rejections, String reason) {
    rejections.log(caller.channel().remoteAddress(), reason);
    caller.close();
  }

  private static String own(Channel connection) {
    return connection.localAddress() instanceof InetSocketAddress address
        ? address.getAddress().getHostAddress() + ":" + address.getPort()
        : String.valueOf(connection.localAddress());
  }

  /**
   * For the front of a connection that speaks HTTP/1.1 without TLS: looks at its first bytes, then
   * goes away.
   */
  ChannelInboundHandlerAdapter beforeHttp1() {
    return new ChannelInboundHandlerAdapter() {
      private boolean ended;

      @Override
      public void channelRead(ChannelHandlerContext context, Object message) {
        ByteBuf first = (ByteBuf) message;
        if (ended) {
          ReferenceCountUtil.release(message);
        } else if (isTls(first)) {
          ended = true;
          first.release();
          rejectTls(context);
        } else if (isHttp2(first)) {
          ended = true;
          first.release();
          http2(context);
        } else {
          context.pipeline().remove(this);
          context.fireChannelRead(message);
        }
      }
    };
  }
}
