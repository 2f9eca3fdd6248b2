package io.kvorum.mvcc.segment;

import io.kvorum.files.CheckedFiles;
import io.kvorum.files.FailPoint;
import io.kvorum.files.PrivateFiles;
import io.kvorum.mvcc.StoreCorruptException;
import io.kvorum.mvcc.segment.disk.MemoryAdvice;
import io.kvorum.mvcc.segment.disk.NoSpaceException;
import io.kvorum.mvcc.segment.disk.Preallocation;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The segments' files in the store's directory.
 *
 * <p>Sealing: (1) the map is closed, its unused tail replaced by the {@link VersionTable}, the file forced; (2) the side file is written and forced; (3) both are renamed to their content name. A crash
 * before a manifest names them leaves rubbish, which the next start deletes; a full disk leaves the segment readable and unsealed, and sealing may be tried again.
 */
final class SegmentFiles {
  private static final System.Logger LOG = System.getLogger(SegmentFiles.class.getName());

  private final Path directory;
  private final GuardedDirectory guarded;
  private final Preallocation allocator = new Preallocation();
  private final FailPoint failPoint;
  private final boolean compareWithChronicle;
  private final Executor janitor;
  private final AtomicLong nextNumber;
  private final FileCopies copies;
  private final SegmentRepairer repairer;
  private volatile boolean keepFiles;

  /**
   * @param firstNumber above all numbers in use
   * @param janitor unmaps and deletes; readers never wait for it
   */
  SegmentFiles(GuardedDirectory guarded, FailPoint failPoint, boolean compareWithChronicle, long firstNumber, Executor janitor, FileCopies copies, SegmentRepairer repairer) {
    this.copies = copies;
    this.repairer = repairer;
    this.guarded = guarded;
    this.directory = guarded.path();
    this.failPoint = failPoint;
    this.compareWithChronicle = compareWithChronicle;
    this.nextNumber = new AtomicLong(firstNumber);
    this.janitor = janitor;
  }

  Path directory() {
    return directory;
  }

  GuardedDirectory guarded() {
    return guarded;
  }

  FailPoint failPoint() {
    return failPoint;
  }

  SegmentRepairer repairer() {
    return repairer;
  }

  /** Replaces the manifest and its copy. */
  void writeManifest(ManifestFile manifest) throws IOException {
    failPoint.reached(FailPoints.MANIFEST_BEFORE_WRITE);
    // The names of the segments must be durable before a manifest lists them.
    ManifestFile.syncDirectory(directory);
    try {
      copies.copyManifest(manifest);
      guarded.check();
      manifest.write(directory, failPoint);
    } catch (IOException failure) {
      if (!(failure instanceof NoSpaceException)) {
        // The old or the new manifest may be on disk, so the segments of both must stay.
        keepFiles();
      }
      throw failure;
    }
  }

  /** From now on segments that nobody holds are unmapped, but their files stay. */
  void keepFiles() {
    keepFiles = true;
  }

  /** @throws NoSpaceException when the disk is full */
  ActiveSegment create(SegmentSize size) throws IOException {
    guarded.check();
    guarded.makeRoom(size.fileBytesEstimate());
    long number = nextNumber.getAndIncrement();
    Path path = directory.resolve(FileNames.ACTIVE + number + FileNames.DATA);
    try {
      return ActiveSegment.create(path, number, size, allocator, repairer, segment -> free(segment, path, null), () -> guarded.delete(path));
    } catch (NoSuchFileException deleted) {
      repairer.vanished(path);
      throw deleted;
    }
  }

  /**
   * Seals; see the class.
   *
   * @param between called between the steps of long work, to rest
   */
  Segment seal(ActiveSegment active, Runnable between) throws IOException {
    endWriting(active);
    // First, because it verifies the records: a damaged one must not become durable while the Raft log still has the original.
    return store(active, new RecordStream(active.segment()).identity(between));
  }

  /** Seals records that were verified against this identity as they arrived. */
  Segment sealReceived(ActiveSegment active, RecordStream.Identity identity) throws IOException {
    endWriting(active);
    return store(active, identity);
  }

  private void endWriting(ActiveSegment active) {
    failPoint.reached(FailPoints.SEAL_BEFORE_FORCE);
    if (compareWithChronicle) {
      active.compareWithChronicle();
    }
    active.closeMap();
  }

  private Segment store(ActiveSegment active, RecordStream.Identity identity) throws IOException {
    Segment unsealed = active.segment();
    Path data = active.file().path();
    Path side = directory.resolve(FileNames.ACTIVE + active.number() + FileNames.SIDE + FileNames.TEMPORARY);
    guarded.check();
    long dataBytes = VersionTable.write(unsealed, data, active.usedBytes());
    SideFileWriter.Written written = new SideFileWriter(active.table(), unsealed.bytes()).write(side, active.size(), active.mapBytes());
    truncateAndForce(data, dataBytes);
    failPoint.reached(FailPoints.SEAL_AFTER_FORCE);
    SegmentInfo info =
        new SegmentInfo(
            identity.content(),
            active.number(),
            active.table().count(),
            active.payloadBytes(),
            dataBytes,
            written.bytes(),
            written.crc(),
            identity.bytes(),
            identity.crc());
    guarded.check();
    Files.move(side, directory.resolve(info.sideName()), StandardCopyOption.ATOMIC_MOVE);
    Files.move(data, directory.resolve(info.dataName()), StandardCopyOption.ATOMIC_MOVE);
    unsealed.checksums().renamed(directory.resolve(info.dataName()));
    failPoint.reached(FailPoints.SEAL_AFTER_RENAME);
    return open(info);
  }

