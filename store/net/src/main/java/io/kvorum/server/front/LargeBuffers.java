package io.kvorum.server.front;

import io.kvorum.server.base.MemoryShares;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/**
 * Reuses the buffers of large responses for a few seconds. Netty's pool frees such memory as soon
 * as it is unused, so the next response would cause a page fault for each of its pages.
 *
 * <p>This class holds one reference to each buffer that it keeps. A buffer without another is free.
 */
final class LargeBuffers {
  /** gRPC splits a large message into buffers of this size. */
  static final int BYTES = 1 << 20;

  private static final int COUNT_MAX = 32;
  private static final int HEAP_DIVISOR = 64;
  private static final long KEEP_SECONDS = 3;

  private final long countMax;
  private final Executor afterDelay;
  private final List<ByteBuf> kept = new ArrayList<>();

  LargeBuffers(MemoryShares memory) {
    this(memory, CompletableFuture.delayedExecutor(KEEP_SECONDS, TimeUnit.SECONDS, Runnable::run));
  }

  LargeBuffers(MemoryShares memory, Executor afterDelay) {
    this.countMax = Math.min(COUNT_MAX, memory.heapBytes() / HEAP_DIVISOR / BYTES);
    this.afterDelay = afterDelay;
  }

  /** Returns the most memory that stays allocated without a response in it. */
  long keptBytesMax() {
    return countMax * BYTES;
  }

  /** Returns an empty buffer of {@link #BYTES}, which the caller releases. */
  synchronized ByteBuf allocate(ByteBufAllocator pool) {
    for (ByteBuf buffer : kept) {
      if (buffer.refCnt() == 1) {
        return buffer.clear().retain();
      }
    }
    ByteBuf buffer = pool.buffer(BYTES, BYTES);
    if (kept.size() < countMax) {
      kept.add(buffer.retain());
      if (kept.size() == 1) {
        afterDelay.execute(this::releaseAll);
      }
    }
    return buffer;
  }

  private synchronized void releaseAll() {
    kept.forEach(ByteBuf::release);
    kept.clear();
  }
}
