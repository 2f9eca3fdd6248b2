package io.kvorum.server.peer;

import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.InternalProtocolNegotiator;
import io.grpc.netty.InternalProtocolNegotiators;
import io.kvorum.server.front.ExtensionFrames;
import io.kvorum.server.tls.HandshakeErrors;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Settings;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.AsciiString;
import java.net.SocketAddress;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Applies timeouts to the TLS and HTTP/2 handshakes of connections to one member. A proxy or load
 * balancer may accept a connection for a member that is not listening yet, and then stay silent.
 * gRPC would wait ten seconds for the TLS handshake, and for the HTTP/2 handshake until its
 * keepalive fails.
 *
 * <p>The timeout doubles each time it expires, so that a slow member can still connect, and is
 * reset by a successful handshake. An instance belongs to one channel and runs on its event loop.
 */
final class HandshakeTimeouts implements InternalProtocolNegotiator.ProtocolNegotiator {
  static final long TIMEOUT_MILLIS_MIN = 1_000;
  static final long TIMEOUT_MILLIS_MAX = 8_000;

  /** The keepalive of a channel ends a silent connection after this time in any case. */
  static final long SINGLE_CALL_MILLIS = 15_000;

  private final InternalProtocolNegotiator.ProtocolNegotiator inner;
  private final Consumer<String> failed;
  private final Consumer<ExtensionFrames> offered;
  private final boolean secure;
  private long timeoutMillis;

  /**
   * @param tls null for plaintext
   * @param failed receives the reason, once for each connection that fails
   * @param timeoutMillis the timeout for each handshake of the first connection
   * @param offered receives each offer of the server
   */
  HandshakeTimeouts(
      SslContext tls,
      Consumer<String> failed,
      long timeoutMillis,
      Consumer<ExtensionFrames> offered) {
    this.offered = offered;
    this.timeoutMillis = timeoutMillis;
    this.inner =
        tls == null
            ? InternalProtocolNegotiators.plaintext()
            : InternalProtocolNegotiators.tls(tls, null, null);
    this.failed = failed;
    this.secure = tls != null;
  }

  @Override
  public AsciiString scheme() {
    return inner.scheme();
  }

  @Override
  public ChannelHandler newHandler(GrpcHttp2ConnectionHandler grpc) {
    Watch watch = new Watch(inner.newHandler(grpc));
    grpc.decoder()
        .frameListener(
            new Http2FrameListenerDecorator(grpc.decoder().frameListener()) {
              @Override
              public void onSettingsRead(ChannelHandlerContext context, Http2Settings settings)
                  throws Http2Exception {
                watch.completed(context);
                super.onSettingsRead(context, settings);
              }
            });
    ExtensionFrames.onOffer(grpc, offered);
    return watch;
  }

  @Override
  public void close() {
    inner.close();
  }

  /** Stays in the pipeline, after gRPC's handlers, until the peer's HTTP/2 settings arrive. */
  private final class Watch extends ChannelDuplexHandler {
    private final ChannelHandler first;
    private Future<?> deadline;
    private boolean ended;

    Watch(ChannelHandler first) {
      this.first = first;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
      context.pipeline().addBefore(context.name(), null, first);
    }

    @Override
    public void connect(
        ChannelHandlerContext context,
        SocketAddress remote,
        SocketAddress local,
        ChannelPromise promise) {
      SslHandler tls = context.pipeline().get(SslHandler.class);
      if (tls != null) {
        // Netty's own timeout of ten seconds could expire before ours.
        tls.setHandshakeTimeoutMillis(0);
      }
      promise.addListener(connected -> {
        if (!connected.isSuccess()) {
          fail(connected.cause().getMessage());
        }
      });
      context.connect(remote, local, promise);
    }

    @Override
    public void channelActive(ChannelHandlerContext context) {
      SslHandler tls = context.pipeline().get(SslHandler.class);
      if (tls == null) {
        expect(context, "the HTTP/2 handshake");
      } else {
        expect(context, "the TLS handshake");
        tls.handshakeFuture()
            .addListener(handshake -> {
              if (handshake.isSuccess()) {
                expect(context, "the HTTP/2 handshake");
              }
            });
      }
      context.fireChannelActive();
    }

    private void expect(ChannelHandlerContext context, String step) {
      if (ended) {
        return;
      }
      stopWaiting();
      deadline =
          context
              .executor()
              .schedule(() -> timedOut(context, step), timeoutMillis, TimeUnit.MILLISECONDS);
    }

    private void timedOut(ChannelHandlerContext context, String step) {
      fail(
          "the connection was accepted, but "
              + step
              + " did not complete in time; a proxy may have answered for a member that is down");
      timeoutMillis = Math.min(TIMEOUT_MILLIS_MAX, 2 * timeoutMillis);
      context.close();
    }

    void completed(ChannelHandlerContext context) {
      if (!ended) {
        ended = true;
        stopWaiting();
        timeoutMillis = TIMEOUT_MILLIS_MIN;
        context.pipeline().remove(this);
      }
    }

    private void stopWaiting() {
      if (deadline != null) {
        deadline.cancel(false);
      }
    }

    private void fail(String why) {
      if (!ended) {
        ended = true;
        stopWaiting();
        failed.accept(why);
      }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      fail(HandshakeErrors.ofOutgoing(cause));
      context.fireExceptionCaught(cause);
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
      fail(
          "the other side closed the connection before answering; "
              + (secure ? "" : "it may require https://, and ")
              + "its log may say why");
      context.fireChannelInactive();
    }
  }
}
