package io.kvorum.mvcc.segment;

import static io.kvorum.mvcc.MemoryReads.intAt;
import static io.kvorum.mvcc.MemoryReads.longAt;

import io.kvorum.mvcc.StoreCorruptException;
import io.kvorum.mvcc.segment.disk.MappedTable;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.function.IntFunction;
import java.util.zip.CRC32C;

/**
 * The mapped side file of a sealed segment: all that reading and the rebuilding of the index need, so that no value is touched and no map is opened.
 *
 * <p>Format 1, little endian. Header of {@link #HEADER_BYTES}: magic, format, flags (leases, dense, version table), records, keys, first main, starts, payload bytes, chunks and entries of the map,
 * length of the map's file, offset and length of the keys. Then columns by position in revision order: leases (long, if flagged), main deltas, subs, offsets, lengths
 * (bit 31: tombstone), CRC-32C, and the starts (position of the first record at or above first main + index; absent where revisions are too sparse). Then
 * the keys in order: length, number of revisions, bytes, their positions ascending.
 */
final class SideFile implements OffsetTable {
  static final long MAGIC = 0x4b56534944450001L;
  static final int FORMAT = 1;
  static final int HEADER_BYTES = 96;
  static final int FLAG_LEASES = 1;

  /** Each main revision from the first on has one record: a position is a subtraction. */
  static final int FLAG_DENSE = 2;

  /** The segment's file ends with a {@link VersionTable}. Versions before 0.4.0 ignore the flag and the table. */
  static final int FLAG_VERSION_TABLE = 4;

  static final int AT_MAGIC = 0;
  static final int AT_FORMAT = 8;
  static final int AT_FLAGS = 12;
  static final int AT_COUNT = 16;
  static final int AT_KEYS = 20;
  static final int AT_FIRST_MAIN = 24;
  static final int AT_STARTS = 32;
  static final int AT_PAYLOAD = 40;
  static final int AT_CHUNKS = 48;
  static final int AT_ENTRIES = 56;
  static final int AT_MAP_BYTES = 64;
  static final int AT_KEYS_OFFSET = 72;
  static final int AT_KEYS_BYTES = 80;

  /** The file has one checksum, so a scan verifies groups of this many rows by checksums that are kept on the heap. */
  static final int GROUP_ROWS = 256;

  private static final int KEYS_PER_SAMPLE = 32;

  private final MemorySegment file;
  private final int count;
  private final long firstMain;
  private final int firstSub;
  private final int startCount;
  private final boolean leased;
  private final boolean dense;
  private final long mainsAt;
  private final long subsAt;
  private final long offsetsAt;
  private final long lengthsAt;
  private final long crcsAt;
  private final long startsAt;
  private final int[] groupCrcs;

  /** Made when first needed; rewrite thread only. */
  private long[] keySamples;

  /**
   * @param file the mapping; its checksum was compared by the caller
   * @throws StoreCorruptException if the header contradicts the length
   */
  SideFile(MemorySegment file, Path path) throws IOException {
    if (file.byteSize() < HEADER_BYTES || longAt(file, AT_MAGIC) != MAGIC) {
      throw new StoreCorruptException(path, "not a side file");
    }
    if (intAt(file, AT_FORMAT) > FORMAT) {
      throw new NewerFormatException(path, intAt(file, AT_FORMAT), FORMAT);
    }
    this.file = file;
    this.count = intAt(file, AT_COUNT);
    this.firstMain = longAt(file, AT_FIRST_MAIN);
    this.startCount = intAt(file, AT_STARTS);
    this.leased = (intAt(file, AT_FLAGS) & FLAG_LEASES) != 0;
    this.dense = (intAt(file, AT_FLAGS) & FLAG_DENSE) != 0;
    this.mainsAt = HEADER_BYTES + (leased ? 8L * count : 0);
    this.subsAt = mainsAt + 4L * count;
    this.offsetsAt = subsAt + 4L * count;
    this.lengthsAt = offsetsAt + 4L * count;
    this.crcsAt = lengthsAt + 4L * count;
    this.startsAt = crcsAt + 4L * count;
    long keysAt = startsAt + 4L * startCount;
    if (count < 1 || startCount < 0 || keysAt > file.byteSize() || longAt(file, AT_KEYS_OFFSET) != keysAt || keysAt + longAt(file, AT_KEYS_BYTES) != file.byteSize()) {
      throw new StoreCorruptException(path, "the header contradicts the length of the file");
    }
    this.firstSub = sub(0);
    this.groupCrcs = new int[Math.ceilDiv(count, GROUP_ROWS)];
    ByteBuffer bytes = file.asByteBuffer();
    for (int group = 0; group < groupCrcs.length; group++) {
      groupCrcs[group] = groupCrc(bytes, group);
    }
  }

  MemorySegment bytes() {
    return file;
  }

  /** Whether the revisions, lengths, tombstone marks and leases in the group of this position are as they were when the file was opened. */
  boolean isGroupIntact(int position) {
    return groupCrc(file.asByteBuffer(), position / GROUP_ROWS) == groupCrcs[position / GROUP_ROWS];
  }

