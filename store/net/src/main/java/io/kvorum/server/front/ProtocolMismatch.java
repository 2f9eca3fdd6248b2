package io.kvorum.server.front;

import io.kvorum.server.tls.RejectedConnectionLog;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.util.ReferenceCountUtil;
import java.net.InetSocketAddress;

/**
 * Closes the connections of clients that speak the wrong protocol for a port, and logs who they are
 * and what to change. Each port has one instance.
 */
final class ProtocolMismatch {
  private static final byte TLS_HANDSHAKE = 0x16;

  /** The first four bytes of the HTTP/2 preface, with which no HTTP/1.1 request begins. */
  private static final int HTTP2 = 'P' << 24 | 'R' << 16 | 'I' << 8 | ' ';

  private final RejectedConnectionLog withoutTls =
      new RejectedConnectionLog("rejected connection on endpoint without TLS");
  private final RejectedConnectionLog otherProtocol =
      new RejectedConnectionLog("rejected connection with the wrong protocol");

  /** Whether the first bytes of a connection are those of a TLS handshake. */
  static boolean isTls(ByteBuf first) {
    return first.isReadable() && first.getByte(first.readerIndex()) == TLS_HANDSHAKE;
  }

  private static boolean isHttp2(ByteBuf first) {
    return first.readableBytes() >= Integer.BYTES && first.getInt(first.readerIndex()) == HTTP2;
  }

  /** Rejects a TLS handshake on a plaintext port. */
  void rejectTls(ChannelHandlerContext client) {
    reject(
        client,
        withoutTls,
        "the client sent a TLS handshake, but "
            + listenAddress(client.channel())
            + " listens without TLS; connect to it with http://, or configure an https:// URL and a"
            + " certificate");
  }

  /** Rejects a client that does not speak HTTP/2 on a gRPC-only port. */
  void rejectNonHttp2(ChannelHandlerContext client) {
    reject(
        client,
        otherProtocol,
        "the client did not speak HTTP/2, but "
            + listenAddress(client.channel())
            + " serves only gRPC; the JSON gateway, /health and /metrics are at the URLs of"
            + " --listen-client-http-urls");
  }

  private void rejectHttp2(ChannelHandlerContext client) {
    reject(
        client,
        otherProtocol,
        "the client spoke HTTP/2 or gRPC, but "
            + listenAddress(client.channel())
            + " serves only HTTP/1.1; gRPC is at the URLs of --listen-client-urls");
  }

  private static void reject(
      ChannelHandlerContext client, RejectedConnectionLog rejections, String reason) {
    rejections.log(client.channel().remoteAddress(), reason);
    client.close();
  }

  private static String listenAddress(Channel connection) {
    return connection.localAddress() instanceof InetSocketAddress address
        ? address.getAddress().getHostAddress() + ":" + address.getPort()
        : String.valueOf(connection.localAddress());
  }

  /**
   * Returns a handler for the front of a plaintext HTTP/1.1 pipeline. It checks the first bytes and
   * then removes itself.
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
          rejectHttp2(context);
        } else {
          context.pipeline().remove(this);
          context.fireChannelRead(message);
        }
      }
    };
  }
}
