package io.kvorum.server.front;

import io.grpc.Status;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpStatusClass;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.util.ReferenceCountUtil;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.concurrent.TimeUnit;

/**
 * Counts the bodies of large HTTP/1.1 requests against the {@link InboundBudget}, from their first
 * byte until the response is written. This handler is between the HTTP codec and the aggregator. A
 * request that is too large, or exceeds the budget or its user's share of the connections, gets an
 * error in the gateway's format, and its connection is closed.
 */
final class BodyLimits extends ChannelDuplexHandler {

  /**
   * The time allowed for the rest of a rejected body to arrive. Closing a socket with unread bytes
   * can discard the response.
   */
  private static final long CLOSE_SECONDS = 1;

  /** The same for an oversized body, which a client may send in full before it reads the error. */
  private static final long OVERSIZED_CLOSE_SECONDS = 30;

  private final InboundBudget budget;
  private final int bodyBytesMax;

  /** The bytes reserved for each request that has no response yet, oldest first. */
  private final ArrayDeque<Long> held = new ArrayDeque<>();

  /** Whether the length of the current body was known from its headers. */
  private boolean announced;

  private long requestedBytes;

  /** The size of the current body, as far as it is known. */
  private long bodyBytes;

  /** Completes when a refusal has been sent. It is null until a request is refused. */
  private ChannelPromise refused;

  BodyLimits(InboundBudget budget, int bodyBytesMax) {
    this.bodyBytesMax = bodyBytesMax;
    this.budget = budget;
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) throws Exception {
    if (refused != null) {
      boolean last = message instanceof LastHttpContent;
      ReferenceCountUtil.release(message);
      if (last) {
        refused.addListener(_ -> context.close());
      }
      return;
    }
    Status owner =
        message instanceof HttpRequest request
            ? ConnectionShares.identifyHttp(
                context.channel(),
                request.uri(),
                request.headers().get(HttpHeaderNames.AUTHORIZATION))
            : Status.OK;
    if (admits(message) && owner.isOk()) {
      super.channelRead(context, message);
    } else {
      ReferenceCountUtil.release(message);
      refuse(context, owner.isOk() ? refusal() : owner);
    }
  }

  /** etcd's error gets the sizes of the body, because that of the message is not known yet. */
  private Status refusal() {
    return bodyBytes > bodyBytesMax
        ? RejectionMarkers.tooLarge(bodyBytes, bodyBytesMax)
        : budget.refusal();
  }

  private boolean admits(Object message) {
    if (message instanceof HttpRequest request) {
      held.add(0L);
      bodyBytes = 0;
      if (Http1Connection.isStreamed(request)) {
        // Its StreamedBody counts the bytes.
        announced = true;
        return true;
      }
      announced =
          request.decoderResult().isFailure() || !HttpUtil.isTransferEncodingChunked(request);
      long bytes =
          announced && request.decoderResult().isSuccess()
              ? HttpUtil.getContentLength(request, 0L)
              : 0;
      return bytes <= InboundBudget.SMALL_BYTES || take(bytes);
    }
    return announced
        || held.isEmpty()
        || !(message instanceof HttpContent content)
        || !content.content().isReadable()
        || take(content.content().readableBytes());
  }

  private boolean take(long bytes) {
    bodyBytes += bytes;
    if (bodyBytes > bodyBytesMax || !budget.take(bytes)) {
      requestedBytes = Math.min(bytes, bodyBytesMax);
      return false;
    }
    held.add(held.removeLast() + bytes);
    return true;
  }

  static HttpResponseStatus httpStatus(Status refusal) {
    return refusal.getCode() == Status.Code.RESOURCE_EXHAUSTED
        ? HttpResponseStatus.TOO_MANY_REQUESTS
        : HttpResponseStatus.INTERNAL_SERVER_ERROR;
  }

  /** Returns a refusal in the gateway's format. Its text has no control characters. */
  static byte[] json(Status refusal) {
    String text = refusal.getDescription().replace("\\", "\\\\").replace("\"", "\\\"");
    return ("{\"code\":" + refusal.getCode().value() + ",\"message\":\"" + text + "\"}")
        .getBytes(StandardCharsets.UTF_8);
  }

  private void refuse(ChannelHandlerContext context, Status refusal) {
    refused = context.newPromise();
    if (held.size() > 1) {
      // Earlier requests still wait for their responses, which this one must not overtake.
      context.close();
      return;
    }
    var response =
        new DefaultFullHttpResponse(
            HttpVersion.HTTP_1_1, httpStatus(refusal), Unpooled.wrappedBuffer(json(refusal)));
    response
        .headers()
        .set(HttpHeaderNames.CONTENT_TYPE, HttpHeaderValues.APPLICATION_JSON)
        .set(HttpHeaderNames.CONNECTION, HttpHeaderValues.CLOSE);
    response.headers().setInt(HttpHeaderNames.CONTENT_LENGTH, response.content().readableBytes());
    Runnable send =
        () -> {
          context.writeAndFlush(response, refused);
          long seconds = bodyBytes > bodyBytesMax ? OVERSIZED_CLOSE_SECONDS : CLOSE_SECONDS;
          var timer = context.executor().schedule(() -> context.close(), seconds, TimeUnit.SECONDS);
          context.channel().closeFuture().addListener(_ -> timer.cancel(false));
        };
    long delayNanos = budget.chargeRefusal(requestedBytes);
    if (delayNanos == 0) {
      send.run();
    } else {
      context.executor().schedule(send, delayNanos, TimeUnit.NANOSECONDS);
    }
  }

  @Override
  public void write(ChannelHandlerContext context, Object message, ChannelPromise promise)
      throws Exception {
    boolean informational =
        message instanceof HttpResponse response
            && response.status().codeClass() == HttpStatusClass.INFORMATIONAL;
    if (message instanceof LastHttpContent && !informational && !held.isEmpty()) {
      budget.release(held.removeFirst());
    }
    super.write(context, message, promise);
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext context) {
    held.forEach(budget::release);
    held.clear();
  }
}
