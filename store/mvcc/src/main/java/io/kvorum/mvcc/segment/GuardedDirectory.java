package io.kvorum.mvcc.segment;

import io.kvorum.files.CheckedFiles;
import io.kvorum.files.SetAside;
import io.kvorum.files.WriteGuard;
import io.kvorum.mvcc.MvccOptions;
import io.kvorum.mvcc.StoreCorruptException;
import io.kvorum.mvcc.VolumeBudget;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;

/**
 * The directory of an open store. It is changed only while its path still leads to it. Thread-safe.
 */
final class GuardedDirectory {
  private static final System.Logger LOG = System.getLogger(GuardedDirectory.class.getName());

  private final Path path;
  private final MvccOptions options;

  private final SetAside aside;

  GuardedDirectory(Path path, MvccOptions options) {
    this.path = path;
    this.options = options;

    this.aside = new SetAside(path, InstantSource.system());
  }

  Path path() {
    return path;
  }

  /**
   * As {@link WriteGuard#check}. If only the store's directory is gone, the member is told to start
   * again, because a start checks whose files it finds.
   */
  void check() throws IOException {
    options.guard().check();
    if (options.repairs().isPresent() && !CheckedFiles.exists(path)) {
      // The whole data directory may have gone since the first call.
      options.guard().check();
      String what = "the directory is missing";
      options.repairs().get().reopen(new StoreCorruptException(path, what), false);
      throw new WriteGuard.ReplacedException(path + ": " + what);
    }
  }

  /** Returns false if {@link #check} throws. */
  boolean isInPlace() {
    try {
      check();
      return true;
    } catch (IOException notProven) {
      return false;
    }
  }

  /** Deletes a file that the store no longer needs. After a failure, the next start deletes it. */
  void delete(Path file) {
    try {
      check();
      Files.deleteIfExists(file);
    } catch (IOException e) {
      LOG.log(System.Logger.Level.WARNING, "cannot delete " + file + ": " + e);
    }
  }

  /** Keeps the content of a file that a repair is about to overwrite in place. */
  void copyAside(Path file) throws IOException {
    check();
    aside.copy(file, VolumeBudget.of(path).ampleBytes());
  }

  /** Takes those of the files away that exist. */
  void moveAside(List<Path> files) throws IOException {
    check();
    List<Path> existing = new ArrayList<>();
    for (Path file : files) {
      if (CheckedFiles.exists(file)) {
        existing.add(file);
      }
    }
    aside.moveAll(existing);
  }

  void makeRoom(long bytes) {
    options.repairs().ifPresent(member -> member.makeRoom(bytes));
  }
}
