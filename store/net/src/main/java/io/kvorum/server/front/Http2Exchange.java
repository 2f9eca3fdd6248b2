package io.kvorum.server.front;

import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.kvorum.server.logging.Log;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Stream;
import java.util.Locale;
import java.util.Map;

/**
 * Writes the response to one plain HTTP/2 request, at once or as a stream. Its state is confined to
 * the connection's event loop.
 */
final class Http2Exchange implements HttpHandler.Responder, HttpHandler.Stream {
  private static final Log LOG = Log.of(Http2Exchange.class);

  private final GrpcHttp2ConnectionHandler connection;
  private final ChannelHandlerContext context;
  private final int stream;
  private final boolean headOnly;
  private final OutboundBudget.Connection outbound;
  private OutboundBudget.Held held;
  private ChannelFuture written;
  private Runnable onGone;
  private boolean complete;
  private boolean awaitsEndOfRequest;
  private boolean gone;

  /**
   * @param headOnly whether to omit the body, for a HEAD request
   * @param outbound the budget for unread responses, or null for no limit
   */
  Http2Exchange(
      GrpcHttp2ConnectionHandler connection,
      ChannelHandlerContext context,
      int stream,
      boolean headOnly,
      OutboundBudget.Connection outbound) {
    this.connection = connection;
    this.context = context;
    this.stream = stream;
    this.headOnly = headOnly;
    this.outbound = outbound;
  }

  private void inLoop(Runnable action) {
    if (context.executor().inEventLoop()) {
      action.run();
    } else {
      context.executor().execute(action);
    }
  }

  @Override
  public void respond(HttpResponse response) {
    inLoop(() -> {
      boolean body = !headOnly && response.body().length > 0;
      Http2Headers headers =
          headers(response.status(), response.headers())
              .setInt(HttpHeaderNames.CONTENT_LENGTH, response.body().length);
      writeHeaders(headers, !body);
      if (body) {
        writeData(Unpooled.wrappedBuffer(response.body()), true);
      }
      finish();
    });
  }

  /** Lets the client send the rest of its request, because many drop a response at a reset. */
  void awaitEndOfRequest() {
    awaitsEndOfRequest = true;
  }

  /** Responds with status 500 after a handler has thrown an exception. */
  void failed(RuntimeException reason, String path) {
    LOG.error("HTTP handler failed", reason, "path", path);
    respond(
        HttpResponse.error(
            HttpResponseStatus.INTERNAL_SERVER_ERROR.code(), "500 Internal Server Error"));
  }

  private static Http2Headers headers(int status, Map<String, String> more) {
    Http2Headers headers =
        new DefaultHttp2Headers().status(HttpResponseStatus.valueOf(status).codeAsText());
    more.forEach((name, value) -> headers.set(name.toLowerCase(Locale.ROOT), value));
    return headers;
  }

  private boolean isOpen() {
    return !gone && !complete && connection.connection().stream(stream) != null;
  }

  private void writeHeaders(Http2Headers headers, boolean end) {
    if (isOpen()) {
      written =
          connection.encoder().writeHeaders(context, stream, headers, 0, end, context.newPromise());
      connection.flush(context);
    }
  }

  private void writeData(ByteBuf data, boolean end) {
    if (isOpen()) {
      written = connection.encoder().writeData(context, stream, data, 0, end, context.newPromise());
      connection.flush(context);
    } else {
      data.release();
    }
  }

  /**
   * Completes the exchange. If the client is still sending its request, the stream is reset once
   * the response is written, unless {@link #awaitEndOfRequest} was called.
   */
  private void finish() {
    complete = true;
    onGone = null;
    if (written == null) {
      release();
      return;
    }
    written.addListener(taken -> {
      release();
      Http2Stream open = connection.connection().stream(stream);
      if (!awaitsEndOfRequest
          && open != null
          && open.state() == Http2Stream.State.HALF_CLOSED_LOCAL) {
        connection.resetStream(context, stream, Http2Error.NO_ERROR.code(), context.newPromise());
        connection.flush(context);
      }
    });
  }

  @Override
  public synchronized boolean reserve(long bytes) {
    if (outbound == null || gone) {
      return true;
    }
    held = outbound.tryHold(bytes);
    return held != null;
  }

  @Override
  public synchronized void release() {
    if (held != null) {
      held.release();
    }
  }

  @Override
  public HttpHandler.Stream stream(int status, Map<String, String> headers) {
    inLoop(() -> writeHeaders(headers(status, headers), false));
    return this;
  }

  @Override
  public void write(byte[] piece) {
    if (!headOnly) {
      inLoop(() -> writeData(Unpooled.wrappedBuffer(piece), false));
    }
  }

  /** Runs the action when the previous write has completed. */
  @Override
  public void whenWritable(Runnable action) {
    inLoop(() -> {
      if (isOpen()) {
        written.addListener(taken -> {
          if (taken.isSuccess()) {
            action.run();
          }
        });
      }
    });
  }

  @Override
  public void end() {
    inLoop(() -> {
      writeData(Unpooled.EMPTY_BUFFER, true);
      finish();
    });
  }

  @Override
  public void onGone(Runnable action) {
    inLoop(() -> {
      if (gone && !complete) {
        action.run();
      } else {
        onGone = action;
      }
    });
  }

  /** Called when the stream or its connection has closed. */
  void gone() {
    synchronized (this) {
      gone = true;
    }
    release();
    if (onGone != null && !complete) {
      onGone.run();
    }
  }
}
