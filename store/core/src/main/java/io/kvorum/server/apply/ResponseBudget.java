package io.kvorum.server.apply;

import io.kvorum.client.EtcdError;
import io.kvorum.server.base.MemoryErrors;
import io.kvorum.server.base.MemoryShares;
import io.kvorum.server.share.HeapBudget;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/** Bounds the heap that responses take together while they are sorted, built or decoded. */
public final class ResponseBudget {
  /** A response may take this much without touching the shared counter. */
  private static final long UNCOUNTED_BYTES = 64 << 10;

  private final long totalBytes;
  private final AtomicLong reservedBytes = new AtomicLong();
  private final LongSupplier availableBytes;

  public ResponseBudget(long totalBytes) {
    this.totalBytes = totalBytes;
    this.availableBytes = () -> totalBytes;
  }

  /** Creates a budget that shrinks while the heap is in other use, except for a single response. */
  public ResponseBudget(long totalBytes, HeapBudget heap) {
    this.totalBytes = totalBytes;
    this.availableBytes = heap.limit(() -> totalBytes, reservedBytes::get, 1);
  }

  /** Returns a budget of this JVM's heap share for responses. */
  public static ResponseBudget ofProcess() {
    return new ResponseBudget(MemoryShares.ofProcess().responseHeapBytes());
  }

  public long totalBytes() {
    return totalBytes;
  }

  /** Returns an empty reservation for one response. */
  public Reservation open() {
    return new Reservation();
  }

  /** The heap that is reserved for one response. Only one thread uses it at a time. */
  public final class Reservation implements AutoCloseable {
    private long bytes;
    private long countedBytes;

    private Reservation() {}

    /**
     * Reserves more heap. Call this before allocating it.
     *
     * @throws ResponseTooLargeException if the budget is exhausted; the reservation is then
     *     unchanged
     */
    public void add(long moreBytes) {
      long wanted = bytes + moreBytes;
      if (wanted > totalBytes) {
        throw new ResponseTooLargeException(MemoryErrors.tooLarge(totalBytes));
      }
      if (wanted > UNCOUNTED_BYTES) {
        long uncounted = wanted - countedBytes;
        if (reservedBytes.addAndGet(uncounted) > Math.max(wanted, availableBytes.getAsLong())) {
          reservedBytes.addAndGet(-uncounted);
          throw new ResponseTooLargeException(EtcdError.TOO_MANY_REQUESTS.status());
        }
        countedBytes = wanted;
      }
      bytes = wanted;
    }

    public long bytes() {
      return bytes;
    }

    /** The most that this reservation could still add. */
    long remainingBytes() {
      return totalBytes - bytes;
    }

    @Override
    public void close() {
      if (countedBytes > 0) {
        reservedBytes.addAndGet(-countedBytes);
      }
      countedBytes = 0;
      bytes = 0;
    }
  }
}
