package io.kvorum.mvcc.segment;

import io.kvorum.mvcc.KeyValueCodec;
import io.kvorum.mvcc.StoreCorruptException;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/**
 * Reads sealed segments that a manifest does not list. A crash leaves such files, but so does a
 * person who mixes two directories. No checksum of their side files is known.
 */
final class UnlistedSegments {
  private UnlistedSegments() {}

  /**
   * Returns both files of each segment that is not named and may have records after the checkpoint.
   */
  static List<Path> beyond(Path directory, ManifestFile manifest, Set<String> named)
      throws IOException {
    List<Path> found = new ArrayList<>();
    for (Path data : in(directory, named)) {
      try (Arena arena = Arena.ofShared()) {
        if (table(sideOf(data), arena)
            .filter(rows -> rows.main(rows.count() - 1) > manifest.facts().revision())
            .isPresent()) {
          found.addAll(List.of(data, sideOf(data)));
        }
      }
    }
    return found;
  }

  /** Returns the files with the records of all sealed segments but the named ones. */
  static List<Path> in(Path directory, Set<String> named) throws IOException {
    return ReadOnlyRevisionLog.sealedFiles(directory).stream()
        .filter(file -> !named.contains(file.getFileName().toString()))
        .toList();
  }

  /** Describes an intact put in these segments for whose revision the store has another put. */
  static Optional<String> difference(List<Path> segments, Path store, ManifestFile manifest)
      throws IOException {
    try (Arena arena = Arena.ofShared()) {
      List<SideFile> listed = null;
      for (Path data : segments) {
        Optional<SideFile> rows = table(sideOf(data), arena);
        if (rows.isEmpty() || rows.get().firstMain() > manifest.facts().revision()) {
          continue;
        }
        listed = listed == null ? intactTables(store, manifest, arena) : listed;
        MemorySegment records = ReadOnlySegment.map(data, arena);
        for (SideFile other : listed) {
          OptionalLong revision = difference(rows.get(), records, other);
          if (revision.isPresent()) {
            return Optional.of(data + " has another record at revision " + revision.getAsLong());
          }
        }
      }
    }
    return Optional.empty();
  }

  private static OptionalLong difference(SideFile rows, MemorySegment records, SideFile other) {
    long last = other.main(other.count() - 1);
    if (rows.main(rows.count() - 1) < other.firstMain()) {
      return OptionalLong.empty();
    }
    for (int row = 0; row < rows.count() && rows.main(row) <= last; row++) {
      int at =
          rows.tombstone(row) || rows.main(row) < other.firstMain()
              ? -1
              : other.positionOf(rows.main(row), rows.sub(row));
      if (at >= 0
          && !other.tombstone(at)
          && other.crc(at) != rows.crc(row)
          && isIntact(rows, records, row)) {
        return OptionalLong.of(rows.main(row));
      }
    }
    return OptionalLong.empty();
  }

  private static boolean isIntact(SideFile rows, MemorySegment records, int row) {
    long offset = rows.offset(row);
    return rows.isInOrder(row)
        && ReadOnlySegment.isReadable(records, offset, rows.length(row))
        && SegmentChecksums.matches(rows, records, row)
        && KeyValueCodec.parse(records.asSlice(offset, rows.length(row))).modRevision()
            == rows.main(row);
  }

  private static List<SideFile> intactTables(Path store, ManifestFile manifest, Arena arena)
      throws IOException {
    List<SideFile> tables = new ArrayList<>();
    for (SegmentInfo info : manifest.segments()) {
      table(store.resolve(info.sideName()), arena)
          .filter(rows -> SegmentChecksums.crc(rows.bytes().asByteBuffer()) == info.sideCrc())
          .ifPresent(tables::add);
    }
    return tables;
  }

  private static Path sideOf(Path data) {
    return data.resolveSibling(
        data.getFileName().toString().replace(FileNames.DATA, FileNames.SIDE));
  }

  private static Optional<SideFile> table(Path side, Arena arena) throws IOException {
    MemorySegment bytes = ReadOnlySegment.map(side, arena);
    try {
      return ReadOnlySegment.isReadable(bytes, 0, bytes.byteSize())
          ? Optional.of(new SideFile(bytes, side))
          : Optional.empty();
    } catch (StoreCorruptException | NewerFormatException damagedHeader) {
      return Optional.empty();
    }
  }
}
