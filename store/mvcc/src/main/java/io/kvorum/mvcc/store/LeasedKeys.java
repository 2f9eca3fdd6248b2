package io.kvorum.mvcc.store;

import io.kvorum.mvcc.RevisionLog;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.BiConsumer;

/**
 * The live keys with a lease, as met when the index was built; fed in key order and revision order within a key.
 *
 * <p>If they are many, they are read again when they are asked for. The heap may not hold a list of them beside the leases, which keep their former keys
 * until a snapshot has been installed.
 */
final class LeasedKeys {
  /** The array's header and its entry in the lease's sorted set. */
  private static final int KEY_OVERHEAD_BYTES = 64;

  private record Leased(byte[] key, long lease) {}

  private final List<Leased> leased = new ArrayList<>();
  private final long listedBytesMax;
  private BiConsumer<byte[], Long> found = this::list;
  private long heapBytes;
  private byte[] key;
  private long lease;

  LeasedKeys(long listedBytesMax) {
    this.listedBytesMax = listedBytesMax;
  }

  void add(byte[] nextKey, boolean sameKey, boolean tombstone, long nextLease) {
    if (!sameKey) {
      flush();
      key = nextKey;
    }
    lease = tombstone ? 0 : nextLease;
  }

  LeasedKeys done() {
    flush();
    key = null;
    return this;
  }

  /** Estimates the heap that a key takes while a lease holds it. */
  static long heapBytes(byte[] key) {
    return KEY_OVERHEAD_BYTES + (long) key.length;
  }

  long heapBytes() {
    return heapBytes;
  }

  /** @param log holds what it held when the keys were added */
  void forEach(RevisionLog log, BiConsumer<byte[], Long> keyAndLease) {
    if (heapBytes <= listedBytesMax) {
      leased.forEach(one -> keyAndLease.accept(one.key, one.lease));
      return;
    }
    LeasedKeys again = new LeasedKeys(0);
    again.found = keyAndLease;
    try (RevisionLog.View view = log.view()) {
      view.forEachKey((next, _, _, tombstone, nextLease, _) -> again.add(next, Arrays.equals(again.key, next), tombstone, nextLease));
    }
    again.done();
  }

  private void flush() {
    if (key != null && lease != 0) {
      found.accept(key, lease);
    }
  }

  private void list(byte[] leasedKey, long ofLease) {
    heapBytes += heapBytes(leasedKey);
    if (heapBytes <= listedBytesMax) {
      leased.add(new Leased(leasedKey, ofLease));
    } else {
      leased.clear();
    }
  }
}
