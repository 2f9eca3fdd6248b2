package io.kvorum.mvcc.segment;

import io.kvorum.files.CheckedFiles;
import io.kvorum.files.FileErrors;
import io.kvorum.files.PrivateFiles;
import io.kvorum.mvcc.RepairSupport;
import io.kvorum.mvcc.RepairSupport.Part;
import io.kvorum.mvcc.StoreCorruptException;
import io.kvorum.mvcc.segment.disk.NoSpaceException;
import io.kvorum.mvcc.segment.disk.SpaceWatch;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.zip.CRC32C;

/**
 * Keeps a second copy of the manifest and of each side file. No other member has these files,
 * because members cut and lay out their segments differently.
 *
 * <p>A copy's name ends in {@code .tmp}. Releases that do not maintain the copies therefore delete
 * them, and so does a store without {@link RepairSupport}, so a copy is never outdated.
 */
final class FileCopies {
  private static final System.Logger LOG = System.getLogger(FileCopies.class.getName());
  private static final String SUFFIX = ".copy" + FileNames.TEMPORARY;
  private static final String FROM_COPY = "restored the file from its second copy";
  private static final String FROM_ORIGINAL = "wrote the second copy again";
  private static final int BLOCK_BYTES = 64 << 10;

  private final Path directory;
  private final GuardedDirectory guarded;
  private final SpaceWatch space;
  private final Optional<RepairSupport> support;

  FileCopies(GuardedDirectory guarded, SpaceWatch space, Optional<RepairSupport> support) {
    this.guarded = guarded;
    this.directory = guarded.path();
    this.space = space;
    this.support = support;
  }

  static Path copyOf(Path file) {
    return file.resolveSibling(file.getFileName() + SUFFIX);
  }

  /** Whether a file is a maintained copy of one of the given files. */
  boolean isCopy(String name, Set<String> originals) {
    if (support.isEmpty() || !name.endsWith(SUFFIX)) {
      return false;
    }
    String original = name.substring(0, name.length() - SUFFIX.length());
    return original.equals(FileNames.MANIFEST) || originals.contains(original);
  }

  /**
   * Reads the manifest, or else its copy, which then replaces it.
   *
   * @return null if neither exists
   */
  ManifestFile readManifest() throws IOException {
    Path manifest = directory.resolve(FileNames.MANIFEST);
    StoreCorruptException damage = null;
    try {
      ManifestFile found = ManifestFile.read(manifest);
      if (found != null) {
        return found;
      }
    } catch (StoreCorruptException e) {
      damage = e;
    }
    ManifestFile copy = support.isEmpty() ? null : ManifestFile.read(copyOf(manifest));
    if (copy != null) {
      support.get().found(Part.MANIFEST, manifest, damage == null ? "missing" : damage.what());
      guarded.moveAside(List.of(manifest));
      replace(manifest, copy.encode());
      ManifestFile.syncDirectory(directory);
      support.get().repaired(Part.MANIFEST, manifest, FROM_COPY, 0);
    } else if (damage != null) {
      throw damage;
    }
    return copy;
  }

  /** Writes the copy of a manifest. It comes before the manifest, which syncs the directory. */
  void copyManifest(ManifestFile manifest) throws IOException {
    if (support.isEmpty()) {
      return;
    }
    Path copy = copyOf(directory.resolve(FileNames.MANIFEST));
    try {
      replace(copy, manifest.encode());
    } catch (NoSpaceException full) {
      Files.deleteIfExists(copy);
    }
  }

  /** Makes both files equal to the durable manifest. No manifest may be written meanwhile. */
  void checkManifest(ManifestFile durable) throws IOException {
    if (support.isEmpty()) {
      return;
    }
    guarded.check();
    byte[] bytes = durable.encode();
    Path manifest = directory.resolve(FileNames.MANIFEST);
    // The copy comes first, so that one intact file exists while the other is set aside.
    Path copy = copyOf(manifest);
    boolean intact = holds(manifest, bytes);
    if (!holds(copy, bytes)) {
      // After an upgrade the copy is missing, and after a crash it can be one checkpoint ahead.
      boolean damaged = isDamagedManifest(copy);
      guarded.moveAside(List.of(copy));
      copyManifest(durable);
      if (damaged) {
        support.get().repaired(Part.MANIFEST, copy, FROM_ORIGINAL, 0);
      }
    }
    if (!intact) {
      support.get().found(Part.MANIFEST, manifest, "it differs from what was written");
      guarded.moveAside(List.of(manifest));
      replace(manifest, bytes);
      support.get().repaired(Part.MANIFEST, manifest, "wrote the file again", 0);
    }
    ManifestFile.syncDirectory(directory);
  }

