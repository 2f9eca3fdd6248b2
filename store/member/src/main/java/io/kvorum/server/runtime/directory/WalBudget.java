package io.kvorum.server.runtime.directory;

import io.kvorum.files.BackgroundRefresh;
import io.kvorum.files.CheckedFiles;
import io.kvorum.files.WriteGuard;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.VolumeBudget;
import io.kvorum.mvcc.segment.disk.Preallocation;
import io.kvorum.raft.log.FileDisk;
import io.kvorum.raft.log.LogOptions;
import io.kvorum.raft.log.LogVolume;
import io.kvorum.raft.log.SegmentedLog;
import io.kvorum.raft.log.StateCopyOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * Opens the WAL with a file size that suits its volume. On a nearly full volume, old WAL files are
 * deleted before writes are rejected.
 */
public final class WalBudget {
  /** More than the WAL and the store together allocate between two checkpoints. */
  private static final int HEADROOM_FILES = 8;

  /**
   * The index of a WAL file takes about a 300th of its size, so this bounds it to 5% of the heap.
   */
  private static final int HELD_BYTES_PER_HEAP_BYTE = 16;

  private static final Duration TIMEOUT = Duration.ofMillis(20);

  private WalBudget() {}

  /** Opens a log without a second copy of its state, such as one that a conversion stages. */
  public static SegmentedLog open(Path walDir, LogOptions options, Path storeDir, MvccStore store)
      throws IOException {
    LogVolume volume = volume(walDir, options, storeDir, store);
    return SegmentedLog.open(walDir, sized(options, walDir, WriteGuard.NONE), volume);
  }

  public static SegmentedLog open(
      DataDirectory directory, LogOptions options, MvccStore store, StateCopyOptions copy)
      throws IOException {
    directory.logGuard().check();
    LogVolume volume = volume(directory.log(), options, directory.store(), store);
    return SegmentedLog.open(
        directory.log(), sized(options, directory.log(), directory.logGuard()), volume, copy);
  }

  /** Returns the free bytes of the volume, for threads that must not hang with it. */
  public static LongSupplier watchFreeBytes(Path walDir) {
    AtomicLong free = new AtomicLong(freeBytes(walDir));
    Runnable measure = () -> free.set(freeBytes(walDir));
    // At a gigabyte a second, one file is written in this time.
    long fileNanos = VolumeBudget.of(walDir).fileBytes();
    LongSupplier ageMax = () -> VolumeBudget.measurementNanos(free.get(), fileNanos);
    var refresh = new BackgroundRefresh("wal-space", measure, ageMax, TIMEOUT, System::nanoTime);
    return () -> {
      refresh.request();
      return free.get();
    };
  }

  /** A failed measurement sets no limit, so that it deletes no file and raises no alarm. */
  private static long freeBytes(Path walDir) {
    try {
      return CheckedFiles.usableBytes(walDir);
    } catch (IOException unknown) {
      return Long.MAX_VALUE;
    }
  }

  private static LogOptions sized(LogOptions options, Path walDir, WriteGuard guard)
      throws IOException {
    return options
        .withSegmentBytes(options.firstSegmentBytes(), VolumeBudget.of(walDir).fileBytes())
        .withDisk(new FileDisk(new Preallocation()::tryAllocate, guard));
  }

  private static LogVolume volume(Path walDir, LogOptions options, Path storeDir, MvccStore store)
      throws IOException {
    options.disk().createDirectory(walDir);
    VolumeBudget volume = VolumeBudget.of(walDir);
    long headroom = (long) HEADROOM_FILES * volume.fileBytes();
    // Two volumes of exactly the same size are treated as one, which only deletes WAL files
    // earlier.
    boolean shared = volume.equals(VolumeBudget.of(storeDir));
    LongSupplier ofWal = watchFreeBytes(walDir);
    LongSupplier freeBytes =
        () ->
            Math.min(
                shared ? store.diskSpace().headroomBytes() : Long.MAX_VALUE, ofWal.getAsLong());
    // Held files may take as much space as remains free, which is half of what there would be
    // without them.
    long indexedBytesMax = HELD_BYTES_PER_HEAP_BYTE * Runtime.getRuntime().maxMemory();
    LongSupplier heldBytesMax = () -> Math.min(freeBytes.getAsLong(), indexedBytesMax);
    return new LogVolume(
        volume.fileBytes(),
        () -> freeBytes.getAsLong() < headroom,
        store::checkpointIndex,
        heldBytesMax,
        store::isCompacting);
  }
}
