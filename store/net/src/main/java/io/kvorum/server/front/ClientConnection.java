package io.kvorum.server.front;

import io.grpc.Attributes;
import io.grpc.Status;
import io.kvorum.server.share.Account;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.ChannelPromise;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Objects;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * One connection of a client port, which can give up its event loop for the other connections.
 *
 * <p>Netty reads a busy connection again through the task queue, and runs dozens of such tasks
 * before it polls other sockets. A connection that has used its {@link EventLoopTurn} therefore
 * stops reading until the loop has polled. With fair shares, all connections of a client share that
 * turn. This must be the first handler of the pipeline, because the TLS and HTTP/2 handlers ask for
 * more whenever autoRead is off.
 *
 * <p>A turn is {@link #TURN_NANOS} while other clients need the member. Otherwise it is {@link
 * #LONG_TURN_NANOS}, and reads are sliced only after one has taken that long. This keeps a flood of
 * small frames from stalling the loop for seconds.
 *
 * <p>During short turns, writes take turns too. After {@link #TURN_BYTES}, the channel counts as
 * not writable until the loop has polled, which makes HTTP/2 hold back the rest of a large
 * response.
 *
 * <p>All methods except {@link #eventLoop} run on the event loop.
 */
public final class ClientConnection extends ChannelDuplexHandler {
  public static final Attributes.Key<ClientConnection> KEY =
      Attributes.Key.create("kvorum-connection");

  static final long TURN_NANOS = TimeUnit.MICROSECONDS.toNanos(250);
  static final long LONG_TURN_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
  static final int TURN_BYTES = 128 << 10;

  /** A whole read can hold thousands of calls, so it is passed on in slices. */
  static final int SLICE_BYTES = 4 << 10;

  static final int UNREAD_MAX = 3;

  /** The size of the largest read of Netty. */
  private static final int WHOLE_READ_BYTES = 64 << 10;

  /** The bit of Netty's user-defined writability that this class owns. */
  private static final int WRITABILITY = 1;

  /** Null on a port without shares. */
  private ConnectionShares.Owner owner;

  private EventLoopTurn ownTurn;

  /** What was read but not passed on because of a pause: at most {@value #UNREAD_MAX} reads. */
  private final Deque<ByteBuf> unread = new ArrayDeque<>(1);

  private ChannelHandlerContext context;
  private int sliceBytes = WHOLE_READ_BYTES;
  private boolean paused;
  private boolean wantsReads = true;
  private boolean readRequested;
  private long writtenBytes;
  private Object attachment;

  ClientConnection() {}

  /** Counts the connection for a client, unless it has one. Returns why that failed, or OK. */
  public Status identify(Account client) {
    return owner == null ? Status.OK : owner.identify(client);
  }

  /** Notes that the connection is about to say whose it is. */
  public void loginBegins() {
    if (owner != null) {
      owner.loginBegins();
    }
  }

  /** Sets autoRead for another handler, so that the end of a pause does not undo it. */
  static void setAutoRead(Channel channel, boolean wanted) {
    ClientConnection turns = channel.pipeline().get(ClientConnection.class);
    if (turns != null) {
      turns.wantsReads = wanted;
    }
    channel.config().setAutoRead(wanted && (turns == null || !turns.paused));
  }

  private boolean mustYield() {
    return owner != null && owner.mustYield();
  }

  public ScheduledExecutorService eventLoop() {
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
    context.channel().config().setAutoRead(false);
    var _ = context.executor().schedule(this::resume, nanos, TimeUnit.NANOSECONDS);
  }

  private void resume() {
    paused = false;
    if (!unread.isEmpty()) {
      deliver();
      context.fireChannelReadComplete();
    }
    if (!paused) {
      context.channel().config().setAutoRead(wantsReads);
      if (readRequested) {
        readRequested = false;
        context.read();
      }
    }
  }

  private void deliver() {
    boolean fair = mustYield();
    EventLoopTurn turn =
        owner == null ? ownTurn : Objects.requireNonNullElse(owner.sharedTurn(), ownTurn);
    if (paused) {
      context.channel().config().setAutoRead(false);
    } else if (turn.isOver()) {
      // After a small read, little more is likely, so the system calls for autoRead can wait.
      if (unread.getLast().capacity() >= SLICE_BYTES) {
        context.channel().config().setAutoRead(false);
      }
      paused = true;
      turn.await(this::resume);
    }
    while (!paused && !unread.isEmpty()) {
      ByteBuf first = unread.getFirst();
      int most = fair ? SLICE_BYTES : sliceBytes;
      long began = System.nanoTime();
      context.fireChannelRead(
          first.readableBytes() > most ? first.readRetainedSlice(most) : unread.removeFirst());
      long tookNanos = System.nanoTime() - began;
      sliceBytes =
          tookNanos > LONG_TURN_NANOS ? SLICE_BYTES : Math.min(2 * sliceBytes, WHOLE_READ_BYTES);
      turn.charge(began + tookNanos, tookNanos, fair ? TURN_NANOS : LONG_TURN_NANOS);
      if (turn.isOver() && !paused) {
        paused = true;
        context.channel().config().setAutoRead(false);
        turn.await(this::resume);
      }
    }
  }

  @Override
  public void handlerAdded(ChannelHandlerContext added) {
    context = added;
    owner = ConnectionShares.ownerOf(added.channel());
    ownTurn = new EventLoopTurn(added.executor());
  }

  @Override
  public void channelRead(ChannelHandlerContext from, Object message) {
    if (message instanceof ByteBuf bytes) {
      // When a client hangs up, Netty reads all that is left in the socket, even without autoRead.
      if (unread.size() >= UNREAD_MAX) {
        from.fireChannelRead(unread.removeFirst());
      }
      unread.add(bytes);
      deliver();
    } else {
      from.fireChannelRead(message);
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext from) {
    while (!unread.isEmpty()) {
      unread.removeFirst().release();
    }
    from.fireChannelInactive();
  }

  @Override
  public void write(ChannelHandlerContext from, Object message, ChannelPromise promise) {
    if (writtenBytes < TURN_BYTES && message instanceof ByteBuf bytes) {
      writtenBytes += bytes.readableBytes();
      if (writtenBytes >= TURN_BYTES && !mustYield()) {
        writtenBytes = 0;
      } else if (writtenBytes >= TURN_BYTES) {
        setWritable(false);
        var _ = from.executor().schedule(this::resumeWriting, 1, TimeUnit.NANOSECONDS);
      }
    }
    var _ = from.write(message, promise);
  }

  private void resumeWriting() {
    writtenBytes = 0;
    setWritable(true);
  }

  private void setWritable(boolean writable) {
    // A closed channel has no buffer.
    ChannelOutboundBuffer buffer = context.channel().unsafe().outboundBuffer();
    if (buffer != null) {
      buffer.setUserDefinedWritability(WRITABILITY, writable);
    }
  }

  @Override
  public void read(ChannelHandlerContext from) {
    if (!paused || from.channel().config().isAutoRead()) {
      from.read();
    } else {
      readRequested = !wantsReads;
    }
  }
}
