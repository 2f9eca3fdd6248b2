package io.kvorum.server.front;

import io.kvorum.server.logging.Log;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.ChannelPromise;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.handler.codec.http.DefaultFullHttpRequest;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.EmptyHttpHeaders;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpObjectAggregator;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.timeout.IdleStateEvent;
import io.netty.handler.timeout.IdleStateHandler;
import io.netty.util.ReferenceCountUtil;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** An HTTP/1.1 connection: requests are answered one after the other, in order, whenever their answers come. */
final class Http1Connection extends ChannelDuplexHandler {
  private static final Log LOG = Log.of(Http1Connection.class);

  /** A connection without a byte in either direction for so long is closed, unless an answer is owed. */
  static final long IDLE_SECONDS = 120;

  /** Requests sent ahead of their answers; more close the connection. */
  private static final int MAX_PIPELINED = 64;

  /** Their headers and bodies together; more close the connection. */
  private static final int MAX_WAITING_BYTES = 256 << 10;

  /** How long the rest of refused headers is read: closing with unread bytes could destroy the response. */
  private static final long LINGER_SECONDS = 1;

  private final HttpHandler handler;
  private final int maxBodyBytes;
  private final boolean secure;
  private final OutboundBudget.Connection outbound;
  private final InboundBudget inbound;
  private final ArrayDeque<FullHttpRequest> waiting = new ArrayDeque<>();

  /** Of the streamed requests that are served or wait, oldest first. */
  private final ArrayDeque<StreamedBody> bodies = new ArrayDeque<>();
  private boolean streaming;

  /** Null until the first request. */
  private CallOrigin origin;
  private int waitingBytes;
  private boolean busy;
  private HttpExchange current;

  /** The version of the current request. Its response has the same one, because monitors match the status line. */
  private HttpVersion version = HttpVersion.HTTP_1_1;

  /** Whether the client has closed its side of the connection. */
  private boolean inputEnded;

  private Http1Connection(HttpHandler handler, int maxBodyBytes, boolean secure, OutboundBudget.Connection outbound, InboundBudget inbound) {
    this.inbound = inbound;
    this.outbound = outbound;
    this.handler = handler;
    this.maxBodyBytes = maxBodyBytes;
    this.secure = secure;
  }

  /**
   * Appends codec and handler to a pipeline.
   *
   * @param outbound of answers that are not taken yet; null for none
   * @param inbound of requests; null for none
   * @param headers the port's budget for large headers
   */
  static void install(
      ChannelPipeline pipeline, HttpHandler handler, int maxBodyBytes, boolean secure, OutboundBudget outbound, InboundBudget inbound, InboundBudget headers) {
    if (ConnectionShares.ownerOf(pipeline.channel()) != null) {
      pipeline.addFirst(new ClientConnection());
    }
    pipeline.addLast(new IdleStateHandler(0, 0, IDLE_SECONDS, TimeUnit.SECONDS));
    HeaderLimits.installCodec(pipeline, headers);
    InboundBudget requests = inbound == null ? null : inbound.forConnection(pipeline.channel());
    if (inbound != null) {
      pipeline.addLast(new BodyLimits(requests, maxBodyBytes));
    }
    pipeline.addLast(
        new HttpObjectAggregator(maxBodyBytes) {
          @Override
          public boolean acceptInboundMessage(Object message) throws Exception {
            return !isStreamed(message) && super.acceptInboundMessage(message);
          }
        });
    pipeline.addLast(new Http1Connection(handler, maxBodyBytes, secure, outbound == null ? null : outbound.connect(pipeline.channel()), requests));
  }

  /** Whether this begins a request that is served before its body has ended. */
  static boolean isStreamed(Object message) {
    return message instanceof io.netty.handler.codec.http.HttpRequest head && head.decoderResult().isSuccess() && HttpUtil.isTransferEncodingChunked(head)
        && StreamedBody.isFor(head.method(), head.uri());
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    if (message instanceof FullHttpRequest request) {
      enqueue(context, request);
    } else if (message instanceof io.netty.handler.codec.http.HttpRequest head) {
      bodies.add(new StreamedBody(maxBodyBytes, inbound));
      enqueue(context, new DefaultFullHttpRequest(head.protocolVersion(), head.method(), head.uri(), Unpooled.EMPTY_BUFFER, head.headers(), EmptyHttpHeaders.INSTANCE));
    } else {
      if (message instanceof HttpContent piece && piece.decoderResult().isFailure()) {
        context.close();
      } else if (message instanceof HttpContent piece && !bodies.isEmpty()) {
        bodies.getLast().add(piece.content(), piece instanceof LastHttpContent);
      }
      ReferenceCountUtil.release(message);
    }
  }

  private void enqueue(ChannelHandlerContext context, FullHttpRequest request) {
    waitingBytes += bytes(request);
    if ((busy || !context.channel().isWritable()) && (waiting.size() >= MAX_PIPELINED || waitingBytes > MAX_WAITING_BYTES)) {
      request.release();
      context.close();
      return;
    }
    waiting.add(request);
    next(context);
  }

  private static int bytes(FullHttpRequest request) {
    return HeaderLimits.bytes(request) + request.content().readableBytes();
  }

  /** Not before the reader has taken the answers that there are. */
  private void next(ChannelHandlerContext context) {
    while (!busy && !waiting.isEmpty() && context.channel().isWritable() && (!inputEnded || isProbe(waiting.peek()))) {
      FullHttpRequest request = waiting.poll();
      waitingBytes -= bytes(request);
      try {
        busy = true;
        serve(context, request);
      } finally {
        request.release();
      }
    }
    if (inputEnded && !busy) {
      context.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(ChannelFutureListener.CLOSE);
    }
  }

