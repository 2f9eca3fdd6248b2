package io.kvorum.mvcc.segment;

import io.kvorum.files.CheckedFiles;
import io.kvorum.files.SetAside;
import io.kvorum.files.WriteGuard;
import io.kvorum.mvcc.StoreCorruptException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Works on the directory of a store that is not open, and may be too damaged for that. */
public final class StoreDirectory {
  private StoreDirectory() {}

  static List<Path> manifests(Path directory) {
    Path manifest = directory.resolve(FileNames.MANIFEST);
    return List.of(manifest, FileCopies.copyOf(manifest));
  }

  /** Whether neither the manifest nor its copy exists. */
  public static boolean lacksManifest(Path directory) throws IOException {
    return Collections.disjoint(CheckedFiles.list(directory), manifests(directory));
  }

  /** Returns the server's own state from the manifest or its copy, if one of them is intact. */
  public static Optional<byte[]> machineState(Path directory) throws IOException {
    for (Path file : manifests(directory)) {
      try {
        ManifestFile manifest = ManifestFile.read(file);
        if (manifest != null) {
          return Optional.of(manifest.facts().machineState());
        }
      } catch (StoreCorruptException damaged) {
        // The other file may be intact.
      }
    }
    return Optional.empty();
  }

  /**
   * Sets the files of a damaged store aside, and moves those of a complete one into their place, on
   * the same volume. The old manifests go first and the new one comes last, so a crash in between
   * leaves a store without a manifest, which the next start replaces.
   */
  public static void replace(Path damaged, Path complete, WriteGuard guard) throws IOException {
    Path manifest = complete.resolve(FileNames.MANIFEST);
    List<SegmentInfo> segments =
        ManifestFile.decode(ManifestFile.bytes(manifest), manifest).segments();
    List<Path> old = new ArrayList<>(manifests(damaged));
    old.retainAll(CheckedFiles.list(damaged));
    old.addAll(segmentFiles(damaged));
    guard.check();
    new SetAside(damaged, InstantSource.system()).moveAll(old);
    ManifestFile.syncDirectory(damaged);
    for (SegmentInfo info : segments) {
      move(complete.resolve(info.dataName()), damaged, guard);
      move(complete.resolve(info.sideName()), damaged, guard);
    }
    ManifestFile.syncDirectory(damaged);
    move(manifest, damaged, guard);
    ManifestFile.syncDirectory(damaged);
  }

  /** Sets aside the segments that were not sealed, which a start would delete. */
  public static void setAsideUnsealed(Path directory, WriteGuard guard) throws IOException {
    List<Path> unsealed =
        CheckedFiles.list(directory).stream()
            .filter(file -> file.getFileName().toString().startsWith(FileNames.ACTIVE))
            .toList();
    guard.check();
    new SetAside(directory, InstantSource.system()).moveAll(unsealed);
  }

  /** Deletes the segments of a store that is being replaced. Its manifest still names the peers. */
  public static void deleteSegments(Path directory, WriteGuard guard) throws IOException {
    for (Path file : segmentFiles(directory)) {
      guard.check();
      Files.deleteIfExists(file);
    }
  }

  /** Returns the space that {@link #deleteSegments} would free. */
  public static long segmentBytes(Path directory) throws IOException {
    long bytes = 0;
    for (Path file : segmentFiles(directory)) {
      bytes += Files.size(file);
    }
    return bytes;
  }

  private static List<Path> segmentFiles(Path directory) throws IOException {
    return CheckedFiles.list(directory).stream()
        .filter(file ->
            Stream.of(FileNames.DATA, FileNames.SIDE)
                .anyMatch(file.getFileName().toString()::contains))
        .toList();
  }

  private static void move(Path file, Path directory, WriteGuard guard) throws IOException {
    guard.check();
    Files.move(file, directory.resolve(file.getFileName()), StandardCopyOption.ATOMIC_MOVE);
  }
}