  private static boolean isDamagedManifest(Path file) throws IOException {
    try {
      ManifestFile.read(file);
      return false;
    } catch (StoreCorruptException damaged) {
      return true;
    }
  }

  private static boolean holds(Path file, byte[] bytes) throws IOException {
    try {
      return Files.size(file) == bytes.length && Arrays.equals(Files.readAllBytes(file), bytes);
    } catch (IOException unreadable) {
      FileErrors.requireDamage(unreadable);
      return false;
    }
  }

  private void replace(Path file, byte[] bytes) throws IOException {
    Path temporary = directory.resolve(FileNames.MANIFEST + FileNames.TEMPORARY);
    write(temporary, ByteBuffer.wrap(bytes));
    guarded.check();
    Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
  }

  private void write(Path file, ByteBuffer bytes) throws IOException {
    guarded.check();
    try (FileChannel channel = PrivateFiles.write(file)) {
      while (bytes.hasRemaining()) {
        channel.write(bytes);
      }
      channel.force(true);
    } catch (IOException e) {
      guarded.delete(file);
      throw NoSpaceException.from(e);
    }
  }

  /**
   * Copies a verified side file unless its copy exists. If that would take from the reserve, all
   * such copies are deleted instead, so that they never take the room of a delete.
   */
  void copySideFile(SegmentInfo info, MemorySegment bytes) {
    if (support.isEmpty()) {
      return;
    }
    Path copy = copyOf(directory.resolve(info.sideName()));
    try {
      if (!space.has(space.reserveBytes() + info.sideBytes())) {
        CheckedFiles.list(directory).stream()
            .filter(file -> file.toString().endsWith(FileNames.SIDE + SUFFIX))
            .forEach(guarded::delete);
      } else if (CheckedFiles.attributes(copy)
          .filter(file -> file.size() == info.sideBytes())
          .isEmpty()) {
        write(copy, bytes.asByteBuffer());
      }
    } catch (IOException e) {
      LOG.log(System.Logger.Level.WARNING, "cannot write " + copy + ": " + e.getMessage());
    }
  }

  /** Verifies the copy of a verified side file, and writes it again if it is damaged. */
  void checkSideFileCopy(SegmentInfo info, MemorySegment bytes) throws IOException {
    Path copy = copyOf(directory.resolve(info.sideName()));
    boolean damaged = support.isPresent() && CheckedFiles.exists(copy) && !isIntact(copy, info);
    if (damaged) {
      guarded.moveAside(List.of(copy));
    }
    copySideFile(info, bytes);
    if (damaged) {
      support.get().repaired(Part.SIDE_FILE, copy, FROM_ORIGINAL, 0);
    }
  }

  /**
   * Overwrites a damaged side file with its copy, in place, so that its mapping is repaired too.
   *
   * @throws StoreCorruptException the given damage, if there is no intact copy
   */
  void restoreSideFile(SegmentInfo info, StoreCorruptException damage) throws IOException {
    Path side = directory.resolve(info.sideName());
    guarded.check();
    if (support.isEmpty() || !isIntact(copyOf(side), info)) {
      throw damage;
    }
    support.get().found(Part.SIDE_FILE, side, damage.what());
    guarded.copyAside(side);
    try (FileChannel from = FileChannel.open(copyOf(side));
        FileChannel to = PrivateFiles.open(side)) {
      // Writes of whole pages need not read the damaged ones.
      ByteBuffer block = ByteBuffer.allocate(BLOCK_BYTES);
      while (from.read(block.clear()) > 0) {
        for (block.flip(); block.hasRemaining(); ) {
          to.write(block);
        }
      }
      to.truncate(info.sideBytes()).force(true);
    }
    ManifestFile.syncDirectory(directory);
    support.get().repaired(Part.SIDE_FILE, side, FROM_COPY, 0);
  }

  private static boolean isIntact(Path side, SegmentInfo info) throws IOException {
    CRC32C crc = new CRC32C();
    try (FileChannel channel = FileChannel.open(side)) {
      ByteBuffer block = ByteBuffer.allocate(BLOCK_BYTES);
      while (channel.read(block.clear()) > 0) {
        crc.update(block.flip());
      }
      return channel.size() == info.sideBytes() && (int) crc.getValue() == info.sideCrc();
    } catch (IOException unreadable) {
      FileErrors.requireDamage(unreadable);
      return false;
    }
  }
}
