package io.kvorum.mvcc;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * What a store needs from its member to repair itself: the records of the other members, and a
 * place to report to. Any thread may call these methods.
 */
public interface RepairSupport {
  /** The kinds of files that a store repairs. */
  enum Part {
    SEGMENT,
    SIDE_FILE,
    MANIFEST
  }

  /** A record, as the side file describes it. Its bytes are the same on every member. */
  record Wanted(long main, int sub, int length, int crc) {}

  /**
   * The result of a {@link #fetch}.
   *
   * @param encodings the records that were found, each with the wanted length and checksum
   * @param gone whether waiting cannot help, because another member has compacted one of the other
   *     records, or because there is no other member
   * @param failure why the other records are missing
   */
  record Fetched(Map<Wanted, byte[]> encodings, boolean gone, String failure) {}

  /** Asks each other member at most once for these records, and waits a bounded time for each. */
  Fetched fetch(List<Wanted> records);

  void found(Part part, Path file, String what);

  /** Reports at each further attempt why a repair has not succeeded yet. */
  void waiting(Part part, Path file, String reason);

  void repaired(Part part, Path file, String how, long fetchedBytes);

  /**
   * Reports that the open store cannot repair a damage. The member must close the store.
   *
   * @param replace false if opening the store again can repair it, and true if only another
   *     member's checkpoint can
   */
  void reopen(StoreCorruptException damage, boolean replace);

  /**
   * Deletes files that were set aside, if the store could not take so many more bytes beside them.
   */
  void makeRoom(long bytes);

  /** Whether the member is shutting down, so that no thread may wait for a repair. */
  boolean isStopping();
}
