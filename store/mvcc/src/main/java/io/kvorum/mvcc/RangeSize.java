package io.kvorum.mvcc;

/**
 * The size of a set of keys. Bytes are those of the encoded records.
 *
 * @param keys the keys that exist
 * @param liveBytes their newest records
 * @param historyBytes older records and tombstones that no compaction has removed yet
 */
public record RangeSize(long keys, long liveBytes, long historyBytes) {
  public static final RangeSize EMPTY = new RangeSize(0, 0, 0);

  public RangeSize plus(RangeSize other) {
    return new RangeSize(
        keys + other.keys, liveBytes + other.liveBytes, historyBytes + other.historyBytes);
  }

  public RangeSize minus(RangeSize other) {
    return new RangeSize(
        keys - other.keys, liveBytes - other.liveBytes, historyBytes - other.historyBytes);
  }

  public long totalBytes() {
    return liveBytes + historyBytes;
  }
}
