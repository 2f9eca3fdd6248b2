package io.kvorum.server.backup;

import io.kvorum.server.backup.repository.Chain;
import java.io.IOException;
import java.nio.file.Path;

/** Adds the path and the space needed to the operating system's error for a full disk. */
public final class DiskFullErrors {
  private static final int CAUSES_MAX = 16;
  private static final long MIB = 1 << 20;

  private DiskFullErrors() {}

  /**
   * Returns the failure of restoring a chain into a directory, explained if the disk was full.
   *
   * @param option the option that names another directory
   */
  public static IOException explain(
      IOException failure, Path directory, Chain chain, String option) {
    long bytes = chain.backups().stream().mapToLong(backup -> backup.manifest().bytes()).sum();
    String work = "restoring backup " + chain.last().id();
    // Segments take up to a quarter more space than their records, unless the values are very
    // small.
    return explain(failure, directory, work, bytes + bytes / 4 + Restoring.RESERVE_BYTES, option);
  }

  /**
   * Returns the failure, explained if the disk was full.
   *
   * @param place the path or URL that was written to
   * @param work what needs the space, such as "the export"
   * @param option the argument that names another place
   */
  public static IOException explain(
      IOException failure, Object place, String work, long bytes, String option) {
    if (!isDiskFull(failure)) {
      return failure;
    }
    return new IOException(
        "no space left on the device of %s: %s needs about %d MiB there; free some space, or choose another %s"
            .formatted(
                place instanceof Path path ? path.toAbsolutePath() : place,
                work,
                Math.ceilDiv(bytes, MIB),
                option),
        failure);
  }

  /** Returns the space that it takes to import a file of so many bytes. */
  public static long restoredBytes(long bytes) {
    return 2 * bytes + Restoring.RESERVE_BYTES;
  }

  /** Java reports ENOSPC and EDQUOT only through their text. */
  static boolean isDiskFull(Throwable failure) {
    Throwable cause = failure;
    for (int depth = 0; cause != null && depth < CAUSES_MAX; depth++, cause = cause.getCause()) {
      String message = String.valueOf(cause.getMessage());
      if (message.contains("No space left on device") || message.contains("quota exceeded")) {
        return true;
      }
    }
    return false;
  }
}