  private int groupCrc(ByteBuffer bytes, int group) {
    int first = group * GROUP_ROWS;
    int rows = Math.min(GROUP_ROWS, count - first);
    CRC32C crc = new CRC32C();
    for (long column : new long[] {mainsAt, subsAt, lengthsAt}) {
      int at = (int) column + 4 * first;
      crc.update(bytes.limit(at + 4 * rows).position(at));
    }
    if (leased) {
      int at = HEADER_BYTES + 8 * first;
      crc.update(bytes.limit(at + 8 * rows).position(at));
    }
    return (int) crc.getValue();
  }

  /** Whether a row lies strictly between its neighbours. A dense file is not searched, so its rows need no such check. */
  boolean isInOrder(int position) {
    return dense || (position == 0 || precedes(position - 1)) && (position == count - 1 || precedes(position));
  }

  private boolean precedes(int position) {
    long main = main(position);
    long next = main(position + 1);
    return main < next || main == next && sub(position) < sub(position + 1);
  }

  @Override
  public long firstMain() {
    return firstMain;
  }

  @Override
  public int firstSub() {
    return firstSub;
  }

  @Override
  public boolean mayHaveLeases() {
    return leased;
  }

  /** Returns the part of the file that a read of a record needs, which is all but the keys. */
  MappedTable columns() {
    return new MappedTable(file, 0, startsAt + 4L * startCount);
  }

  @Override
  public int positionOf(long main, int sub) {
    if (dense) {
      return sub == 0 && main >= firstMain && main - firstMain < count ? (int) (main - firstMain) : -1;
    }
    return OffsetTable.super.positionOf(main, sub);
  }

  @Override
  public int count() {
    return count;
  }

  @Override
  public long main(int position) {
    return firstMain + intAt(file, mainsAt + 4L * position);
  }

  @Override
  public int sub(int position) {
    return intAt(file, subsAt + 4L * position);
  }

  @Override
  public long offset(int position) {
    return Integer.toUnsignedLong(intAt(file, offsetsAt + 4L * position));
  }

  @Override
  public int length(int position) {
    return intAt(file, lengthsAt + 4L * position) & Integer.MAX_VALUE;
  }

  @Override
  public boolean tombstone(int position) {
    return intAt(file, lengthsAt + 4L * position) < 0;
  }

  @Override
  public int crc(int position) {
    return intAt(file, crcsAt + 4L * position);
  }

  @Override
  public long lease(int position) {
    return leased ? longAt(file, HEADER_BYTES + 8L * position) : 0;
  }

  @Override
  public int firstGuess(long main) {
    // The bounds keep a damaged file from sending the search outside the columns.
    long index = main - firstMain;
    return index < 0 || index >= startCount ? 0 : Math.clamp(intAt(file, startsAt + 4 * index), 0, count);
  }

  boolean hasVersionTable() {
    return (intAt(file, AT_FLAGS) & FLAG_VERSION_TABLE) != 0;
  }

  /** Size that Chronicle's map was built with, for the reference path. */
  SegmentSize mapSize() {
    return new SegmentSize(longAt(file, AT_CHUNKS), longAt(file, AT_ENTRIES));
  }

  /** Length of Chronicle's file before its unused tail was cut off. */
  long mapBytes() {
    return longAt(file, AT_MAP_BYTES);
  }

  /** The offset of every 32nd key, for {@link #keysFrom}. */
  long[] keySamples() {
    if (keySamples == null) {
      int keys = intAt(file, AT_KEYS);
      long[] samples = new long[Math.ceilDiv(keys, KEYS_PER_SAMPLE)];
      long at = longAt(file, AT_KEYS_OFFSET);
      for (int i = 0; i < keys; i++) {
        if (i % KEYS_PER_SAMPLE == 0) {
          samples[i / KEYS_PER_SAMPLE] = at;
        }
        at += 8 + intAt(file, at) + 4L * intAt(file, at + 4);
      }
      keySamples = samples;
    }
    return keySamples;
  }

  /** Reads the list of keys once, and returns a function that gives the key of the record at a position. */
  IntFunction<byte[]> keysByPosition() {
    long[] offsets = new long[count];
    for (long at = longAt(file, AT_KEYS_OFFSET); at < file.byteSize(); ) {
      long key = at;
      at += 8 + intAt(file, key);
      for (int left = intAt(file, key + 4); left > 0; left--, at += 4) {
        offsets[intAt(file, at)] = key;
      }
    }
    return position -> keyAt(offsets[position]);
  }

  private byte[] keyAt(long offset) {
    byte[] key = new byte[intAt(file, offset)];
    MemorySegment.copy(file, ValueLayout.JAVA_BYTE, offset + 8, key, 0, key.length);
    return key;
  }

  /** All keys in order, each with its positions ascending. */
  KeyCursor keys() {
    return keysFrom(longAt(file, AT_KEYS_OFFSET));
  }

  /** The keys from the one at this offset on. */
  KeyCursor keysFrom(long offset) {
    long end = longAt(file, AT_KEYS_OFFSET) + longAt(file, AT_KEYS_BYTES);
    return new KeyCursor() {
      private long next = offset;
      private byte[] key;
      private int positions;
      private long positionsAt;

      @Override
      public boolean next() {
        if (next >= end) {
          return false;
        }
        key = keyAt(next);
        positions = intAt(file, next + 4);
        positionsAt = next + 8 + key.length;
        next = positionsAt + 4L * positions;
        return true;
      }

      @Override
      public byte[] key() {
        return key;
      }

      @Override
      public int positions() {
        return positions;
      }

      @Override
      public int position(int index) {
        return intAt(file, positionsAt + 4L * index);
      }
    };
  }
}
