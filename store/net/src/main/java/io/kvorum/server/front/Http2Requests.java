package io.kvorum.server.front;

import io.grpc.Status;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Stream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Serves plain HTTP requests on an HTTP/2 connection that belongs to gRPC's transport. Streams
 * whose content type is not gRPC are hidden from the transport and go to the same handlers as
 * HTTP/1.1 requests. WebSockets are not supported here. Runs on the connection's event loop.
 */
final class Http2Requests extends Http2FrameListenerDecorator {
  /**
   * The maximum number of concurrent requests on one connection, as in Go's server. Further streams
   * are refused, and clients may retry them.
   */
  static final int REQUESTS_MAX = 250;

  private static final String GRPC = "application/grpc";

  private final GrpcHttp2ConnectionHandler connection;
  private final HttpHandler handler;
  private final int maxBodyBytes;
  private final boolean secure;
  private final OutboundBudget.Connection outbound;
  private final InboundBudget inbound;
  private final Map<Integer, Request> requests = new HashMap<>();

  /** Null until the first plain HTTP request. */
  private CallOrigin origin;

  private static final class Request {
    private final Http2Headers headers;
    private final Http2Exchange exchange;
    private ByteArrayOutputStream body = new ByteArrayOutputStream();
    private Optional<StreamedBody> streamed = Optional.empty();
    private long heldBytes;
    private boolean answered;

    Request(Http2Headers headers, Http2Exchange exchange) {
      this.headers = headers;
      this.exchange = exchange;
    }
  }

  private Http2Requests(
      GrpcHttp2ConnectionHandler connection,
      HttpHandler handler,
      int maxBodyBytes,
      boolean secure,
      OutboundBudget.Connection outbound,
      InboundBudget inbound) {
    super(connection.decoder().frameListener());
    this.inbound = inbound;
    this.connection = connection;
    this.handler = handler;
    this.maxBodyBytes = maxBodyBytes;
    this.secure = secure;
    this.outbound = outbound;
  }

  /**
   * Installs this listener in front of gRPC's transport, which must not have started yet.
   *
   * @param outbound the budget for unread responses, or null for no limit
   * @param inbound the budget for requests until their responses are written, or null for no limit
   */
  static void install(
      GrpcHttp2ConnectionHandler connection,
      HttpHandler handler,
      int maxBodyBytes,
      boolean secure,
      OutboundBudget.Connection outbound,
      InboundBudget inbound) {
    Http2Requests requests =
        new Http2Requests(connection, handler, maxBodyBytes, secure, outbound, inbound);
    connection.decoder().frameListener(requests);
    connection
        .connection()
        .addListener(
            new Http2ConnectionAdapter() {
              @Override
              public void onStreamClosed(Http2Stream stream) {
                requests.closed(stream.id());
              }
            });
  }

  private void closed(int stream) {
    Request request = requests.remove(stream);
    if (request != null) {
      if (request.heldBytes > 0) {
        inbound.release(request.heldBytes);
      }
      request.streamed.ifPresent(StreamedBody::close);
      request.exchange.gone();
    }
  }

  @Override
  public void onHeadersRead(
      ChannelHandlerContext context, int stream, Http2Headers headers, int padding, boolean end)
      throws Http2Exception {
    if (!read(context, stream, headers, end)) {
      super.onHeadersRead(context, stream, headers, padding, end);
    }
  }

  @Override
  public void onHeadersRead(
      ChannelHandlerContext context,
      int stream,
      Http2Headers headers,
      int dependency,
      short weight,
      boolean exclusive,
      int padding,
      boolean end)
      throws Http2Exception {
    if (!read(context, stream, headers, end)) {
      super.onHeadersRead(context, stream, headers, dependency, weight, exclusive, padding, end);
    }
  }

  /** Handles the headers of a plain HTTP request. Returns false if they belong to a gRPC call. */
  private boolean read(
      ChannelHandlerContext context, int stream, Http2Headers headers, boolean end) {
    Request known = requests.get(stream);
    if (known == null) {
      CharSequence type = headers.get(HttpHeaderNames.CONTENT_TYPE);
      if (type != null && type.toString().startsWith(GRPC)) {
        return false;
      }
      if (requests.size() >= REQUESTS_MAX) {
        connection.resetStream(
            context, stream, Http2Error.REFUSED_STREAM.code(), context.newPromise());
        connection.flush(context);
        return true;
      }
      if (origin == null) {
        origin = CallOrigin.ofHttp(context.channel());
      }
      known =
          new Request(
              headers,
              new Http2Exchange(
                  connection,
                  context,
                  stream,
                  "HEAD".contentEquals(String.valueOf(headers.method())),
                  outbound));
      requests.put(stream, known);
      Status owner =
          ConnectionShares.identifyHttp(
              context.channel(), headers.path(), headers.get(HttpHeaderNames.AUTHORIZATION));
      if (owner.isOk()) {
        announced(known);
      } else {
        refuseAsGateway(known, owner);
      }
      CharSequence expected = headers.get(HttpHeaderNames.EXPECT);
      if (!end
          && !known.answered
          && expected != null
          && HttpHeaderValues.CONTINUE.contentEqualsIgnoreCase(expected)) {
        connection
            .encoder()
            .writeHeaders(
                context,
                stream,
                new DefaultHttp2Headers().status(HttpResponseStatus.CONTINUE.codeAsText()),
                0,
                false,
                context.newPromise());
        connection.flush(context);
      }
      if (!headers.contains(HttpHeaderNames.CONTENT_LENGTH)
          && StreamedBody.isFor(headers.method(), headers.path())) {
        known.streamed = Optional.of(new StreamedBody(maxBodyBytes, inbound));
        serve(known);
      }
    }
    if (end) {
      known.streamed.ifPresent(body -> body.add(Unpooled.EMPTY_BUFFER, true));
      serve(known);
    }
    return true;
  }

