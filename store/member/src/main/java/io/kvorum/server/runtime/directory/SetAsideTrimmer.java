package io.kvorum.server.runtime.directory;

import io.kvorum.files.SetAside;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.VolumeBudget;
import io.kvorum.server.logging.Log;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Deletes the files that were {@linkplain SetAside set aside} beside the store and the WAL, before
 * they make space scarce. It runs at the start, before the store allocates a file, and every
 * second.
 */
public final class SetAsideTrimmer {
  private static final Log LOG = Log.of(SetAsideTrimmer.class);

  private final DataDirectory directory;
  private volatile long tombstoneBytes;

  public SetAsideTrimmer(DataDirectory directory) {
    this.directory = directory;
  }

  /** Leaves the store its room for deletions. It may wait for the disk. */
  public void trim(MvccStore store) throws IOException {
    tombstoneBytes = store.diskSpace().tombstoneBytes();
    List<IOException> failures = new ArrayList<>();
    makeRoom(0, failures::add);
    if (!failures.isEmpty()) {
      throw failures.getFirst();
    }
  }

  /** Leaves room for so many more bytes in the store, and returns whether it has deleted a file. */
  boolean makeRoom(long storeBytes) {
    return makeRoom(
        storeBytes,
        e -> LOG.warn("cannot check the files that were set aside", "error", e.toString()));
  }

  private boolean makeRoom(long storeBytes, Consumer<IOException> failed) {
    boolean deleted = false;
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
        failed.accept(e);
      }
    }
    return deleted;
  }
}
