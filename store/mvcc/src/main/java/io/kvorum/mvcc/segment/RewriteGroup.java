package io.kvorum.mvcc.segment;

import java.util.BitSet;
import java.util.List;
import java.util.stream.Stream;

/**
 * Adjacent segments that are rewritten as one file, and the size of that file.
 *
 * @param entries the number of records that are copied
 * @param chunks the number of chunks that they take
 * @param payloadBytes their total size
 * @param sideBytes an upper bound of what they take in the side file
 */
record RewriteGroup(
    List<DroppableRecords.Part> parts,
    long entries,
    long chunks,
    long payloadBytes,
    long sideBytes) {
  static final RewriteGroup EMPTY = new RewriteGroup(List.of(), 0, 0, 0, 0);

  /** The columns of a side file, and the header and position of a key. */
  private static final int SIDE_BYTES_PER_RECORD = 48;

  RewriteGroup with(DroppableRecords.Part part) {
    OffsetTable table = part.segment().table();
    BitSet dropped = part.dropped();
    long kept = 0;
    long keptChunks = 0;
    long keptBytes = 0;
    for (int i = dropped.nextClearBit(0); i < table.count(); i = dropped.nextClearBit(i + 1)) {
      kept++;
      keptChunks += ChunkBudget.chunksOf(table.length(i));
      keptBytes += table.length(i);
    }
    // The keys are part of the records, and the old side file has them all.
    long keptSide =
        Math.min(part.segment().info().sideBytes(), keptBytes + kept * SIDE_BYTES_PER_RECORD);
    return new RewriteGroup(
        Stream.concat(parts.stream(), Stream.of(part)).toList(),
        entries + kept,
        chunks + keptChunks,
        payloadBytes + keptBytes,
        sideBytes + keptSide);
  }

  SegmentSize size() {
    return SegmentSize.exact(chunks, entries);
  }

  /** Returns the disk space that rewriting this group needs. */
  long fileBytes() {
    return entries == 0 ? 0 : size().fileBytesEstimate() + VersionTable.bytes(entries) + sideBytes;
  }

  long removedBytes() {
    return parts.stream().mapToLong(part -> part.segment().payloadBytes()).sum() - payloadBytes;
  }

  /** The positions in the new file of the records that are copied although they are dead. */
  BitSet keptDead() {
    BitSet kept = new BitSet();
    int position = 0;
    for (DroppableRecords.Part part : parts) {
      BitSet dropped = part.dropped();
      int count = part.segment().table().count();
      for (int i = dropped.nextClearBit(0); i < count; i = dropped.nextClearBit(i + 1)) {
        kept.set(position++, part.liveness().dead().get(i));
      }
    }
    return kept;
  }
}
