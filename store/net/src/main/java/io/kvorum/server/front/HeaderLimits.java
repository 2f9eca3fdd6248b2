package io.kvorum.server.front;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.DecoderResult;
import io.netty.handler.codec.TooLongFrameException;
import io.netty.handler.codec.http.DefaultFullHttpRequest;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.util.ReferenceCountUtil;
import java.util.Map;

/**
 * Limits the size of the request line and headers on one HTTP/1.1 connection, to the same size as
 * etcd. Above {@value #FREE_BYTES} bytes they count against the port's budget as they arrive, so
 * that many connections together cannot exhaust the heap. A connection keeps its largest
 * reservation until it closes, because the decoder keeps its buffer. A rejected request is passed
 * on as a decoding failure. Runs on the connection's event loop.
 */
final class HeaderLimits {
  /** Go's default, with the slack that its server adds. */
  static final int BYTES_MAX = (1 << 20) + 4_096;

  static final int FREE_BYTES = 16 << 10;

  /** Each header is several objects on the heap, however short it is. */
  static final int HEAP_BYTES_PER_HEADER = 128;

  private static final int LINES_MAX = 10_000;
  private static final int HEAP_SHARE = 16;
  private static final int SEPARATOR_BYTES = ": \r\n".length();
  private static final int FRAME_BYTES = "  HTTP/1.1\r\n\r\n".length();

  private final InboundBudget budget;
  private long undecodedBytes;
  private int undecodedLines;
  private long heldBytes;
  private boolean refused;
  private ChannelHandlerContext behindCodec;

  /** Why a request was refused. */
  static final class Refused extends Exception {
    private static final long serialVersionUID = 1;

    private final int status;

    private Refused(HttpResponseStatus status) {
      super(status.toString(), null, false, false);
      this.status = status.code();
    }

    HttpResponse response() {
      return HttpResponse.error(status, getMessage());
    }
  }

  private HeaderLimits(InboundBudget budget) {
    this.budget = budget;
  }

  /** A new budget for the large headers of one port. */
  static InboundBudget budget() {
    return new InboundBudget(Runtime.getRuntime().maxMemory() / HEAP_SHARE, System::nanoTime);
  }

  /** Appends the HTTP codec to a pipeline, with a handler of this class on each side of it. */
  static void installCodec(ChannelPipeline pipeline, InboundBudget budget) {
    HeaderLimits limits = new HeaderLimits(budget);
    // Like etcd, the codec takes a bare line feed after a header, but never after a chunk's size,
    // and it takes a repeated Content-Length only if the values are equal.
    HttpDecoderConfig sizes =
        new HttpDecoderConfig()
            .setMaxInitialLineLength(BYTES_MAX)
            .setMaxHeaderSize(BYTES_MAX)
            .setStrictLineParsing(false)
            .setAllowDuplicateContentLengths(true);
    pipeline.addLast(
        limits.new BeforeCodec(), new HttpServerCodec(sizes), limits.new BehindCodec());
  }

  /** Removes the handlers from a connection that no longer speaks HTTP. */
  static void remove(ChannelPipeline pipeline) {
    pipeline.remove(BeforeCodec.class);
    pipeline.remove(BehindCodec.class);
  }

  /** Estimates the size of a request's first line and headers on the wire. */
  static int bytes(HttpRequest request) {
    int bytes = request.method().name().length() + request.uri().length() + FRAME_BYTES;
    for (Map.Entry<String, String> header : request.headers()) {
      bytes += header.getKey().length() + header.getValue().length() + SEPARATOR_BYTES;
    }
    return bytes;
  }

  /** Rejects the request if its headers are too large or exceed the budget. */
  private void charge(long bytes, int lines) {
    if (bytes > BYTES_MAX || lines > LINES_MAX) {
      refuse(HttpResponseStatus.REQUEST_HEADER_FIELDS_TOO_LARGE);
      return;
    }
    // The bytes are in the decoder's buffer and in the strings that are made of them.
    long needed = 2 * (bytes - FREE_BYTES) + (long) lines * HEAP_BYTES_PER_HEADER;
    if (needed <= heldBytes) {
      return;
    }
    if (budget.takeMore(heldBytes, needed - heldBytes)) {
      heldBytes = needed;
    } else {
      refuse(HttpResponseStatus.TOO_MANY_REQUESTS);
    }
  }

  private void refuse(HttpResponseStatus status) {
    refused = true;
    var request = new DefaultFullHttpRequest(HttpVersion.HTTP_1_1, HttpMethod.GET, "/");
    request.setDecoderResult(DecoderResult.failure(new Refused(status)));
    behindCodec.fireChannelRead(request);
  }

  /**
   * Counts the bytes that the codec consumes without output, which belong to headers or trailers.
   */
  private final class BeforeCodec extends ChannelInboundHandlerAdapter {
    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
      if (refused) {
        ReferenceCountUtil.release(message);
        return;
      }
      if (message instanceof ByteBuf bytes) {
        undecodedBytes += bytes.readableBytes();
        undecodedLines += lines(bytes);
      }
      context.fireChannelRead(message);
      if (!refused && !context.isRemoved()) {
        charge(undecodedBytes, undecodedLines);
      }
    }

    private static int lines(ByteBuf bytes) {
      int lines = 0;
      int at = bytes.indexOf(bytes.readerIndex(), bytes.writerIndex(), (byte) '\n');
      while (at >= 0) {
        lines++;
        at = bytes.indexOf(at + 1, bytes.writerIndex(), (byte) '\n');
      }
      return lines;
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext context) {
      budget.release(heldBytes);
      heldBytes = 0;
    }
  }

  private final class BehindCodec extends ChannelInboundHandlerAdapter {
    @Override
    public void handlerAdded(ChannelHandlerContext context) {
      behindCodec = context;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
      undecodedBytes = 0;
      undecodedLines = 0;
      if (!refused && message instanceof HttpObject decoded) {
        if (decoded.decoderResult().cause() instanceof TooLongFrameException) {
          refuse(HttpResponseStatus.REQUEST_HEADER_FIELDS_TOO_LARGE);
        } else if (decoded instanceof HttpRequest request) {
          charge(bytes(request), 1 + request.headers().size());
        }
      }
      if (refused) {
        ReferenceCountUtil.release(message);
      } else {
        context.fireChannelRead(message);
      }
    }
  }
}
