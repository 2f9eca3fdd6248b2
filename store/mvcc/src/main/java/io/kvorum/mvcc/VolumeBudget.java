package io.kvorum.mvcc;

import java.nio.file.Path;

/**
 * The file sizes and the reserve that suit a volume. Everything derives from one file size, a 64th
 * of the volume, so that preallocated files take a small share of a small volume.
 *
 * @param totalBytes the size of the volume; 0 if the file system does not report one
 */
public record VolumeBudget(long totalBytes) {
  /** The budget of a volume so large that every size is at its maximum. */
  public static final VolumeBudget LARGE = new VolumeBudget(Long.MAX_VALUE);

  private static final long FILE_BYTES_MIN = 1L << 20;
  private static final long FILE_BYTES_MAX = 64L << 20;
  private static final int FILES_PER_VOLUME = 64;
  private static final int RESERVED_FILES = 4;
  private static final int AMPLE_RESERVES = 4;
  private static final int BYTES_PER_NANO_MAX = 4;
  private static final long MEASUREMENT_NANOS_MAX = 2_000_000_000;
  private static final long RESERVED_REQUEST_BYTES = 8L << 20;

  /** Returns the budget of the volume that holds an existing directory. */
  public static VolumeBudget of(Path directory) {
    return new VolumeBudget(directory.toFile().getTotalSpace());
  }

  /** The size of a full segment file and of a full WAL file: a power of two from 1 to 64 MiB. */
  public int fileBytes() {
    long share = totalBytes <= 0 ? FILE_BYTES_MAX : totalBytes / FILES_PER_VOLUME;
    return (int) Long.highestOneBit(Math.clamp(share, FILE_BYTES_MIN, FILE_BYTES_MAX));
  }

  /**
   * The free space that a member keeps for its own work: the next segment file, the next WAL file,
   * the output of one rewrite with its side file, and the requests that were already accepted.
   */
  public long reserveBytes() {
    return (long) RESERVED_FILES * fileBytes() + RESERVED_REQUEST_BYTES;
  }

  /**
   * Files are set aside only while this much stays free. Above it, a member economizes on nothing.
   */
  public long ampleBytes() {
    return AMPLE_RESERVES * reserveBytes();
  }

  /**
   * Returns how long a measurement of the free space may be used: for at least the given time, and
   * for up to two seconds while writes of 4 GB a second would leave ample space.
   */
  public static long measurementNanos(long freeBytes, long nanosMin) {
    long ampleNanos = (freeBytes - LARGE.ampleBytes()) / BYTES_PER_NANO_MAX;
    return Math.clamp(ampleNanos, nanosMin, MEASUREMENT_NANOS_MAX);
  }
}
