package io.kvorum.server.kernel;

import io.kvorum.mvcc.MvccStore;

/**
 * The database size that a member reports. Tools such as {@code etcdctl endpoint status} and
 * dashboards divide by it, so it is never 0, and the size in use never exceeds the total.
 *
 * @param bytes the size of all stored records
 * @param inUseBytes the size of the live records
 */
public record DataSize(long bytes, long inUseBytes) {
  /**
   * The smallest size that is reported; an empty etcd database also has some pages. It is far below
   * any usable quota.
   */
  static final long MIN_BYTES = 4_096;

  public static DataSize of(MvccStore store) {
    return of(store.sizeBytes(), store.sizeInUseBytes());
  }

  /** Clamps the sizes, which can be inconsistent because they are read while the store changes. */
  static DataSize of(long bytes, long inUseBytes) {
    long all = Math.max(MIN_BYTES, bytes);
    return new DataSize(all, Math.clamp(inUseBytes, MIN_BYTES, all));
  }
}
