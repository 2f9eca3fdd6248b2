package io.kvorum.mvcc.segment;

import io.kvorum.mvcc.EncodedRecord;
import io.kvorum.mvcc.Record;
import io.kvorum.mvcc.StoreCorruptException;
import io.kvorum.mvcc.segment.disk.MappedTable;
import java.lang.foreign.MemorySegment;
import java.util.function.Supplier;

/**
 * A record in a segment. It reads and verifies the encoding only when the caller needs something
 * that the side file, the {@link VersionTable} and the index do not have. Not thread-safe.
 */
final class SegmentRecord implements Record {
  private static final int UNKNOWN = -1;

  private final Segment segment;
  private final long main;
  private final int sub;
  private final int length;
  private final boolean tombstone;

  private int position;
  private Supplier<byte[]> indexedKey;
  private boolean seenInMemory;
  private EncodedRecord verified;
  private VersionTable.Entry entry;

  SegmentRecord(Segment segment, int position) {
    OffsetTable table = segment.table();
    this.segment = segment;
    this.position = position;
    this.main = table.main(position);
    this.sub = table.sub(position);
    this.length = table.length(position);
    this.tombstone = table.tombstone(position);
  }

  /** Creates a put that the index names. The side file is first read when the record is used. */
  SegmentRecord(Segment segment, long main, int sub, int length) {
    this.segment = segment;
    this.position = UNKNOWN;
    this.main = main;
    this.sub = sub;
    this.length = length;
    this.tombstone = false;
  }

  int position() {
    while (position == UNKNOWN) {
      try {
        position = segment.positionOfIndexed(main, sub);
      } catch (StoreCorruptException damage) {
        segment.repairer().awaitInTransaction(segment, damage);
      }
    }
    return position;
  }

  Segment segment() {
    return segment;
  }

  long offset() {
    return segment.table().offset(position());
  }

  @Override
  public long main() {
    return main;
  }

  @Override
  public long sub() {
    return sub;
  }

  @Override
  public boolean tombstone() {
    return tombstone;
  }

  @Override
  public int length() {
    return length;
  }

  @Override
  public Record withKey(Supplier<byte[]> key) {
    indexedKey = key;
    return this;
  }

  @Override
  public boolean isInMemory(Part part) {
    if (verified != null
        || !segment.sealed()
        || (part == Part.METADATA && entry != null && indexedKey != null)) {
      return true;
    }
    long now = System.nanoTime();
    for (MappedTable table : segment.tables(part)) {
      if (!table.isInMemory(now)) {
        return false;
      }
    }
    if (!needsEncoding(part)) {
      return true;
    }
    seenInMemory = seenInMemory || segment.isInMemory(position(), now);
    return seenInMemory;
  }

  @Override
  public void load(Part part) {
    if (needsEncoding(part)) {
      encoding();
    }
  }

  private boolean needsEncoding(Part part) {
    return verified == null && (part == Part.VALUE || indexedKey == null || !hasEntry());
  }

  private boolean hasEntry() {
    if (entry == null && segment.versions() != null) {
      entry = segment.versionEntry(position());
    }
    return entry != null;
  }

  private EncodedRecord encoding() {
    while (verified == null) {
      try {
        verify();
      } catch (StoreCorruptException damage) {
        segment.repairer().awaitInTransaction(segment, damage);
      }
    }
    return verified;
  }

  private void verify() throws StoreCorruptException {
    boolean cached = seenInMemory;
    seenInMemory = false;
    if (cached) {
      segment.verifyInMemory(position());
    } else {
      segment.verify(position());
    }
    verified = new EncodedRecord(main, sub, tombstone, segment.encoding(position()));
  }

  /** The side file has the key of a damaged record too, so a scan for other keys can go on. */
  @Override
  public byte[] key() {
    if (indexedKey != null) {
      return indexedKey.get();
    }
    if (verified == null && segment.sealed()) {
      try {
        verify();
      } catch (StoreCorruptException damage) {
        if (damage.file().equals(segment.path())) {
          return segment.keyInSideFile(position());
        }
      }
    }
    return encoding().key();
  }

  @Override
  public long createRevision() {
    return verified == null && hasEntry() ? entry.createRevision() : encoding().createRevision();
  }

  @Override
  public long version() {
    return verified == null && hasEntry() ? entry.version() : encoding().version();
  }

  /** The entry's checksum covers the lease in the side file, so a bad entry casts doubt on it. */
  @Override
  public long lease() {
    if (tombstone || !segment.table().mayHaveLeases()) {
      return 0;
    }
    return verified == null && (segment.versions() == null || hasEntry())
        ? segment.table().lease(position())
        : encoding().lease();
  }

  @Override
  public MemorySegment bytes() {
    return encoding().bytes();
  }

  @Override
  public byte[] toByteArray() {
    return encoding().toByteArray();
  }

  @Override
  public byte[] value() {
    return encoding().value();
  }
}
