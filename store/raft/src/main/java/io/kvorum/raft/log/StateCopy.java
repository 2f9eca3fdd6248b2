package io.kvorum.raft.log;

import io.kvorum.files.FileErrors;
import io.kvorum.raft.EntryId;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.zip.CRC32C;

/**
 * A second copy of what no peer can tell a member: its term, its vote, and the term of each entry
 * that it has acknowledged. The WAL is written first and this file second, before any response is
 * sent. One thread at a time may use it.
 *
 * <ul>
 *   <li>The <em>state</em> is fsynced. It changes with a term, a vote, a truncation or a WAL file.
 *   <li>The <em>mark</em> says how far the WAL is durable. It is written after each fsync of the
 *       WAL, but is not fsynced itself. It names the boot and the mount, because it is known to be
 *       current only if the page cache has survived.
 *   <li>The {@link Commits} are not fsynced by themselves either. Any thread may write them.
 *       Releases before 0.8.0 erase them at their start.
 * </ul>
 *
 * <p>Both are overwritten in place. An older state must never stand in for a damaged one, because
 * it could lack a vote. A torn state is harmless while the WAL is intact, so only a repair writes a
 * new file.
 */
final class StateCopy implements Closeable {
  private static final long MAGIC = 0x4b564f52554d5331L; // "KVORUMS1"
  private static final int MARK_BYTES = 40;

  /** The mark's chain follows with a checksum of its own, because 0.5.0 does not maintain it. */
  private static final int CHAINED_MARK_BYTES = MARK_BYTES + 8;

  /** The next sector has slots in the format of {@link CommitMark}. */
  private static final int COMMITS_AT = 512;

  private static final int COMMITS_BYTES = 2 * CommitMark.SLOT_BYTES;
  private static final int PLACE_AT = COMMITS_AT + COMMITS_BYTES;

  private static final int STATE_AT = 4096;
  private static final int STATE_FIXED_BYTES = 80;

  /** This leaves room for 250 terms, so that a full disk does not keep a member from voting. */
  private static final int FILE_BYTES_MIN = 8192;

  private static final int FILE_BYTES_MAX = 64 << 20;

  /** Stands for the boot id in the mark of a log that was closed. That mark is fsynced. */
  private static final long CLOSED = -1;

  /**
   * @param lostTerm see {@link io.kvorum.raft.LogView#lostTerm}
   * @param sequence the number of the current WAL file
   * @param tag the tag of that file's records
   * @param terms the base of the log, and then the first entry of each later term
   */
  record State(
      long term,
      long vote,
      long lostTerm,
      long sequence,
      int tag,
      int fileBytes,
      List<SegmentedLog.Position> terms) {
    State withLostTerm(long newLostTerm) {
      return new State(term, vote, newLostTerm, sequence, tag, fileBytes, terms);
    }
  }

  /**
   * The current WAL file is durable up to {@code offset}, where the log has these indexes.
   *
   * @param chain the checksum of the record that ends there, or 0 if it is unknown
   */
  record Mark(long offset, long lastIndex, long commit, int chain) {
    Mark(long offset, long lastIndex, long commit) {
      this(offset, lastIndex, commit, 0);
    }
  }

  /**
   * The newest entries that are known to be committed. They outlast the loss of the WAL's end.
   *
   * @param own one that this member's log has had
   * @param reported one that the member has waited for, which only a forced start looks at
   */
  record Commits(EntryId own, EntryId reported) {
    static final Commits NONE = new Commits(EntryId.NONE, EntryId.NONE);
  }

  /**
   * @param current nothing beyond the mark was acknowledged
   * @param copied the file was copied from another directory, with the mark of that moment
   */
  record Content(State state, Mark mark, boolean current, boolean copied, Commits commits) {
    Content(State state, Mark mark, boolean current) {
      this(state, mark, current, false, Commits.NONE);
    }
  }

  private final Disk disk;
  private final Path path;
  private final long bootId;
  private final boolean forced;
  private final StateCopyOptions.Place place;
  private final long nowMillis;
  private final ByteBuffer markBytes = ByteBuffer.allocateDirect(CHAINED_MARK_BYTES);
  private final CRC32C sum = new CRC32C();

  // The monitor guards these, and changes of the file. It is not held during an fsync.
  private final ByteBuffer commitBytes = ByteBuffer.allocateDirect(COMMITS_BYTES);
  private Commits commits = Commits.NONE;

