package io.kvorum.server.front;

import io.kvorum.client.EtcdError;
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
 * Between the codec of HTTP/1.1 and what puts bodies together: keeps those of large requests within
 * the {@link InboundBudget}, from their first byte until their answer is written. One that finds no
 * room is answered in the gateway's form, and its connection ends.
 */
final class BodyLimits extends ChannelDuplexHandler {
  static final byte[] REFUSAL =
      ("{\"code\":2,\"message\":\"" + EtcdError.TOO_MANY_REQUESTS.text() + "\"}")
          .getBytes(StandardCharsets.UTF_8);

  /** For the rest of a refused body: what is closed with bytes unread may take the answer along. */
  private static final long CLOSE_SECONDS = 1;

  private final InboundBudget budget;

  /** What each request that was not answered yet holds, the oldest first. */
  private final ArrayDeque<Long> held = new ArrayDeque<>();

  /** The length of the body that is coming was said before it. */
  private boolean announced;

  private boolean refused;

  BodyLimits(InboundBudget budget) {
    this.budget = budget;
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) throws Exception {
    if (refused) {
      boolean last = message instanceof LastHttpContent;
      ReferenceCountUtil.release(message);
      if (last) {
        context.close();
      }
      return;
    }
    if (takes(message)) {
      super.channelRead(context, message);
    } else {
      ReferenceCountUtil.release(message);
      refuse(context);
    }
  }

  private boolean takes(Object message) {
    if (message instanceof HttpRequest request) {
      held.add(0L);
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
    if (!budget.take(bytes)) {
      return false;
    }
    held.add(held.removeLast() + bytes);
    return true;
  }

  private void refuse(ChannelHandlerContext context) {
    refused = true;
    if (held.size() > 1) {
      // Earlier requests wait for answers, which this one may not overtake.
      context.close();
      return;
    }
    var response =
        new DefaultFullHttpResponse(
            HttpVersion.HTTP_1_1,
            HttpResponseStatus.INTERNAL_SERVER_ERROR,
            Unpooled.wrappedBuffer(REFUSAL));
    response
        .headers()
        .set(HttpHeaderNames.CONTENT_TYPE, HttpHeaderValues.APPLICATION_JSON)
        .set(HttpHeaderNames.CONNECTION, HttpHeaderValues.CLOSE);
    response.headers().setInt(HttpHeaderNames.CONTENT_LENGTH, REFUSAL.length);
    context.writeAndFlush(response);
    context.executor().schedule(() -> context.close(), CLOSE_SECONDS, TimeUnit.SECONDS);
  }

  @Override
  public void write(ChannelHandlerContext context, Object message, ChannelPromise promise)
      throws Exception {
    boolean goOn =
        message instanceof HttpResponse response
            && response.status().codeClass() == HttpStatusClass.INFORMATIONAL;
    if (message instanceof LastHttpContent && !goOn && !held.isEmpty()) {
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
