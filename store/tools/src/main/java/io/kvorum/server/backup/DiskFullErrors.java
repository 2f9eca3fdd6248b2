package io.kvorum.server.backup;

import io.kvorum.files.FileErrors;
import io.kvorum.server.backup.repository.BackupException;
import io.kvorum.server.backup.repository.Chain;
import java.io.IOException;
import java.nio.file.Path;

/** Adds the path and the space needed to the operating system's error for a full disk. */
public final class DiskFullErrors {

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
    return FileErrors.isDiskFull(failure)
        ? new IOException(message(place, work, bytes, "", option), failure)
        : failure;
  }

  /** Returns the failure of a backup, explained if the destination's disk was full. */
  static BackupException ofDestination(BackupException failure, String location, long bytes) {
    String how = " with kvorum backup prune or delete";
    return FileErrors.isDiskFull(failure)
        ? new BackupException(
            failure.reason(),
            message(location, "a full backup", bytes, how, "--destination"),
            failure)
        : failure;
  }

  private static String message(Object place, String work, long bytes, String how, String option) {
    return "no space left on the device of %s: %s needs about %d MiB there; free some space%s, or choose another %s"
        .formatted(
            place instanceof Path path ? path.toAbsolutePath() : place,
            work,
            Math.ceilDiv(bytes, MIB),
            how,
            option);
  }

  /** Returns the space that it takes to import a file of so many bytes. */
  public static long restoredBytes(long bytes) {
    return 2 * bytes + Restoring.RESERVE_BYTES;
  }
}
