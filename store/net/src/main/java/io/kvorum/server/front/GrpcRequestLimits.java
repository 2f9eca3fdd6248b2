package io.kvorum.server.front;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListener;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Stream;
import io.netty.util.collection.IntObjectHashMap;
import io.netty.util.collection.IntObjectMap;

/**
 * Stands between a connection's frames and gRPC's transport, which keeps a request until all of it
 * is there, and looks at the length that each request begins with: one that is larger than the port
 * takes, or finds no room in the {@link InboundBudget}, is not kept but replaced by a refusal
 * ({@link RejectionMarkers}), and what still comes of it is dropped. A small request that is in one
 * frame, as nearly all are, passes after one comparison. Event loop.
 */
final class GrpcRequestLimits extends Http2FrameListenerDecorator {
  /** Whether it is compressed, and its length. */
  static final int PREFIX_BYTES = 5;

  private final InboundBudget budget;
  private final int maxMessageBytes;
  private final RejectionMarkers refusals;

  /** Of calls whose newest request is large, or not complete. */
  private final IntObjectMap<Incoming> calls = new IntObjectHashMap<>();

  private GrpcRequestLimits(
      Http2FrameListener transport,
      InboundBudget budget,
      int maxMessageBytes,
      RejectionMarkers refusals) {
    super(transport);
    this.budget = budget;
    this.maxMessageBytes = maxMessageBytes;
    this.refusals = refusals;
  }

  /**
   * @param transport gRPC's own
   * @return what is to hear of the frames in its place
   */
  static Http2FrameListener before(
      Http2FrameListener transport,
      Http2Connection connection,
      InboundBudget budget,
      int maxMessageBytes,
      RejectionMarkers refusals) {
    GrpcRequestLimits lengths = new GrpcRequestLimits(transport, budget, maxMessageBytes, refusals);
    connection.addListener(
        new Http2ConnectionAdapter() {
          @Override
          public void onStreamClosed(Http2Stream stream) {
            lengths.ended(stream.id());
          }
        });
    return lengths;
  }

  private void ended(int call) {
    Incoming incoming = calls.remove(call);
    if (incoming != null) {
      incoming.hold(0);
      incoming.ended = true;
    }
  }

  @Override
  public int onDataRead(
      ChannelHandlerContext context, int call, ByteBuf data, int padding, boolean endOfStream)
      throws Http2Exception {
    Incoming incoming = calls.isEmpty() ? null : calls.get(call);
    if (incoming == null) {
      int bytes = data.readableBytes();
      if (bytes == 0
          || bytes >= PREFIX_BYTES
              && bytes <= InboundBudget.SMALL_BYTES
              && data.getInt(data.readerIndex() + 1) == bytes - PREFIX_BYTES) {
        return super.onDataRead(context, call, data, padding, endOfStream);
      }
      incoming = new Incoming();
      calls.put(call, incoming);
    }
    int done = incoming.read(context, call, data);
    if (incoming.ended) {
      return done + padding;
    }
    if (endOfStream) {
      incoming.cutOff(context, call);
    }
    if (incoming.isIdle()) {
      calls.remove(call);
    }
    return done + super.onDataRead(context, call, Unpooled.EMPTY_BUFFER, padding, endOfStream);
  }

  /** The requests of one call. */
  private final class Incoming {
    private final ByteBuf prefix = Unpooled.buffer(PREFIX_BYTES, PREFIX_BYTES);

    /** Length of the request that is coming, unsigned. */
    private int announced;

    /** Of it. */
    private long left;

    private long held;

    /**
     * Takes the place of the request that is coming; null when that is passed on or the refusal has
     * been.
     */
    private ByteBuf refusal;

    private boolean dropping;

    /** The call. */
    private boolean ended;

    /** Dropped bytes that the transport will report as read, since it is given as many. */
    private int owed;

    boolean isIdle() {
      return left == 0 && held == 0 && !prefix.isReadable();
    }

    void hold(long bytes) {
      budget.release(held);
      held = bytes;
    }

    /**
     * Passes on what is to be passed on.
     *
     * @return bytes that nobody else will report as read
     */
    int read(ChannelHandlerContext context, int call, ByteBuf data) throws Http2Exception {
      int dropped = 0;
      while (data.isReadable() && !ended) {
        if (left == 0) {
          prefix.writeBytes(data, Math.min(prefix.writableBytes(), data.readableBytes()));
          if (prefix.isWritable()) {
            break;
          }
          begin(prefix.getInt(1));
          dropped += pass(context, call, prefix.readBytes(PREFIX_BYTES));
          prefix.clear();
        } else {
          int part = (int) Math.min(left, data.readableBytes());
          left -= part;
          dropped += pass(context, call, data.readRetainedSlice(part));
        }
      }
      return dropped + data.readableBytes();
    }

    /** The length is an unsigned number. */
    private void begin(int length) {
      announced = length;
      left = Integer.toUnsignedLong(length);
      hold(0);
      dropping = false;
      if (left <= InboundBudget.SMALL_BYTES) {
        return;
      }
      int largest = budget.largest(maxMessageBytes);
      if (left > largest) {
        refuse(refusals.refuseTooLarge(length, largest));
      } else if (budget.take(left)) {
        held = left;
      } else {
        refuse(refusals.refuseOverBudget());
      }
    }

    private void refuse(ByteBuf message) {
      dropping = true;
      refusal = message;
      owed = message.readableBytes();
    }

    /**
     * The call has ended before its request was as long as the refusal: the transport is given the
     * announced length, and refuses what is too large by itself.
     */
    void cutOff(ChannelHandlerContext context, int call) throws Http2Exception {
      if (refusal != null) {
        refusal.release();
        refusal = null;
        GrpcRequestLimits.super.onDataRead(
            context,
            call,
            Unpooled.buffer(PREFIX_BYTES, PREFIX_BYTES).writeByte(0).writeInt(announced),
            0,
            false);
      }
    }

    /**
     * Every refused request is longer than its refusal, so that what the transport reports as read
     * has been received.
     */
    private int pass(ChannelHandlerContext context, int call, ByteBuf part) throws Http2Exception {
      try {
        if (!dropping) {
          GrpcRequestLimits.super.onDataRead(context, call, part, 0, false);
          return 0;
        }
        int covered = Math.min(owed, part.readableBytes());
        owed -= covered;
        if (owed == 0 && refusal != null) {
          ByteBuf message = refusal;
          refusal = null;
          GrpcRequestLimits.super.onDataRead(context, call, message, 0, false);
        }
        return part.readableBytes() - covered;
      } finally {
        part.release();
      }
    }
  }
}
