package io.kvorum.server.agent.probe;

import io.grpc.Status;
import io.kvorum.client.TransportErrors;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http.DefaultFullHttpRequest;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.HttpClientCodec;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http2.Http2FrameCodecBuilder;
import io.netty.handler.codec.http2.Http2MultiplexHandler;
import io.netty.handler.codec.http2.Http2Settings;
import io.netty.handler.codec.http2.Http2StreamChannelBootstrap;
import io.netty.handler.codec.http2.Http2StreamFrameToHttpObjectCodec;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ApplicationProtocolNames;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import io.netty.util.ReferenceCountUtil;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.SSLException;

/**
 * One GET on a new connection. Like the kubelet, it does not verify a server's certificate, and
 * offers HTTP/2 in the TLS handshake. The methods block.
 */
final class HttpExchange {
  private static final int HEADER_BYTES_MAX = 1 << 20;

  private final Channel channel;
  private final Deadline deadline;
  private final ResponseReader reader = new ResponseReader();

  /** Takes a connected channel that does not read yet. The caller closes it. */
  HttpExchange(Channel channel, Deadline deadline) {
    this.channel = channel;
    this.deadline = deadline;
  }

  /**
   * Sends the request, and returns the status and headers of the response.
   *
   * @param cleartextHttp2 whether to speak HTTP/2 if the URL does not use TLS
   */
  HttpResponse send(HttpUrl url, HttpHeaders headers, boolean cleartextHttp2)
      throws ProbeException, InterruptedException {
    FullHttpRequest request =
        new DefaultFullHttpRequest(HttpVersion.HTTP_1_1, HttpMethod.GET, url.resource());
    request.headers().set(headers);
    channel.pipeline().addLast("errors", new ErrorReporter(reader));
    if (url.isSecure() ? handshake(url) : cleartextHttp2) {
      openStream().writeAndFlush(request);
    } else {
      if (!request.headers().containsValue("Connection", "close", true)) {
        request.headers().add("Connection", "close");
      }
      // Go accepts sloppy responses, such as the bare line feeds that shell scripts write.
      HttpDecoderConfig limits =
          new HttpDecoderConfig()
              .setMaxInitialLineLength(HEADER_BYTES_MAX)
              .setMaxHeaderSize(HEADER_BYTES_MAX)
              .setStrictLineParsing(false)
              .setUseRfc9112TransferEncoding(false)
              .setAllowDuplicateContentLengths(true)
              .setValidateHeaders(false);
      onEventLoop(() -> {
        channel.pipeline().addBefore("errors", null, new HttpClientCodec(limits, false, false));
        channel.pipeline().addBefore("errors", null, reader);
        channel.writeAndFlush(request).addListener(reader::failIfUnsuccessful);
        return channel.config().setAutoRead(true);
      });
    }
    return await(reader.head());
  }

  /** Waits for the end of the body or for its first bytes, and returns why that failed. */
  Optional<String> readBody(int bytesMax) throws InterruptedException {
    try {
      await(onEventLoop(() -> reader.body(bytesMax)));
      return Optional.empty();
    } catch (ProbeException failure) {
      return Optional.of(failure.getMessage());
    }
  }

  /** Returns whether the server has chosen HTTP/2. */
  private boolean handshake(HttpUrl url) throws ProbeException, InterruptedException {
    SslHandler tls;
    try {
      tls =
          SslContextBuilder.forClient()
              .trustManager(InsecureTrustManagerFactory.INSTANCE)
              .applicationProtocolConfig(
                  new ApplicationProtocolConfig(
                      ApplicationProtocolConfig.Protocol.ALPN,
                      ApplicationProtocolConfig.SelectorFailureBehavior.NO_ADVERTISE,
                      ApplicationProtocolConfig.SelectedListenerFailureBehavior.ACCEPT,
                      ApplicationProtocolNames.HTTP_2,
                      ApplicationProtocolNames.HTTP_1_1))
              .build()
              .newHandler(channel.alloc(), url.host(), url.port());
    } catch (SSLException unavailable) {
      throw new ProbeException("cannot set up TLS: " + unavailable.getMessage());
    }
    tls.setHandshakeTimeoutMillis(0);
    // An HTTP/2 server speaks first, so its codec must be there when the handshake ends.
    tls.handshakeFuture()
        .addListener(done -> {
          if (ApplicationProtocolNames.HTTP_2.equals(tls.applicationProtocol())) {
            addHttp2Codec();
          }
        });
    channel.pipeline().addFirst(tls);
    await(tls.handshakeFuture());
    return ApplicationProtocolNames.HTTP_2.equals(tls.applicationProtocol());
  }

  private Channel openStream() throws ProbeException, InterruptedException {
    onEventLoop(() -> {
      if (channel.pipeline().get(Http2MultiplexHandler.class) == null) {
        addHttp2Codec();
      }
      return channel.config().setAutoRead(true);
    });
    Channel stream =
        await(
            new Http2StreamChannelBootstrap(channel)
                .handler(new Http2StreamFrameToHttpObjectCodec(false))
                .open());
    stream.pipeline().addLast(reader);
    return stream;
  }

  private void addHttp2Codec() {
    Http2Settings settings =
        new Http2Settings().pushEnabled(false).maxHeaderListSize(HEADER_BYTES_MAX);
    channel
        .pipeline()
        .addBefore(
            "errors",
            null,
            Http2FrameCodecBuilder.forClient()
                .initialSettings(settings)
                .gracefulShutdownTimeoutMillis(0)
                .build())
        .addBefore("errors", null, new Http2MultiplexHandler(new ErrorReporter(reader)));
  }

  private <T> T onEventLoop(Callable<T> task) throws ProbeException, InterruptedException {
    return await(channel.eventLoop().submit(task));
  }

  private <T> T await(Future<T> future) throws ProbeException, InterruptedException {
    try {
      return deadline.await(future);
    } catch (TimeoutException late) {
      throw new ProbeException(deadline.expired());
    } catch (ExecutionException failure) {
      if (failure.getCause() instanceof ProbeException known) {
        throw known;
      }
      Status closed = Status.UNAVAILABLE.withDescription(ResponseReader.CLOSED);
      throw new ProbeException(TransportErrors.reason(closed.withCause(failure)));
    }
  }

  /** Ends the pipeline, so that errors of the connection reach the reader and not Netty's log. */
  @ChannelHandler.Sharable
  private static final class ErrorReporter extends ChannelInboundHandlerAdapter {
    private final ResponseReader reader;

    ErrorReporter(ResponseReader reader) {
      this.reader = reader;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object unused) {
      ReferenceCountUtil.release(unused);
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
      reader.channelInactive(context);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      reader.exceptionCaught(context, cause);
    }
  }
}