  /** netcat closes its side after a probe, and waits for the response. Any other request may last for ever, so it ends with the client's side. */
  private static boolean isProbe(FullHttpRequest request) {
    return request.method().equals(HttpMethod.GET) && !request.headers().contains(HttpHeaderNames.UPGRADE);
  }

  private void serve(ChannelHandlerContext context, FullHttpRequest request) {
    boolean keepAlive = HttpUtil.isKeepAlive(request);
    streaming = isStreamed(request);
    if (streaming && HttpUtil.is100ContinueExpected(request)) {
      context.writeAndFlush(new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.CONTINUE));
    }
    version = request.protocolVersion().isKeepAliveDefault() ? HttpVersion.HTTP_1_1 : HttpVersion.HTTP_1_0;
    context.channel().config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, isProbe(request));
    if (request.decoderResult().cause() instanceof HeaderLimits.Refused refused) {
      context.writeAndFlush(message(refused.response(), false, false));
      context.executor().schedule(() -> context.close(), LINGER_SECONDS, TimeUnit.SECONDS);
      return;
    }
    if (request.decoderResult().isFailure()) {
      write(context, HttpResponse.error(HttpResponseStatus.BAD_REQUEST.code(), "400 Bad Request"), false, false);
      return;
    }
    boolean head = request.method().name().equals("HEAD");
    if (origin == null) {
      origin = CallOrigin.ofHttp(context.channel());
    }
    HttpRequest decoded;
    try {
      decoded = decode(request);
    } catch (IllegalArgumentException e) {
      write(context, HttpResponse.error(HttpResponseStatus.BAD_REQUEST.code(), "400 Bad Request"), false, false);
      return;
    }
    current = new HttpExchange(context, head, keepAlive && request.protocolVersion().isKeepAliveDefault(), reusable -> ended(context, reusable),
        response -> write(context, response, keepAlive, head), () -> upgrade(context, request), outbound);
    try {
      handler.handle(decoded, current);
    } catch (RuntimeException e) {
      LOG.error("HTTP handler failed", e, "path", decoded.path());
      write(context, HttpResponse.error(HttpResponseStatus.INTERNAL_SERVER_ERROR.code(), "500 Internal Server Error"), false, head);
    }
  }

  /** Null when it cannot be. */
  private HttpHandler.WebSocket upgrade(ChannelHandlerContext context, FullHttpRequest request) {
    HttpHandler.WebSocket socket = WebSocketConnection.upgrade(context, request, maxBodyBytes, inbound, outbound);
    if (socket == null) {
      HttpResponse refusal = HttpResponse.error(HttpResponseStatus.BAD_REQUEST.code(), "Bad Request");
      write(context, refusal.with(Map.of("Sec-WebSocket-Version", "13")), HttpUtil.isKeepAlive(request), false);
    }
    return socket;
  }

  /** An answer in pieces is complete. */
  private void ended(ChannelHandlerContext context, boolean reusable) {
    current = null;
    if (!reusable) {
      context.close();
      return;
    }
    ready(context);
  }

  private void ready(ChannelHandlerContext context) {
    if (streaming) {
      streaming = false;
      bodies.removeFirst().close();
    }
    busy = false;
    next(context);
  }

  private HttpRequest decode(FullHttpRequest request) {
    RequestTarget uri = RequestTarget.parse(request.uri());
    Map<String, String> headers = new HashMap<>();
    request.headers().forEach(header -> headers.put(header.getKey().toLowerCase(Locale.ROOT), header.getValue()));
    if (!uri.host().isEmpty()) {
      headers.put("host", uri.host());
    }
    return new HttpRequest(request.method().name(), uri.path(), uri.query(), headers, ByteBufUtil.getBytes(request.content()), secure, origin,
        streaming ? Optional.of(bodies.getFirst()) : Optional.empty());
  }

  private DefaultFullHttpResponse message(HttpResponse response, boolean keepAlive, boolean head) {
    var message =
        new DefaultFullHttpResponse(
            version, HttpResponseStatus.valueOf(response.status()), head ? Unpooled.EMPTY_BUFFER : Unpooled.wrappedBuffer(response.body()));
    response.headers().forEach(message.headers()::set);
    message.headers().setInt(HttpHeaderNames.CONTENT_LENGTH, response.body().length);
    HttpUtil.setKeepAlive(message, keepAlive);
    return message;
  }

  private void write(ChannelHandlerContext context, HttpResponse response, boolean keepAlive, boolean head) {
    HttpExchange answered = current;
    current = null;
    var written = context.writeAndFlush(message(response, keepAlive, head));
    if (answered != null) {
      written.addListener(taken -> answered.finish());
    }
    if (!keepAlive) {
      written.addListener(ChannelFutureListener.CLOSE);
      return;
    }
    ready(context);
  }

  /** What is no HTTP object comes from gRPC's transport, which shares the channel: its commands to close. */
  @Override
  public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) throws Exception {
    if (message instanceof HttpObject) {
      super.write(context, message, promise);
    } else {
      ReferenceCountUtil.release(message);
      context.close(promise);
    }
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (event instanceof ChannelInputShutdownEvent) {
      inputEnded = true;
      next(context);
    }
    // An answer may be long in coming: a lock, a watch.
    if (event instanceof IdleStateEvent && !busy) {
      context.close();
    }
  }

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext context) {
    if (current != null && context.channel().isWritable()) {
      current.writable();
    } else {
      next(context);
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) throws Exception {
    waiting.forEach(FullHttpRequest::release);
    waiting.clear();
    bodies.forEach(StreamedBody::close);
    if (current != null) {
      current.gone();
      current = null;
    }
    super.channelInactive(context);
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    LOG.debug("HTTP connection failed", "error", cause.toString());
    context.close();
  }
}