  @Override
  public int onDataRead(
      ChannelHandlerContext context, int stream, ByteBuf data, int padding, boolean end)
      throws Http2Exception {
    Request request = requests.get(stream);
    if (request == null) {
      return super.onDataRead(context, stream, data, padding, end);
    }
    int bytes = data.readableBytes();
    request.streamed.ifPresent(body -> body.add(data, end));
    if (!request.answered) {
      take(request, data);
    }
    if (end) {
      serve(request);
    }
    return bytes + padding;
  }

  /**
   * Reserves the whole Content-Length before the first byte of the body, or rejects the request.
   */
  private void announced(Request request) {
    CharSequence length = request.headers.get(HttpHeaderNames.CONTENT_LENGTH);
    try {
      hold(request, length == null ? 0 : Long.parseLong(length.toString()));
      // A buffer that grows would take up to twice as much as is reserved.
      request.body = new ByteArrayOutputStream((int) request.heldBytes);
    } catch (NumberFormatException e) {
      refuse(request, HttpResponseStatus.BAD_REQUEST);
    }
  }

  /**
   * Reserves memory for a body of this size, or rejects it if it is too large or exceeds the
   * budget.
   */
  private void hold(Request request, long whole) {
    if (whole > maxBodyBytes) {
      refuseBody(request, RejectionMarkers.tooLarge(whole, maxBodyBytes));
    } else if (inbound != null && whole > InboundBudget.SMALL_BYTES && whole > request.heldBytes) {
      if (inbound.take(whole - request.heldBytes)) {
        request.heldBytes = whole;
      } else {
        refuseBody(request, inbound.refusal());
      }
    }
  }

  private static void refuseBody(Request request, Status refusal) {
    request.exchange.awaitEndOfRequest();
    refuseAsGateway(request, refusal);
  }

  private static void refuseAsGateway(Request request, Status refusal) {
    request.answered = true;
    request.exchange.respond(
        new HttpResponse(
            BodyLimits.httpStatus(refusal).code(),
            Map.of("Content-Type", HttpResponse.JSON),
            BodyLimits.json(refusal)));
  }

  private void take(Request request, ByteBuf data) {
    int bytes = data.readableBytes();
    hold(request, request.body.size() + (long) bytes);
    if (!request.answered) {
      try {
        data.readBytes(request.body, bytes);
      } catch (IOException impossible) {
        throw new IllegalStateException(impossible);
      }
    }
  }

  private static void refuse(Request request, HttpResponseStatus status) {
    request.answered = true;
    request.exchange.respond(HttpResponse.error(status.code(), status.reasonPhrase()));
  }

  private void serve(Request request) {
    if (request.answered) {
      return;
    }
    HttpRequest decoded;
    try {
      decoded = decode(request);
    } catch (IllegalArgumentException e) {
      refuse(request, HttpResponseStatus.BAD_REQUEST);
      return;
    }
    request.answered = true;
    // The handler has its own copy.
    request.body = new ByteArrayOutputStream(0);
    try {
      handler.handle(decoded, request.exchange);
    } catch (RuntimeException e) {
      request.exchange.failed(e, decoded.path());
    }
  }

  private HttpRequest decode(Request request) {
    Http2Headers sent = request.headers;
    if (sent.method() == null || sent.path() == null) {
      throw new IllegalArgumentException("method or path is missing");
    }
    Map<String, String> headers = new HashMap<>();
    if (sent.authority() != null) {
      headers.put("host", sent.authority().toString());
    }
    sent.forEach(header -> {
      String name = header.getKey().toString();
      String value = header.getValue().toString();
      // Clients may send each cookie in a header of its own (RFC 9113, 8.2.3).
      headers.merge(
          name, value, (first, next) -> name.equals("cookie") ? first + "; " + next : next);
    });
    // HTTP/2 has no Upgrade header.
    headers.remove("upgrade");
    RequestTarget uri = RequestTarget.parse(sent.path().toString());
    return new HttpRequest(
        sent.method().toString(),
        uri.path(),
        uri.query(),
        headers,
        request.body.toByteArray(),
        secure,
        origin,
        request.streamed);
  }
}