  private static void truncateAndForce(Path path, long bytes) throws IOException {
    try (FileChannel channel = FileChannel.open(path, StandardOpenOption.WRITE)) {
      channel.truncate(bytes);
      channel.force(true);
    }
  }

  /** Sends what was appended so far towards the disk, so that sealing has little left to force. */
  void forceEarly(ActiveSegment active) throws IOException {
    try (FileChannel channel = FileChannel.open(active.file().path(), StandardOpenOption.WRITE)) {
      channel.force(false);
    }
  }

  /**
   * Opens a sealed segment for reading. The side file's checksum is compared; record checksums are compared when records are read.
   *
   * <p>With repairs, a damaged side file is restored from its copy, and a file of records that is missing or has the wrong length is left to its repair.
   *
   * @throws StoreCorruptException if a file is missing, too short or damaged, and cannot be repaired
   */
  Segment open(SegmentInfo info) throws IOException {
    Path data = directory.resolve(info.dataName());
    Path side = directory.resolve(info.sideName());
    Arena arena = Arena.ofShared();
    boolean opened = false;
    try {
      MemorySegment sideBytes;
      try {
        sideBytes = mapSideFile(info, arena);
      } catch (StoreCorruptException damage) {
        copies.restoreSideFile(info, damage);
        sideBytes = mapSideFile(info, arena);
      }
      SideFile table = new SideFile(sideBytes, side);
      if (table.count() != info.count()) {
        throw new StoreCorruptException(side, "holds " + table.count() + " records, the manifest says " + info.count());
      }
      copies.copySideFile(info, sideBytes);
      Optional<StoreCorruptException> damage = correctLength(data, info.dataBytes());
      MemorySegment bytes = map(data, info.dataBytes(), arena);
      opened = true;
      SegmentChecksums checksums = new SegmentChecksums(data, new SegmentChecksums.SideChecksum(side, sideBytes, info.sideCrc()));
      Segment segment = new Segment(table, bytes, arena, info, checksums, repairer, unused -> free(unused, data, side));
      damage.ifPresent(found -> repairer.found(segment, found));
      return segment;
    } finally {
      if (!opened) {
        arena.close();
      }
    }
  }

  private MemorySegment mapSideFile(SegmentInfo info, Arena arena) throws IOException {
    Path side = directory.resolve(info.sideName());
    MemorySegment bytes = map(side, info.sideBytes(), arena);
    if (!MemoryAdvice.populate(bytes, 0, bytes.byteSize()) && SegmentChecksums.isReadable(side, 0, bytes.byteSize())) {
      throw new IOException("cannot load " + side + ", although it can be read; give the member more memory");
    }
    new SegmentChecksums(side, new SegmentChecksums.SideChecksum(side, bytes, info.sideCrc())).verifySideFile();
    return bytes;
  }

  /** Returns the damage if the file had another length. */
  private Optional<StoreCorruptException> correctLength(Path data, long bytes) throws IOException {
    try {
      SegmentChecksums.verifyLength(data, bytes);
      return Optional.empty();
    } catch (StoreCorruptException damage) {
      if (!repairer.isEnabled()) {
        throw damage;
      }
      guarded.copyAside(data);
      PrivateFiles.open(data).close();
      RecordRepair.setLength(data, bytes);
      ManifestFile.syncDirectory(directory);
      return Optional.of(damage);
    }
  }

  /** Whether both files of a segment that is not in use match their checksums. A mismatch is no damage of the store. */
  boolean isIntact(SegmentInfo info) throws IOException {
    Path data = directory.resolve(info.dataName());
    try (Arena arena = Arena.ofShared()) {
      SideFile table = new SideFile(mapSideFile(info, arena), directory.resolve(info.sideName()));
      MemorySegment bytes = map(data, info.dataBytes(), arena);
      if (!MemoryAdvice.populate(bytes, 0, bytes.byteSize())) {
        throw new StoreCorruptException(data, SegmentChecksums.UNREADABLE);
      }
      SegmentChecksums checksums = new SegmentChecksums(data, null);
      for (int i = 0; i < table.count(); i++) {
        checksums.verifyRecord(table, bytes, i);
      }
      return true;
    } catch (StoreCorruptException | NewerFormatException unusable) {
      LOG.log(System.Logger.Level.WARNING, "a part of a received snapshot will be fetched again: " + unusable.getMessage());
      return false;
    }
  }

  private static MemorySegment map(Path path, long bytes, Arena arena) throws IOException {
    SegmentChecksums.verifyLength(path, bytes);
    try (FileChannel channel = FileChannel.open(path, StandardOpenOption.READ)) {
      return channel.map(FileChannel.MapMode.READ_ONLY, 0, bytes, arena);
    }
  }

  /** Gives up a file that was never used or whose content is not wanted. */
  void discard(ActiveSegment active) {
    active.closeMap();
    active.segment().release();
  }

  private void free(Segment segment, Path data, Path side) {
    // A shutdown must not cancel a queued deletion, because the next start refuses a leftover segment of another history.
    boolean keep = keepFiles;
    Runnable work =
        () -> {
          segment.unmap();
          if (!keep) {
            guarded.delete(data);
            if (side != null) {
              guarded.delete(side);
              guarded.delete(FileCopies.copyOf(side));
            }
          }
          segment.markDeleted();
        };
    try {
      janitor.execute(work);
    } catch (RejectedExecutionException e) {
      work.run();
    }
  }

  /** Deletes what no manifest names. */
  void deleteRubbish(Set<String> named) throws IOException {
    for (Path file : CheckedFiles.list(directory)) {
      String name = file.getFileName().toString();
      if (FileNames.isOurs(name) && !named.contains(name) && !copies.isCopy(name, named)) {
        guarded.delete(file);
      }
    }
  }
}
