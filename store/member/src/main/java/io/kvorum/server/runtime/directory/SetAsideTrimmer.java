package io.kvorum.server.runtime.directory;

import io.kvorum.files.SetAside;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.VolumeBudget;
import io.kvorum.server.logging.Log;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Deletes the files that were {@linkplain SetAside set aside} beside the store and the WAL, before
 * they make space scarce. It runs at the start, before the store allocates a file, and every
 * second.
 */
public final class SetAsideTrimmer {
  private static final Log LOG = Log.of(SetAsideTrimmer.class);

  private final DataDirectory directory;
  private final AtomicBoolean failing = new AtomicBoolean();
  private volatile long tombstoneBytes;

  public SetAsideTrimmer(DataDirectory directory) {
    this.directory = directory;
  }

  /** Runs until the thread, which may wait for the disk, is shut down. */
  public void start(MvccStore store, ScheduledExecutorService thread) {
    Runnable trim =
        () -> {
          tombstoneBytes = store.diskSpace().tombstoneBytes();
          makeRoom(0);
        };
    var _ = thread.scheduleWithFixedDelay(trim, 0, 1, TimeUnit.SECONDS);
  }

  /** Leaves room for so many more bytes in the store, and returns whether it has deleted a file. */
  boolean makeRoom(long storeBytes) {
    boolean deleted = false;
    IOException failure = null;
    VolumeBudget ofStore = VolumeBudget.of(directory.store());
    for (Path parent : List.of(directory.log(), directory.store())) {
      // Two volumes of exactly the same size are treated as one.
      VolumeBudget volume = VolumeBudget.of(parent);
      long wanted =
          volume.ampleBytes() + (volume.equals(ofStore) ? storeBytes + tombstoneBytes : 0);
      try {
        deleted |=
            volume.totalBytes() > 0
                && new SetAside(parent, InstantSource.system())
                    .trim(
                        wanted,
                        parent.equals(directory.log()) ? directory.logGuard() : directory.guard());
      } catch (IOException e) {
        failure = e;
      }
    }
    if (!failing.getAndSet(failure != null) && failure != null) {
      LOG.warn(
          "cannot check the files that were set aside; trying again", "error", failure.toString());
    }
    return deleted;
  }
}