  private DiskFile file;
  private State written;
  private int writtenCrc;

  StateCopy(Disk disk, StateCopyOptions options) {
    this.disk = disk;
    this.path = options.file().toAbsolutePath();
    this.bootId = options.bootId();
    this.forced = options.forced();
    this.place = options.place();
    this.nowMillis = options.nowMillis();
  }

  Path path() {
    return path;
  }

  /** See {@link StateCopyOptions#forced}. */
  boolean isForced() {
    return forced;
  }

  /** See {@link StateCopyOptions#nowMillis}. */
  long nowMillis() {
    return nowMillis;
  }

  boolean exists() throws IOException {
    return disk.list(path.getParent()).contains(path.getFileName().toString());
  }

  /** Whether {@link #write} has succeeded, so that the file must be kept up to date. */
  boolean isOpen() {
    return file != null;
  }

  /** Returns nothing if the file is missing or damaged. */
  Optional<Content> read() throws IOException {
    ByteBuffer in;
    try (DiskFile opened = disk.open(path, false)) {
      in = ByteBuffer.allocate(Math.clamp(opened.size(), FILE_BYTES_MIN, FILE_BYTES_MAX));
      opened.read(in, 0);
    } catch (IOException unreadable) {
      FileErrors.requireDamage(unreadable);
      return Optional.empty();
    }
    int crc = in.position(STATE_AT).getInt();
    int count = in.getInt();
    long end = STATE_AT + STATE_FIXED_BYTES + 16L * count;
    if (count < 1 || end > in.limit() || crc != crc(in, STATE_AT + 4, (int) end)) {
      return Optional.empty();
    }
    if (in.getLong() != MAGIC) {
      return Optional.empty();
    }
    State state = getState(in, count);
    Mark atState = getMark(in);
    Mark mark = getMark(in.position(0));
    long boot = in.getLong();
    boolean intact = in.getInt() == crc && in.getInt() == crc(in, 0, MARK_BYTES - 4);
    if (in.getInt(MARK_BYTES + 4) == crc(in, 0, MARK_BYTES + 4)) {
      mark = new Mark(mark.offset, mark.lastIndex, mark.commit, in.getInt(MARK_BYTES));
    }
    boolean current = intact && (boot == CLOSED || (boot == bootId && boot != 0));
    mark = intact ? mark : atState;
    EntryId origin = CommitMark.decode(in, PLACE_AT);
    boolean copied =
        intact && place.isCopyOf(new StateCopyOptions.Place(origin.index(), origin.term()));
    Commits found =
        new Commits(
            CommitMark.decode(in, COMMITS_AT).max(committedAt(mark, state)),
            CommitMark.decode(in, COMMITS_AT + CommitMark.SLOT_BYTES));
    return Optional.of(new Content(state, mark, current, copied, found));
  }

  private static EntryId committedAt(Mark mark, State state) {
    long index = Math.min(mark.commit, mark.lastIndex);
    return state.terms.reversed().stream()
        .filter(start -> start.index() <= index)
        .findFirst()
        .map(start -> new EntryId(index, start.term()))
        .orElse(EntryId.NONE);
  }

  synchronized Commits commits() {
    return commits;
  }

  /** Keeps the later entries. They are written at once if the file is open. */
  synchronized void note(EntryId own, EntryId reported) throws IOException {
    Commits later = new Commits(commits.own.max(own), commits.reported.max(reported));
    if (!later.equals(commits)) {
      replace(later);
    }
  }

  synchronized void replace(Commits newCommits) throws IOException {
    commits = newCommits;
    if (file != null) {
      file.write(encode(commitBytes.clear(), 0, commits), COMMITS_AT);
    }
  }

  private static ByteBuffer encode(ByteBuffer out, int at, Commits commits) {
    CommitMark.encode(out, at, commits.own);
    return CommitMark.encode(out, at + CommitMark.SLOT_BYTES, commits.reported);
  }

  /** Fsyncs the open file. */
  void force() throws IOException {
    file.force();
  }

