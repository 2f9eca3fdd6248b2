package io.kvorum.mvcc;

import java.lang.foreign.MemorySegment;
import java.util.function.Supplier;

/**
 * One stored revision of one key: the encoded {@code mvccpb.KeyValue}, exactly as it goes over the wire, somewhere off-heap (or on-heap while young).
 * Valid only while the view that returned it is open. For a tombstone the encoding holds only key and mod_revision.
 *
 * <p>The first access to the encoding verifies its checksum, and throws an {@link java.io.UncheckedIOException} around a {@link StoreCorruptException} on a mismatch.
 */
public interface Record {
  /** Main revision. */
  long main();

  /** Sub-revision within the main one, from 0. */
  long sub();

  boolean tombstone();

  /** Bytes of the encoding. */
  int length();

  /** The encoding itself, zero copy. */
  MemorySegment bytes();

  byte[] toByteArray();

  byte[] key();

  long createRevision();

  long version();

  long lease();

  /** A copy of the value. */
  byte[] value();

  /** Whether {@link #load} would return without reading from the disk. */
  default boolean isInMemory(Part part) {
    return true;
  }

  /** Reads a part from the disk, unless it is in the page cache, and verifies it. */
  default void load(Part part) {}

  /** Lets {@link #key} take the key from the index instead of the encoding. */
  default Record withKey(Supplier<byte[]> indexedKey) {
    return this;
  }

  /** What a caller is going to read. */
  enum Part {
    /** The key, the revisions, the version and the lease. */
    METADATA,
    /** The whole encoding. */
    VALUE
  }

  default long modRevision() {
    return main();
  }
}
