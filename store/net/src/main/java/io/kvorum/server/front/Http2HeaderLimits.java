package io.kvorum.server.front;

import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Stream;
import java.util.HashMap;
import java.util.Map;

/**
 * Counts the large headers of HTTP/2 streams against their port's budget, as {@link HeaderLimits}
 * does for HTTP/1.1. A stream that exceeds the budget is reset with REFUSED_STREAM, which tells the
 * client that it may retry. Runs on the connection's event loop.
 */
final class Http2HeaderLimits extends Http2FrameListenerDecorator {
  private final GrpcHttp2ConnectionHandler connection;
  private final InboundBudget budget;
  private final Map<Integer, Long> heldBytes = new HashMap<>();

  private Http2HeaderLimits(GrpcHttp2ConnectionHandler connection, InboundBudget budget) {
    super(connection.decoder().frameListener());
    this.connection = connection;
    this.budget = budget;
  }

  /** Installs this listener in front of all frame listeners that are installed so far. */
  static void install(GrpcHttp2ConnectionHandler connection, InboundBudget budget) {
    Http2HeaderLimits limits = new Http2HeaderLimits(connection, budget);
    connection.decoder().frameListener(limits);
    connection
        .connection()
        .addListener(
            new Http2ConnectionAdapter() {
              @Override
              public void onStreamClosed(Http2Stream stream) {
                limits.closed(stream.id());
              }
            });
  }

  private void closed(int stream) {
    Long held = heldBytes.isEmpty() ? null : heldBytes.remove(stream);
    if (held != null) {
      budget.release(held);
    }
  }

  @Override
  public void onHeadersRead(
      ChannelHandlerContext context, int stream, Http2Headers headers, int padding, boolean end)
      throws Http2Exception {
    if (admits(context, stream, headers)) {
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
    if (admits(context, stream, headers)) {
      super.onHeadersRead(context, stream, headers, dependency, weight, exclusive, padding, end);
    }
  }

  private boolean admits(ChannelHandlerContext context, int stream, Http2Headers headers) {
    long bytes = -HeaderLimits.FREE_BYTES;
    if (headers.path() != null) {
      bytes += headers.path().length();
    }
    for (Map.Entry<CharSequence, CharSequence> header : headers) {
      bytes +=
          header.getKey().length()
              + header.getValue().length()
              + HeaderLimits.HEAP_BYTES_PER_HEADER;
    }
    if (bytes <= 0) {
      return true;
    }
    if (budget.take(bytes)) {
      heldBytes.merge(stream, bytes, Long::sum);
      return true;
    }
    var _ =
        connection.resetStream(
            context, stream, Http2Error.REFUSED_STREAM.code(), context.newPromise());
    connection.flush(context);
    return false;
  }
}