  private static State getState(ByteBuffer in, int count) {
    List<SegmentedLog.Position> terms = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      terms.add(new SegmentedLog.Position(in.getLong(), in.getLong()));
    }
    return new State(
        in.getLong(), in.getLong(), in.getLong(), in.getLong(), in.getInt(), in.getInt(), terms);
  }

  private static Mark getMark(ByteBuffer in) {
    return new Mark(in.getLong(), in.getLong(), in.getLong());
  }

  /** Writes the mark. If the state has changed, this also writes and fsyncs it. */
  void write(State state, Mark mark) throws IOException {
    if (state.equals(written)) {
      file.write(encode(mark, bootId), 0);
    } else {
      writeFrom(0, state, mark);
    }
  }

  /** Writes and fsyncs the file from this offset on. */
  private void writeFrom(int from, State state, Mark mark) throws IOException {
    ByteBuffer out = encode(state, mark);
    boolean opens = file == null;
    synchronized (this) {
      if (opens) {
        file = exists() ? disk.open(path, true) : disk.create(path);
      }
      file.write(encode(out, COMMITS_AT, commits).position(from), from);
    }
    file.force();
    if (opens) {
      disk.syncDirectory(path.getParent());
    }
    written = state;
  }

  /**
   * Writes the copy of a WAL that is damaged or too old, before the file is open. The present copy
   * may be the only evidence of that, so it is replaced atomically unless the disk is full.
   */
  void writeRepaired(State state, Mark mark) throws IOException {
    Path next = path.resolveSibling(path.getFileName() + ".new");
    try {
      synchronized (this) {
        file = disk.create(next);
        file.write(encode(encode(state, mark), COMMITS_AT, commits), 0);
      }
      file.force();
    } catch (IOException e) {
      if (!FileErrors.isDiskFull(e)) {
        throw e;
      }
      close();
      disk.delete(next);
      // A new mark is void beside the old state, so the old one stays until the state is durable.
      writeFrom(COMMITS_AT, state, mark);
      file.write(encode(mark, bootId), 0);
      file.force();
      return;
    }
    disk.rename(next, path);
    disk.syncDirectory(path.getParent());
    written = state;
  }

  /** Returns the whole file, except for the commits. */
  private ByteBuffer encode(State state, Mark mark) {
    int end = STATE_AT + STATE_FIXED_BYTES + 16 * state.terms.size();
    ByteBuffer out = ByteBuffer.allocate(Math.max(end, FILE_BYTES_MIN));
    out.position(STATE_AT + 4).putInt(state.terms.size()).putLong(MAGIC);
    state.terms.forEach(start -> out.putLong(start.term()).putLong(start.index()));
    out.putLong(state.term).putLong(state.vote).putLong(state.lostTerm).putLong(state.sequence);
    out.putInt(state.tag).putInt(state.fileBytes);
    out.putLong(mark.offset).putLong(mark.lastIndex).putLong(mark.commit);
    writtenCrc = crc(out, STATE_AT + 4, end);
    out.putInt(STATE_AT, writtenCrc).position(0).put(encode(mark, bootId)).position(0);
    return CommitMark.encode(out, PLACE_AT, new EntryId(place.boot(), place.inode()));
  }

  /** Writes the last mark, which stays current whatever happens to the machine. */
  void writeClosed(Mark mark) throws IOException {
    file.write(encode(mark, CLOSED), 0);
    file.force();
  }

  /** Whether the file still has what was last written. */
  boolean isIntact(Mark mark) throws IOException {
    return read()
        .filter(found -> found.state.equals(written) && found.mark.equals(mark))
        .isPresent();
  }

  /** Deletes a file that cannot be kept up to date. */
  void delete() throws IOException {
    close();
    disk.delete(path);
    disk.syncDirectory(path.getParent());
  }

  private ByteBuffer encode(Mark mark, long boot) {
    markBytes.clear().putLong(mark.offset).putLong(mark.lastIndex).putLong(mark.commit);
    markBytes.putLong(boot).putInt(writtenCrc);
    markBytes.putInt(crc(markBytes, 0, MARK_BYTES - 4)).putInt(mark.chain);
    return markBytes.putInt(crc(markBytes, 0, MARK_BYTES + 4)).flip();
  }

  private int crc(ByteBuffer bytes, int from, int to) {
    sum.reset();
    sum.update(bytes.slice(from, to - from));
    return (int) sum.getValue();
  }

  /** The next {@link #write} opens the file again. */
  @Override
  public synchronized void close() throws IOException {
    DiskFile opened = file;
    file = null;
    written = null;
    if (opened != null) {
      opened.close();
    }
  }
}
