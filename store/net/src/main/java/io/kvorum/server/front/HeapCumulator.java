package io.kvorum.server.front;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.ByteToMessageDecoder;

/**
 * Copies the small reads of one TLS connection into an array that it reuses. The JDK decrypts an
 * array in place, but a direct buffer through several new arrays for each record.
 */
final class HeapCumulator implements ByteToMessageDecoder.Cumulator {
  static final int BYTES = 16 << 10;

  /** This class holds one reference. The buffer is free while it has no other. */
  private final ByteBuf reused = Unpooled.buffer(BYTES, BYTES);

  @Override
  public ByteBuf cumulate(ByteBufAllocator pool, ByteBuf earlier, ByteBuf read) {
    if (earlier.isReadable() || reused.refCnt() > 1 || read.readableBytes() > BYTES) {
      return ByteToMessageDecoder.MERGE_CUMULATOR.cumulate(pool, earlier, read);
    }
    reused.clear().writeBytes(read);
    earlier.release();
    read.release();
    return reused.retain();
  }
}
