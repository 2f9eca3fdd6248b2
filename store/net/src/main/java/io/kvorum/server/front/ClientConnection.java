package io.kvorum.server.front;

import io.grpc.Attributes;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * One gRPC connection of a client port, which can give up its event loop for the other connections.
 *
 * <p>Netty reads a busy connection again through the task queue, and runs dozens of such tasks
 * before it polls other sockets. While connections take turns, one that has used {@link
 * #TURN_NANOS} therefore stops reading until the loop has polled. It must be the first handler of
 * the pipeline, because the TLS and HTTP/2 handlers ask for more whenever autoRead is off.
 *
 * <p>All methods except {@link #eventLoop} run on the event loop.
 */
public final class ClientConnection extends ChannelDuplexHandler {
  public static final Attributes.Key<ClientConnection> KEY =
      Attributes.Key.create("kvorum-connection");

  static final long TURN_NANOS = TimeUnit.MICROSECONDS.toNanos(500);

  private final BooleanSupplier takesTurns;
  private ChannelHandlerContext context;
  private long usedNanos;
  private boolean paused;
  private Object attachment;

  ClientConnection(BooleanSupplier takesTurns) {
    this.takesTurns = takesTurns;
  }

  public Executor eventLoop() {
    return context.executor();
  }

  /** Returns what {@link #attach} was given, or null. */
  public Object attachment() {
    return attachment;
  }

  /** Keeps something that was computed once for all calls of this connection. */
  public void attach(Object value) {
    attachment = value;
  }

  /** Reads nothing for a time. A pause that is already under way is not extended. */
  public void pause(long nanos) {
    if (paused) {
      return;
    }
    paused = true;
    usedNanos = 0;
    context.channel().config().setAutoRead(false);
    var unused = context.executor().schedule(this::resume, nanos, TimeUnit.NANOSECONDS);
  }

  private void resume() {
    paused = false;
    context.channel().config().setAutoRead(true);
  }

  @Override
  public void handlerAdded(ChannelHandlerContext added) {
    context = added;
  }

  @Override
  public void channelRead(ChannelHandlerContext from, Object bytes) {
    if (!takesTurns.getAsBoolean()) {
      from.fireChannelRead(bytes);
      return;
    }
    long began = System.nanoTime();
    from.fireChannelRead(bytes);
    usedNanos += System.nanoTime() - began;
    if (usedNanos > TURN_NANOS) {
      // Any delay will do: scheduled tasks run only after the next poll.
      pause(1);
    }
  }

  @Override
  public void read(ChannelHandlerContext from) {
    if (!paused) {
      from.read();
    }
  }
}
