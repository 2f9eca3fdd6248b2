package io.kvorum.mvcc.segment;

import io.kvorum.mvcc.StoreCorruptException;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Works on the directory of a store that is not open, and may be too damaged for that. */
public final class StoreDirectory {
  private StoreDirectory() {}

  private static List<Path> manifests(Path directory) {
    Path manifest = directory.resolve(FileNames.MANIFEST);
    return List.of(manifest, FileCopies.copyOf(manifest));
  }

  /** Whether neither the manifest nor its copy exists. */
  public static boolean lacksManifest(Path directory) {
    return manifests(directory).stream().noneMatch(Files::exists);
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
   * Moves the files of a complete store into a damaged one, on the same volume. After a crash, the
   * directory holds either the new store or a damaged one. Opening it deletes the old files.
   */
  public static void replace(Path damaged, Path complete) throws IOException {
    Path manifest = complete.resolve(FileNames.MANIFEST);
    for (SegmentInfo info : ManifestFile.read(manifest).segments()) {
      // A file with the same name can have another layout, which its old copy describes.
      Files.deleteIfExists(FileCopies.copyOf(damaged.resolve(info.sideName())));
      move(complete.resolve(info.dataName()), damaged);
      move(complete.resolve(info.sideName()), damaged);
    }
    Files.deleteIfExists(FileCopies.copyOf(damaged.resolve(FileNames.MANIFEST)));
    ManifestFile.syncDirectory(damaged);
    move(manifest, damaged);
    ManifestFile.syncDirectory(damaged);
  }

  /** Deletes the segments of a store that is being replaced. Its manifest still names the peers. */
  public static void deleteSegments(Path directory) throws IOException {
    segmentFiles(directory).forEach(SegmentFiles::delete);
  }

  /** Returns the space that {@link #deleteSegments} would free. */
  public static long segmentBytes(Path directory) throws IOException {
    return segmentFiles(directory).stream().mapToLong(file -> file.toFile().length()).sum();
  }

  private static List<Path> segmentFiles(Path directory) throws IOException {
    List<Path> found = new ArrayList<>();
    try (DirectoryStream<Path> files =
        Files.newDirectoryStream(directory, "*{" + FileNames.DATA + "," + FileNames.SIDE + "}*")) {
      files.forEach(found::add);
    }
    return found;
  }

  private static void move(Path file, Path directory) throws IOException {
    Files.move(file, directory.resolve(file.getFileName()), StandardCopyOption.ATOMIC_MOVE);
  }
}
