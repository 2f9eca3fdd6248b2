package io.kvorum.raft.log;

import io.kvorum.files.FailPoint;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.LongSupplier;

/**
 * How a {@link SegmentedLog} uses the disk.
 *
 * @param firstSegmentBytes size of the first file; each next one is four times as large until {@code segmentBytes}. From 4 KiB
 * @param segmentBytes size of a file; a larger entry gets a file of its own size. At most 1 GiB
 * @param cacheBytes newest entries kept in memory, counted by {@link io.kvorum.raft.Entry#sizeBytes}; what is not written yet is kept beyond it
 * @param maxFilesBehind files whose entries are all covered by a checkpoint that are kept (etcd's --max-wals); 0 keeps all
 * @param keepEntries entries behind a checkpoint that remain readable for slow followers, as far as their files are kept
 * @param disk where the files are
 * @param failPoint called at each durable boundary: {@code raft.log.before-write}, {@code raft.log.before-sync}, {@code raft.log.after-sync},
 *     {@code raft.log.before-roll}, {@code raft.log.before-rename}, {@code raft.log.after-roll}, {@code raft.log.before-delete}, {@code
 *     raft.log.after-reset}
 * @param observer told of each force, for metrics
 * @param identities source of the random number that marks each use of a file, so that what an earlier use left in it never counts
 */
public record LogOptions(
    int firstSegmentBytes,
    int segmentBytes,
    long cacheBytes,
    int maxFilesBehind,
    long keepEntries,
    Disk disk,
    FailPoint failPoint,
    LongSupplier identities,
    SyncObserver observer) {
  /** So few that most of them are garbage before the collector has to copy them; those who lag read files, which the system keeps in memory. */
  private static final long CACHE_BYTES = 1 << 20;

  public LogOptions {
    if (firstSegmentBytes < 4096 || segmentBytes < firstSegmentBytes || segmentBytes > 1 << 30) {
      throw new IllegalArgumentException("segment sizes out of range: first " + firstSegmentBytes + ", then " + segmentBytes);
    }
    if (cacheBytes < 0 || maxFilesBehind < 0 || keepEntries < 0) {
      throw new IllegalArgumentException("negative bound");
    }
  }

  /** 256 KiB growing to 64 MiB, 1 MiB of cache, 5 files and 10,000 entries behind a checkpoint, the real file system. */
  public static LogOptions defaults() {
    return new LogOptions(256 << 10, 64 << 20, CACHE_BYTES, 5, 10_000, new FileDisk(), FailPoint.NONE, () -> ThreadLocalRandom.current().nextLong(), SyncObserver.NONE);
  }

  public LogOptions withSegmentBytes(int first, int normal) {
    return new LogOptions(first, normal, cacheBytes, maxFilesBehind, keepEntries, disk, failPoint, identities, observer);
  }

  public LogOptions withCacheBytes(long bytes) {
    return new LogOptions(firstSegmentBytes, segmentBytes, bytes, maxFilesBehind, keepEntries, disk, failPoint, identities, observer);
  }

  public LogOptions withRetention(int files, long entries) {
    return new LogOptions(firstSegmentBytes, segmentBytes, cacheBytes, files, entries, disk, failPoint, identities, observer);
  }

  public LogOptions withDisk(Disk other) {
    return new LogOptions(firstSegmentBytes, segmentBytes, cacheBytes, maxFilesBehind, keepEntries, other, failPoint, identities, observer);
  }

  public LogOptions withFailPoint(FailPoint other) {
    return new LogOptions(firstSegmentBytes, segmentBytes, cacheBytes, maxFilesBehind, keepEntries, disk, other, identities, observer);
  }

  public LogOptions withObserver(SyncObserver other) {
    return new LogOptions(firstSegmentBytes, segmentBytes, cacheBytes, maxFilesBehind, keepEntries, disk, failPoint, identities, other);
  }

  public LogOptions withIdentities(LongSupplier other) {
    return new LogOptions(firstSegmentBytes, segmentBytes, cacheBytes, maxFilesBehind, keepEntries, disk, failPoint, other, observer);
  }
}
