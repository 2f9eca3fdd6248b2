package io.kvorum.server.front;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.ByteToMessageDecoder;

/**
 * Copies the reads of one TLS connection into an array, which it reuses for small ones. The JDK
 * decrypts an array in place, but a direct buffer through several new arrays for each record.
 */
final class HeapCumulator implements ByteToMessageDecoder.Cumulator {
  static final int BYTES = 16 << 10;

  /** This class holds one reference. The buffer is free while it has no other. */
  private final ByteBuf reused = Unpooled.buffer(BYTES, BYTES);

  @Override
  public ByteBuf cumulate(ByteBufAllocator pool, ByteBuf earlier, ByteBuf read) {
    int bytes = earlier.readableBytes() + read.readableBytes();
    boolean reuse = bytes <= BYTES && reused.refCnt() == 1;
    ByteBuf joined = reuse ? reused.clear().retain() : pool.heapBuffer(bytes);
    joined.writeBytes(earlier).writeBytes(read);
    earlier.release();
    read.release();
    return joined;
  }
}
