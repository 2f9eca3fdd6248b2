package io.kvorum.server.front;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import io.grpc.Attributes;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.ssl.SslHandler;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/**
 * Carries protobuf messages from the client to the server of a gRPC connection, in an HTTP/2 frame
 * type of its own. They bypass gRPC's calls, write queue and flow control. Only the connection's
 * event loop uses this class.
 *
 * <ol>
 *   <li>The server offers to receive by sending one empty frame. HTTP/2 proxies and earlier
 *       releases discard a frame of an unknown type (RFC 9113, section 5.5), so only a client that
 *       can use the offer gets it.
 *   <li>The client sends each message in consecutive frames on stream 0, and flags the last one.
 *   <li>It sends the next message when the socket has taken the previous one. The calls on the
 *       connection get their turn in between.
 * </ol>
 */
public final class ExtensionFrames {
  /** An attribute of the calls on a {@link GrpcPort}. */
  public static final Attributes.Key<ExtensionFrames> KEY = Attributes.Key.create("kvorum-frames");

  /** IANA has not assigned this type. Another format needs another type. */
  private static final byte TYPE = (byte) 0xf7;

  private static final int LAST = 1;
  private static final int HEADER_BYTES = Http2CodecUtil.FRAME_HEADER_LENGTH;

  /**
   * What the JDK puts into one record of TLS 1.3, beside its padding and the type. The receiver
   * would have to copy a frame that spans two records.
   */
  private static final int RECORD_BYTES = (16 << 10) - 17;

  static final int PAYLOAD_BYTES_MAX = RECORD_BYTES - HEADER_BYTES;

  /** Takes a message, whose bytes are valid only during the call. */
  @FunctionalInterface
  public interface Receiver {
    void receive(ByteBuffer message) throws InvalidProtocolBufferException;
  }

  private final GrpcHttp2ConnectionHandler grpc;
  private final Channel channel;
  private Receiver receiver;
  private boolean sending;
  private final AtomicLong framesReceived = new AtomicLong();

  ExtensionFrames(GrpcHttp2ConnectionHandler grpc, Channel channel) {
    this.grpc = grpc;
    this.channel = channel;
  }

  /** Makes a client's connection report each offer of its server. */
  public static void onOffer(GrpcHttp2ConnectionHandler grpc, Consumer<ExtensionFrames> offered) {
    grpc.decoder()
        .frameListener(
            new Http2FrameListenerDecorator(grpc.decoder().frameListener()) {
              @Override
              public void onUnknownFrame(
                  ChannelHandlerContext context,
                  byte type,
                  int stream,
                  Http2Flags flags,
                  ByteBuf payload) {
                if (type == TYPE) {
                  SslHandler tls = context.pipeline().get(SslHandler.class);
                  if (tls != null) {
                    tls.setWrapDataSize(RECORD_BYTES);
                  }
                  offered.accept(new ExtensionFrames(grpc, context.channel()));
                }
              }
            });
  }

  /**
   * Offers the client to receive its messages. Until then, a server ignores these frames. A later
   * offer replaces the receiver. A message that is too large or unreadable closes the connection.
   */
  public void offer(int messageBytesMax, Receiver newReceiver) {
    if (receiver == null) {
      Assembler assembler = new Assembler(messageBytesMax);
      grpc.decoder().frameListener(assembler);
      SslHandler tls = channel.pipeline().get(SslHandler.class);
      if (tls != null) {
        tls.setCumulator(new HeapCumulator());
      }
      var _ = channel.closeFuture().addListener(_ -> assembler.release());
    }
    receiver = newReceiver;
    var _ = channel.pipeline().context(grpc).writeAndFlush(header(0, 0));
  }

  /** Returns how many frames have arrived, also of incomplete messages. Any thread may ask. */
  public long framesReceived() {
    return framesReceived.get();
  }

  /** Whether the socket has taken the previous message, and the connection is open. */
  public boolean isReady() {
    return !sending && channel.isActive();
  }

