package io.kvorum.server.agent.probe;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpStatusClass;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.util.concurrent.Future;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Receives one HTTP response. It counts the bytes of the body, and does not keep them. */
final class ResponseReader extends SimpleChannelInboundHandler<HttpObject> {
  static final String CLOSED = "the application closed the connection";

  private final CompletableFuture<HttpResponse> head = new CompletableFuture<>();
  private final CompletableFuture<Void> body = new CompletableFuture<>();
  private long bodyBytes;
  private long wantedBytes = Long.MAX_VALUE;
  private boolean ended;
  private Optional<Throwable> failure = Optional.empty();

  /** Returns the final response, without informational ones. Any thread may call this. */
  CompletableFuture<HttpResponse> head() {
    return head;
  }

  /** Completes when the body has ended or has reached the size. Call it on the event loop. */
  CompletableFuture<Void> body(int bytesMax) {
    wantedBytes = bytesMax;
    completeBody();
    return body;
  }

  @Override
  protected void channelRead0(ChannelHandlerContext context, HttpObject message) {
    if (message.decoderResult().isFailure()) {
      // The decoder's message quotes the response, which may repeat a header of the request.
      fail(new ProbeException("the response is not valid HTTP"));
      return;
    }
    if (message instanceof HttpResponse response
        && (response.status().codeClass() != HttpStatusClass.INFORMATIONAL
            || response.status().equals(HttpResponseStatus.SWITCHING_PROTOCOLS))) {
      head.complete(response);
    }
    if (message instanceof HttpContent content && head.isDone() && failure.isEmpty()) {
      bodyBytes += content.content().readableBytes();
      ended |= content instanceof LastHttpContent;
      completeBody();
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    fail(new ProbeException(CLOSED));
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    boolean transport = cause instanceof IOException || cause.getCause() instanceof IOException;
    fail(transport ? cause : new ProbeException("the response is not valid HTTP"));
  }

  void failIfUnsuccessful(Future<?> write) {
    if (!write.isSuccess()) {
      fail(new ProbeException(CLOSED));
    }
  }

  private void fail(Throwable cause) {
    head.completeExceptionally(cause);
    failure = failure.or(() -> Optional.of(cause));
    completeBody();
  }

  private void completeBody() {
    if (ended || bodyBytes >= wantedBytes) {
      body.complete(null);
    } else if (failure.isPresent() && wantedBytes != Long.MAX_VALUE) {
      body.completeExceptionally(failure.get());
    }
  }
}
