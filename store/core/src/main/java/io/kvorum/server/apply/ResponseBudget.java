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

  /** A response of this size, such as one large value, needs only that there is no other. */
  private static final long GUARANTEED_BYTES = 4 << 20;

  private final long totalBytes;
  private final AtomicLong reservedBytes = new AtomicLong();
  private final LongSupplier availableBytes;
  private final LongSupplier besideDataBytes;
  private final HeapBudget heap;

  public ResponseBudget(long totalBytes) {
    this(totalBytes, new HeapBudget(Long.MAX_VALUE));
  }

  /** Creates a budget for reads, which shrinks while the heap is in other use. */
  public ResponseBudget(long totalBytes, HeapBudget heap) {
    this(totalBytes, heap, false);
  }

  private ResponseBudget(long totalBytes, HeapBudget heap, boolean forWrites) {
    this.totalBytes = totalBytes;
    this.heap = heap;
    LongSupplier besideLoad = heap.limit(() -> totalBytes, reservedBytes::get, 1);
    this.availableBytes = forWrites ? this::writeBytesMax : besideLoad;
    this.besideDataBytes = forWrites ? heap::writeBytesMax : heap::besideDataBytes;
  }

  /** Returns a budget of this JVM's heap share for responses. */
  public static ResponseBudget ofProcess() {
    return new ResponseBudget(MemoryShares.ofProcess().responseHeapBytes());
  }

  /** Returns the budget of the applying thread, which shrinks only as the data grows. */
  public static ResponseBudget forWrites(HeapBudget heap) {
    return new ResponseBudget(MemoryShares.ofProcess().responseHeapBytes(), heap, true);
  }

  /** Returns the limit of {@link #forWrites} on the same heap. */
  public long writeBytesMax() {
    return limitBytes(heap.writeBytesMax());
  }

  private long limitBytes(long besideData) {
    return Math.min(totalBytes, Math.max(GUARANTEED_BYTES, besideData));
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
      long limitBytes = limitBytes(wanted > GUARANTEED_BYTES ? besideDataBytes.getAsLong() : 0);
      if (wanted > limitBytes) {
        throw new ResponseTooLargeException(MemoryErrors.tooLarge(limitBytes));
      }
      if (wanted > UNCOUNTED_BYTES) {
        long uncounted = wanted - countedBytes;
        long sharedBytes = availableBytes.getAsLong();
        // A single response may also take the quarter that a kind of load leaves to the others.
        long aloneBytes = Math.min(wanted, Math.max(GUARANTEED_BYTES, sharedBytes / 3 * 4));
        if (reservedBytes.addAndGet(uncounted) > Math.max(aloneBytes, sharedBytes)) {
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
