package io.kvorum.server.agent.dns;

import com.google.protobuf.ByteString;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.handler.codec.LengthFieldBasedFrameDecoder;
import io.netty.handler.codec.LengthFieldPrepender;

/** Carries DNS messages over Netty's channels. */
final class Wire {
  private static final int LENGTH_BYTES = 2;

  private Wire() {}

  /** Makes a TCP channel read and write whole messages, each of which follows its length. */
  static void addFraming(Channel channel, int messageBytesMax) {
    channel
        .pipeline()
        .addLast(
            new LengthFieldBasedFrameDecoder(
                LENGTH_BYTES + messageBytesMax, 0, LENGTH_BYTES, 0, LENGTH_BYTES),
            new LengthFieldPrepender(LENGTH_BYTES));
  }

  static ByteString bytes(ByteBuf buffer) {
    return ByteString.copyFrom(buffer.nioBuffer());
  }

  static ByteBuf of(ByteString message) {
    return Unpooled.wrappedBuffer(message.toByteArray());
  }
}