  /**
   * Sends a message. The connection must be ready.
   *
   * @param readyAgain runs later if the socket could not take the whole message at once
   */
  public void send(MessageLite message, Runnable readyAgain) {
    int size = message.getSerializedSize();
    ByteBuf bytes = channel.alloc().heapBuffer(HEADER_BYTES + size);
    try {
      // Most messages need one frame, so the first header shares their buffer.
      writeHeader(bytes, size, 0);
      int start = bytes.arrayOffset() + HEADER_BYTES;
      message.writeTo(CodedOutputStream.newInstance(bytes.array(), start, size));
      bytes.writerIndex(HEADER_BYTES + size);
      awaitSent(writeFrames(bytes, size), readyAgain);
    } catch (IOException impossible) {
      throw new UncheckedIOException(impossible);
    } finally {
      bytes.release();
    }
  }

  private ChannelFuture writeFrames(ByteBuf bytes, int size) {
    ChannelHandlerContext context = channel.pipeline().context(grpc);
    int sent = Math.min(size, PAYLOAD_BYTES_MAX);
    ByteBuf part = bytes.readRetainedSlice(HEADER_BYTES + sent);
    // Any write that fails closes the connection, because the next frame would be misread.
    for (; sent < size; sent += PAYLOAD_BYTES_MAX) {
      var _ = context.write(part, context.voidPromise());
      var _ = context.write(header(size, sent), context.voidPromise());
      part = bytes.readRetainedSlice(Math.min(size - sent, PAYLOAD_BYTES_MAX));
    }
    return context.writeAndFlush(part).addListener(ChannelFutureListener.CLOSE_ON_FAILURE);
  }

  private void awaitSent(ChannelFuture last, Runnable readyAgain) {
    sending = !last.isDone();
    if (sending) {
      var _ =
          last.addListener(_ -> {
            sending = false;
            readyAgain.run();
          });
    }
  }

  private static ByteBuf header(int messageBytes, int offset) {
    return writeHeader(Unpooled.buffer(HEADER_BYTES), messageBytes, offset);
  }

  /** Writes the header of the frame that begins at an offset of a message. */
  private static ByteBuf writeHeader(ByteBuf out, int messageBytes, int offset) {
    int left = messageBytes - offset;
    return out.writeMedium(Math.min(left, PAYLOAD_BYTES_MAX))
        .writeByte(TYPE)
        .writeByte(left <= PAYLOAD_BYTES_MAX ? LAST : 0)
        .writeInt(0);
  }

  /** Joins the frames of each message. */
  private final class Assembler extends Http2FrameListenerDecorator {
    private final int messageBytesMax;
    private final List<ByteBuf> parts = new ArrayList<>();
    private final ByteBuf single = Unpooled.buffer();
    private int size;

    Assembler(int messageBytesMax) {
      super(grpc.decoder().frameListener());
      this.messageBytesMax = messageBytesMax;
    }

    @Override
    public void onUnknownFrame(
        ChannelHandlerContext context, byte type, int stream, Http2Flags flags, ByteBuf payload)
        throws Http2Exception {
      if (type != TYPE || !channel.isOpen()) {
        return;
      }
      boolean last = flags.value() == LAST;
      // Only full frames may be continued, which bounds the number of parts.
      if (payload.readableBytes() > messageBytesMax - size
          || (!last && payload.readableBytes() != PAYLOAD_BYTES_MAX)) {
        throw Http2Exception.connectionError(
            Http2Error.FRAME_SIZE_ERROR, "a message or one of its frames has an invalid size");
      }
      framesReceived.incrementAndGet();
      parts.add(payload.retain());
      size += payload.readableBytes();
      if (last) {
        deliver(joined());
      }
    }

    /** Protobuf would copy a direct buffer into a new array. */
    private ByteBuf joined() {
      ByteBuf whole =
          parts.size() == 1 ? single.clear().retain() : channel.alloc().heapBuffer(size);
      parts.forEach(whole::writeBytes);
      return whole;
    }

    private void deliver(ByteBuf message) throws Http2Exception {
      release();
      try {
        receiver.receive(message.nioBuffer());
      } catch (InvalidProtocolBufferException e) {
        throw Http2Exception.connectionError(
            Http2Error.PROTOCOL_ERROR, e, "a message cannot be parsed");
      } finally {
        message.release();
      }
    }

    void release() {
      parts.forEach(ByteBuf::release);
      parts.clear();
      size = 0;
    }
  }
}
