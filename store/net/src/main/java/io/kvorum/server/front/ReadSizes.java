package io.kvorum.server.front;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.util.UncheckedBooleanSupplier;
import java.util.function.BooleanSupplier;

/**
 * Keeps a connection's reads small while many connections wait for their turn. Each of them holds
 * what it has read, and hundreds of full reads would use up the direct memory.
 */
@SuppressWarnings("deprecation") // Netty's allocators must return its deprecated Handle.
final class ReadSizes extends AdaptiveRecvByteBufAllocator {
  /** The default of Netty's socket channels. */
  private static final int READS_MAX = 16;

  private final BooleanSupplier crowded;

  ReadSizes(BooleanSupplier crowded) {
    this.crowded = crowded;
    maxMessagesPerRead(READS_MAX);
  }

  @Override
  public Handle newHandle() {
    return new Limited(super.newHandle());
  }

  private final class Limited extends DelegatingHandle implements ExtendedHandle {
    Limited(Handle adaptive) {
      super(adaptive);
    }

    @Override
    public ByteBuf allocate(ByteBufAllocator buffers) {
      return buffers.ioBuffer(
          crowded.getAsBoolean() ? Math.min(guess(), ClientConnection.SLICE_BYTES) : guess());
    }

    @Override
    public boolean continueReading(UncheckedBooleanSupplier maybeMore) {
      return ((ExtendedHandle) delegate()).continueReading(maybeMore);
    }
  }
}
