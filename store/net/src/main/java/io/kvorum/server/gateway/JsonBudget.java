package io.kvorum.server.gateway;

import io.grpc.Status;
import io.kvorum.client.EtcdError;
import io.kvorum.server.base.MemoryShares;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * Bounds the heap that JSON requests take together in their parsed form. The parser builds a tree
 * of the whole text, unknown fields included, which can be fifty times as large. Thread-safe.
 */
final class JsonBudget {
  /** A small request is never refused, so that large ones cannot lock it out. */
  static final long UNCOUNTED_BYTES = 64 << 10;

  /** Covers the objects of one name or value, in the tree and in the message. */
  static final int BYTES_PER_VALUE = 128;

  private static final char LATIN_1_MAX = 0xff;

  private final LongSupplier limitBytes;
  private final AtomicLong reservedBytes = new AtomicLong();

  JsonBudget(LongSupplier limitBytes) {
    this.limitBytes = limitBytes;
  }

  /**
   * Reserves the heap for parsing a request.
   *
   * @throws io.grpc.StatusRuntimeException if there is no room
   */
  Reservation reserve(String json) {
    long bytes = cost(json);
    if (bytes <= UNCOUNTED_BYTES) {
      return new Reservation(0);
    }
    long limit = limitBytes.getAsLong();
    if (bytes > limit) {
      String text =
          "kvorum: request is too large: parsing its JSON takes %s of heap, and the limit is %s;"
              + " send smaller requests, use gRPC, or raise the heap size";
      throw Status.RESOURCE_EXHAUSTED
          .withDescription(
              text.formatted(MemoryShares.mebibytes(bytes), MemoryShares.mebibytes(limit)))
          .asRuntimeException();
    }
    if (reservedBytes.addAndGet(bytes) > limit) {
      reservedBytes.addAndGet(-bytes);
      throw EtcdError.TOO_MANY_REQUESTS.exception();
    }
    return new Reservation(bytes);
  }

  /** Each name or value follows a separator. Those in strings count too, but base64 has none. */
  private static long cost(String json) {
    long values = 0;
    long bytesPerChar = 1;
    for (int i = 0; i < json.length(); i++) {
      char next = json.charAt(i);
      if (next == '{' || next == '[' || next == ',' || next == ':') {
        values++;
      } else if (next > LATIN_1_MAX) {
        bytesPerChar = Character.BYTES;
      }
    }
    return MemoryShares.JSON_COPIES * bytesPerChar * json.length() + BYTES_PER_VALUE * values;
  }

  /** The heap that is reserved for one request. Only one thread uses it at a time. */
  final class Reservation implements AutoCloseable {
    private long bytes;

    private Reservation(long bytes) {
      this.bytes = bytes;
    }

    /** Moves the heap to a new reservation, which the caller must close. */
    Reservation transfer() {
      Reservation moved = new Reservation(bytes);
      bytes = 0;
      return moved;
    }

    @Override
    public void close() {
      if (bytes > 0) {
        reservedBytes.addAndGet(-bytes);
        bytes = 0;
      }
    }
  }
}
