package io.kvorum.mvcc.segment;

import io.kvorum.mvcc.Record;
import java.util.OptionalInt;
import java.util.function.IntFunction;

/**
 * Takes the keys and checksums of records from the side files, so that a hash reads no values. The
 * caller verifies the side files first, and goes through the records in revision order. It holds
 * eight bytes for each record of one segment. Not thread-safe.
 */
public final class SideFileRows {
  private SideFile current;
  private IntFunction<byte[]> keys;

  /** Returns the record's key. Only a record that is not sealed yet is read for it. */
  public byte[] key(Record record) {
    if (!(record instanceof SegmentRecord stored
        && stored.segment().table() instanceof SideFile side)) {
      return record.key();
    }
    if (side != current) {
      current = side;
      keys = side.keysByPosition();
    }
    return keys.apply(stored.position());
  }

  /** Returns the CRC-32C of the record's encoding, if a segment has it. */
  public static OptionalInt crc(Record record) {
    return record instanceof SegmentRecord stored
        ? OptionalInt.of(stored.segment().table().crc(stored.position()))
        : OptionalInt.empty();
  }
}
