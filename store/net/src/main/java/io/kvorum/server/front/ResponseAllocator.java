package io.kvorum.server.front;

import io.netty.buffer.AbstractByteBufAllocator;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.UnpooledHeapByteBuf;
import java.util.function.BooleanSupplier;

/**
 * Takes a connection's responses from the heap while the {@link OutboundBudget} has no direct
 * memory for them. The transport then copies only the frames that the socket takes into direct
 * memory.
 */
final class ResponseAllocator extends AbstractByteBufAllocator {
  private final ByteBufAllocator pool;
  private final BooleanSupplier usesHeap;

  ResponseAllocator(ByteBufAllocator pool, BooleanSupplier usesHeap) {
    super(true);
    this.pool = pool;
    this.usesHeap = usesHeap;
  }

  @Override
  public ByteBuf buffer() {
    return pool.buffer();
  }

  @Override
  public ByteBuf buffer(int capacity) {
    return pool.buffer(capacity);
  }

  /** gRPC encodes its messages into buffers from this method. */
  @Override
  public ByteBuf buffer(int capacity, int capacityMax) {
    return usesHeap.getAsBoolean()
        ? new UnpooledHeapByteBuf(this, capacity, capacityMax)
        : pool.buffer(capacity, capacityMax);
  }

  @Override
  protected ByteBuf newHeapBuffer(int capacity, int capacityMax) {
    return pool.heapBuffer(capacity, capacityMax);
  }

  @Override
  protected ByteBuf newDirectBuffer(int capacity, int capacityMax) {
    return pool.directBuffer(capacity, capacityMax);
  }

  @Override
  public boolean isDirectBufferPooled() {
    return pool.isDirectBufferPooled();
  }
}
