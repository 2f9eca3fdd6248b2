package io.kvorum.raft.log;

import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Writes zeros a little ahead of the records in a new WAL file.
 *
 * <p>The first write to an allocated block changes file system metadata, which the fsync then has
 * to write too. With zeros ahead, only one of many small commits pays for that. Large commits get
 * no zeros, because writing their size twice would cost more than the metadata. Not thread-safe.
 */
final class ZeroFill {
  static final int AHEAD_BYTES = 256 << 10;
  private static final int LARGE_COMMIT_BYTES = 64 << 10;
  private static final int AVERAGED_COMMITS = 8;

  /**
   * Linux caches a file in folios as large as the writes that filled it, and each append and each
   * fsync goes through all blocks of its folio.
   */
  private static final int WRITE_BYTES = 32 << 10;

  private final ByteBuffer zeros = ByteBuffer.allocateDirect(WRITE_BYTES);
  private long averageCommitBytes;

  /**
   * Returns the offset up to which the file should have been written when a commit is fsynced.
   *
   * @param end the end of the commit's records
   * @param written the previous result for this file
   */
  long target(long commitBytes, long end, long written) {
    averageCommitBytes += (commitBytes - averageCommitBytes) / AVERAGED_COMMITS;
    if (end <= written || averageCommitBytes >= LARGE_COMMIT_BYTES) {
      return Math.max(end, written);
    }
    return (end + AHEAD_BYTES) & -WRITE_BYTES;
  }

  void write(DiskFile file, long from, long to) throws IOException {
    for (long at = from; at < to; at += zeros.limit()) {
      file.write(zeros.clear().limit((int) Math.min(WRITE_BYTES - at % WRITE_BYTES, to - at)), at);
    }
  }
}
