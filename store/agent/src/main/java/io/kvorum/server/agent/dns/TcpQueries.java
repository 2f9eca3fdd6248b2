package io.kvorum.server.agent.dns;

import com.google.protobuf.ByteString;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.handler.timeout.IdleStateEvent;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Serves the queries of one TCP connection. Responses can overtake each other (RFC 7766).
 *
 * <p>At most {@value #RUNNING_MAX} queries are in progress, each until its response is written. The
 * connection is not read while others wait. It is closed when its last query has been answered: the
 * client's last, or number {@value #QUERIES_MAX}.
 */
final class TcpQueries extends SimpleChannelInboundHandler<ByteBuf> {
  static final int QUERIES_MAX = 1_000;

  private static final int RUNNING_MAX = 8;

  private final Responder responder;
  private final DnsMeter meter;
  private final Deque<ByteString> waiting = new ArrayDeque<>();
  private int received;
  private int running;
  private boolean ending;

  TcpQueries(Responder responder, DnsMeter meter) {
    this.responder = responder;
    this.meter = meter;
  }

  @Override
  protected void channelRead0(ChannelHandlerContext context, ByteBuf query) {
    if (!ending) {
      waiting.add(Wire.bytes(query));
      ending = ++received == QUERIES_MAX;
      proceed(context);
    }
  }

  private void proceed(ChannelHandlerContext context) {
    while (running < RUNNING_MAX && !waiting.isEmpty() && context.channel().isActive()) {
      running++;
      responder
          .respond(waiting.remove(), true)
          .ifPresentOrElse(
              response -> response.thenAccept(bytes -> write(context, bytes)), context::close);
    }
    context.channel().config().setAutoRead(waiting.isEmpty() && !ending);
    if (ending && running == 0) {
      context.close();
    }
  }

  private void write(ChannelHandlerContext context, ByteString response) {
    // A new task lets other clients take turns, and keeps the stack flat.
    Runnable next =
        () -> {
          running--;
          proceed(context);
        };
    context.writeAndFlush(Wire.of(response)).addListener(done -> context.executor().execute(next));
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (event instanceof IdleStateEvent) {
      context.close();
    } else if (event instanceof ChannelInputShutdownEvent) {
      ending = true;
      proceed(context);
    }
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    if (!(cause instanceof IOException)) {
      meter.malformed();
    }
    context.close();
  }
}
