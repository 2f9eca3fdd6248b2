package io.kvorum.raft.log;

import io.kvorum.files.FileErrors;
import io.kvorum.raft.EntryId;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.zip.CRC32C;

/**
 * Records the newest applied entry in a file of its own. The commit index in the WAL is written
 * only with later entries. This mark is written before readers see the applied entry, so a member
 * that is killed and restarted never serves older data than before. The file is never fsynced: it
 * survives a process crash, but not a power failure.
 *
 * <p>Two slots are written alternately, so a torn write leaves the previous mark intact. A slot
 * identifies the entry by index and term. A committed entry stays committed, so the mark is safe
 * even beside a WAL that is older or was reset; such a WAL simply does not contain the entry.
 */
final class CommitMark implements Closeable {
  static final String NAME = "committed";

  private static final int ENTRY_BYTES = 8 + 8;

  /** The index, the term and their checksum. */
  private static final int USED_BYTES = ENTRY_BYTES + 4;

  static final int SLOT_BYTES = 32;

  private final Disk disk;
  private final Path directory;
  private final ByteBuffer slot = ByteBuffer.allocateDirect(SLOT_BYTES);
  private long newest;
  private DiskFile file;
  private int next;

  /**
   * @param known the commit index with which the WAL was opened. Entries up to it are applied
   *     again, and the mark must not move backwards during that replay.
   */
  CommitMark(Disk disk, Path directory, long known) {
    this.disk = disk;
    this.directory = directory;
    this.newest = known;
  }

  /** Reads the mark in a directory. Returns {@link EntryId#NONE} if there is none. */
  static EntryId read(Disk disk, Path directory) throws IOException {
    if (!disk.list(directory).contains(NAME)) {
      return EntryId.NONE;
    }
    try (DiskFile file = disk.open(directory.resolve(NAME), false)) {
      EntryId first = slot(file, 0);
      EntryId second = slot(file, 1);
      return first.index() > second.index() ? first : second;
    } catch (IOException unreadable) {
      FileErrors.requireDamage(unreadable);
      return EntryId.NONE;
    }
  }

  private static EntryId slot(DiskFile file, int number) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(USED_BYTES);
    long start = (long) number * SLOT_BYTES;
    try {
      if (file.size() < start + USED_BYTES || file.read(bytes, start) < USED_BYTES) {
        return EntryId.NONE;
      }
    } catch (IOException unreadable) {
      FileErrors.requireDamage(unreadable);
      return EntryId.NONE;
    }
    return decode(bytes, 0);
  }

  /** Returns the entry in the slot at this offset, or NONE if its checksum is wrong. */
  static EntryId decode(ByteBuffer bytes, int at) {
    EntryId entry = new EntryId(bytes.getLong(at), bytes.getLong(at + Long.BYTES));
    return bytes.getInt(at + ENTRY_BYTES) == checksum(bytes, at) ? entry : EntryId.NONE;
  }

  /** Fills the slot at this offset, and returns the buffer. */
  static ByteBuffer encode(ByteBuffer bytes, int at, EntryId entry) {
    bytes.putLong(at, entry.index()).putLong(at + Long.BYTES, entry.term());
    return bytes.putInt(at + ENTRY_BYTES, checksum(bytes, at));
  }

  private static int checksum(ByteBuffer bytes, int at) {
    CRC32C sum = new CRC32C();
    sum.update(bytes.slice(at, ENTRY_BYTES));
    return (int) sum.getValue();
  }

  void write(long index, long term) throws IOException {
    if (index <= newest) {
      return;
    }
    if (file == null) {
      open();
    }
    file.write(encode(slot.clear(), 0, new EntryId(index, term)), (long) next * SLOT_BYTES);
    next = 1 - next;
    newest = index;
  }

  /** Forgets the mark, because the entries after this index are given up. */
  void reset(long index) throws IOException {
    close();
    file = null;
    next = 0;
    newest = index;
    disk.delete(directory.resolve(NAME));
  }

  private void open() throws IOException {
    Path path = directory.resolve(NAME);
    if (!read(disk, directory).equals(EntryId.NONE)) {
      file = disk.open(path, true);
      next = slot(file, 0).index() > slot(file, 1).index() ? 1 : 0;
    } else {
      // This also replaces a file that is damaged, or that the disk cannot read.
      disk.createDirectory(directory);
      file = disk.create(path);
    }
  }

  @Override
  public void close() throws IOException {
    if (file != null) {
      file.close();
    }
  }
}
