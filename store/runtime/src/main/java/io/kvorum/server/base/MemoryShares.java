package io.kvorum.server.base;

/**
 * Divides a process's memory among the structures that grow with requests and data. The JVM allows
 * as much direct memory as heap, so all budgets are shares of the maximum heap size.
 *
 * @param heapBytes the maximum heap size
 */
public record MemoryShares(long heapBytes) {
  /** How many times its size a JSON text of long strings takes while it is parsed. */
  public static final int JSON_COPIES = 6;

  private static final long WATCH_QUEUE_BYTES_MAX = 64L << 20;

  /** The shares of this JVM. */
  public static MemoryShares ofProcess() {
    return new MemoryShares(Runtime.getRuntime().maxMemory());
  }

  /**
   * Heap for the data and the load together. The rest is for the member's fixed 16 MiB, the write
   * that is being applied, and the garbage collector.
   */
  public long combinedBytes() {
    return heapBytes / 4 * 3 - (16L << 20);
  }

  /** Direct memory for unread responses, above which reads are refused. */
  public long unreadBytes(long minBytes) {
    return Math.max(minBytes, heapBytes / 4);
  }

  /** Requests in progress get only an eighth of the heap, because they are copied on their way. */
  public long requestBytes() {
    return Math.max(32L << 20, heapBytes / 8);
  }

  /** Heap for the objects of one parsed request. */
  public long parsedRequestBytes() {
    return heapBytes / 3;
  }

  /** Direct memory for all responses that clients have not read yet. */
  public long networkBufferBytes() {
    return heapBytes / 4 * 3;
  }

  /**
   * Heap for all read responses that are being sorted, built or decoded at one time. The response
   * to the write that is being applied gets the same amount again.
   */
  public long responseHeapBytes() {
    return heapBytes / 4;
  }

  /** Heap and direct memory together for one response of the JSON gateway. */
  public long jsonResponseBytes() {
    return Math.min(Integer.MAX_VALUE, heapBytes / 2);
  }

  /** Heap for all requests of the JSON gateway that are being parsed at one time. */
  public long jsonRequestBytes() {
    return heapBytes / 2;
  }

  /**
   * Returns the largest body of a request to the JSON gateway. Base64 makes a message a third
   * longer, and field names add to that. A body that could never be parsed is not received either.
   */
  public int jsonBodyBytes(int messageBytes) {
    return Math.clamp(
        jsonRequestBytes() / JSON_COPIES, 0, Math.clamp(2L * messageBytes, 0, Integer.MAX_VALUE));
  }

  /** Heap for the key index, the leases, and the users and roles. */
  public long dataBytes() {
    return heapBytes / 2;
  }

  /** How many calls may be open at one time, at about 4 KiB each in a quarter of the heap. */
  public long openCalls() {
    return heapBytes / 4 / 4_096;
  }

  /** How many login tokens users may share, at about 256 bytes each in 1/64 of the heap. */
  public long tokens() {
    return heapBytes / 64 / 256;
  }

  /** How many connections clients may share, at about 16 KiB each in a third of the heap. */
  public long connections() {
    return heapBytes / 3 / 16_384;
  }

  /**
   * Heap for changes that wait for the watch thread. The backlogs of slow clients get the same
   * amount again.
   */
  public long watchQueueBytes() {
    return Math.min(WATCH_QUEUE_BYTES_MAX, heapBytes / 16);
  }

  /**
   * The encoded events of one revision that a standby takes from a watch. It holds several times as
   * much while it stores them.
   */
  public int standbyRevisionBytes() {
    return Math.clamp(heapBytes / 32, 2 << 20, 64 << 20);
  }

  /** Heap for the watchers themselves, with their keys. */
  public long watcherBytes() {
    return heapBytes / 8;
  }

  /**
   * Estimates the heap that a response takes while a caller in this process decodes it.
   *
   * @param items the number of its key-value pairs
   */
  public static long decodedBytes(long encodedBytes, long items) {
    return 2 * encodedBytes + 200 * items;
  }

  /** Formats a size for messages, rounded up to whole MiB. */
  public static String mebibytes(long bytes) {
    return Math.ceilDiv(bytes, 1L << 20) + " MiB";
  }
}
