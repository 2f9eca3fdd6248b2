package io.kvorum.raft.log;

import io.kvorum.files.FailPoint;
import io.kvorum.raft.Entry;
import io.kvorum.raft.HardState;
import io.kvorum.raft.log.DiskIndex.Segment;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;

/**
 * Writes records to the current segment file and goes on to the next one. Used by one thread at a time.
 *
 * <p>Going on to the next file takes three steps, each with two fsyncs that overlap. Nothing in the new file is acknowledged before the third has ended.
 *
 * <ol>
 *   <li>{@link #roll} fsyncs the old file and the header of the prepared one, and then gives that its name.
 *   <li>{@link #force} fsyncs the directory and the first records.
 *   <li>It then fsyncs an end mark in the old file, and the {@link StateCopy}.
 * </ol>
 *
 * A crash that loses the name leaves the old file as the last one, with all its records. Otherwise the header says where those end. So a file that
 * has a successor is durable as a whole, and an end mark without a successor means that a file is missing.
 */
final class SegmentWriter implements Closeable {
  /** Told where records of entries went. */
  interface Listener {
    void wrote(Segment segment, long offset, long firstIndex);

    void rolled(Segment segment);

    /** An fsync has ended, or two that overlapped. */
    void synced();
  }

  /** Where the writing goes on. */
  record Position(Segment segment, DiskFile file, int fileBytes, long writtenBytes, long offset, int chain, HardState state, long lastIndex, long lastTerm) {}

  private static final int RECORD_BYTES_MAX = 1 << 20;
  private static final int BUFFER_BYTES_MIN = 64 << 10;
  private static final int END_BYTES = RecordFormat.recordBytes(0);

  private final Path directory;
  private final LogOptions options;
  private final FailPoint failPoint;
  private final SpareFiles spares;
  private final Listener listener;
  private final ZeroFill zeros = new ZeroFill();

  private Segment segment;
  private DiskFile file;
  private int fileBytes;
  /** The blocks of the file may be allocated but never written from here on. */
  private long writtenBytes;
  private long offset;
  private int chain;
  private long forced;
  private int forcedChain;
  private HardState state;
  private long lastIndex;
  private long lastTerm;
  private boolean markIsLast;
  private volatile long roomBytes;

  /** The previous file until it has its end mark, and otherwise null. */
  private Position previous;

  private ByteBuffer buffer = ByteBuffer.allocateDirect(BUFFER_BYTES_MIN);
  private long bufferOffset;

  SegmentWriter(Path directory, LogOptions options, SpareFiles spares, Listener listener, Position position) {
    this.directory = directory;
    this.options = options;
    this.failPoint = options.failPoint();
    this.spares = spares;
    this.listener = listener;
    at(position);
  }

  private void at(Position position) {
    segment = position.segment;
    file = position.file;
    fileBytes = position.fileBytes;
    writtenBytes = position.writtenBytes;
    offset = position.offset;
    chain = position.chain;
    forced = position.offset;
    forcedChain = chain;
    state = position.state;
    lastIndex = position.lastIndex;
    lastTerm = position.lastTerm;
    markIsLast = false;
    bufferOffset = offset;
    buffer.clear();
    requestSpare();
  }

  /** What was left of the current file at the last force. Any thread. */
  long roomBytes() {
    return roomBytes;
  }

  long lastIndex() {
    return lastIndex;
  }

  /** Newest hard state that was written. */
  HardState state() {
    return state;
  }

  Segment segment() {
    return segment;
  }

  int fileBytes() {
    return fileBytes;
  }

  long lastTerm() {
    return lastTerm;
  }

  /** The offset up to which the current file is durable. */
  long forced() {
    return forced;
  }

  /** The checksum of the record that ends at {@link #forced}. */
  int forcedChain() {
    return forcedChain;
  }

  /** Writes entries that follow the last one, in as many records as they need. */
  void entries(List<Entry> entries) throws IOException {
    int from = 0;
    while (from < entries.size()) {
      int payload = RecordFormat.ENTRIES_HEADER_BYTES + entryBytes(entries.get(from));
      makeRoom(payload);
      int to = from + 1;
      while (to < entries.size()) {
        int more = payload + entryBytes(entries.get(to));
        if (more > RECORD_BYTES_MAX || !fits(more)) {
          break;
        }
        payload = more;
        to++;
      }
      long at = offset;
      int start = begin(payload);
      buffer.putLong(entries.get(from).index()).putInt(to - from);
      for (Entry entry : entries.subList(from, to)) {
        RecordFormat.putEntry(buffer, entry);
      }
      finish(start, RecordFormat.Type.ENTRIES);
      listener.wrote(segment, at, entries.get(from).index());
      Entry last = entries.get(to - 1);
      lastIndex = last.index();
      lastTerm = last.term();
      from = to;
    }
  }

  void truncate(long index, long term) throws IOException {
    makeRoom(16);
    int start = begin(16);
    buffer.putLong(index).putLong(term);
    finish(start, RecordFormat.Type.TRUNCATE);
    lastIndex = index;
    lastTerm = term;
  }

  void state(HardState newState) throws IOException {
    makeRoom(24);
    int start = begin(24);
    RecordFormat.putState(buffer, newState);
    finish(start, RecordFormat.Type.STATE);
    state = newState;
  }

  /**
   * Writes the hard state once more after a force, without forcing it: it says that everything before it was durable, so that damage there is never
   * taken for a torn tail. Cheap enough for
   * each moment of rest.
   */
  void mark(HardState newState) throws IOException {
    boolean due = markIsLast ? !newState.equals(state) : offset == forced;
    if (due) {
      state(newState);
      leaveSectorBoundary();
      markIsLast = true;
      flush();
    }
  }

  /** Makes everything that was written durable, and then runs {@code stateCopy}. */
  void force(Disk.Sync stateCopy) throws IOException {
    requestSpare();
    if (previous == null) {
      forceRecords();
      stateCopy.run();
      return;
    }
    overlap(this::forceRecords, () -> options.disk().syncDirectory(directory));
    writeEnd(previous.file, previous.segment, previous.offset, previous.chain);
    overlap(stateCopy, previous.file::force);
    previous.file.close();
    previous = null;
  }

  private void overlap(Disk.Sync first, Disk.Sync second) throws IOException {
    options.disk().overlap(first, second);
    listener.synced();
  }

  private void forceRecords() throws IOException {
    leaveSectorBoundary();
    flush();
    if (forced < offset) {
      long target = Math.min(fileBytes, zeros.target(offset - forced, offset, writtenBytes));
      zeros.write(file, Math.max(offset, writtenBytes), target);
      writtenBytes = target;
      long began = System.nanoTime();
      failPoint.reached("raft.log.before-sync");
      file.force();
      options.observer().synced(offset - forced, System.nanoTime() - began);
      forced = offset;
      forcedChain = chain;
      failPoint.reached("raft.log.after-sync");
      listener.synced();
    }
  }

  /** Begins a new file at once; {@code reset} makes the older ones void. {@link #force} must follow. */
  void roll(boolean reset, long baseIndex, long baseTerm, HardState newState, int needed) throws IOException {
    if (previous != null) {
      force(() -> {});
    }
    leaveSectorBoundary();
    flush();
    failPoint.reached("raft.log.before-roll");
    state = newState;
    long sequence = segment.sequence() + 1;
    SegmentHeader header = new SegmentHeader(sequence, options.identities().getAsLong(), reset ? 0 : offset, reset ? 0 : chain, baseIndex, baseTerm, state, reset);
    SpareFiles.Spare spare = spares.take(nextBytes(), needed);
    spare.file().write(header.encode(), 0);
    overlap(this::forceRecords, spare.file()::force);
    previous = new Position(segment, file, fileBytes, writtenBytes, offset, chain, state, lastIndex, lastTerm);
    at(name(directory, options, spare, header));
    listener.rolled(segment);
    failPoint.reached("raft.log.after-roll");
  }

  /** Makes a new segment file durable under its name. */
  static Position begin(Path directory, LogOptions options, SpareFiles spares, SegmentHeader header, int wanted, int needed) throws IOException {
    SpareFiles.Spare spare = spares.take(wanted, needed);
    spare.file().write(header.encode(), 0);
    spare.file().force();
    Position position = name(directory, options, spare, header);
    options.disk().syncDirectory(directory);
    return position;
  }

  private static Position name(Path directory, LogOptions options, SpareFiles.Spare spare, SegmentHeader header) throws IOException {
    options.failPoint().reached("raft.log.before-rename");
    Path path = directory.resolve(SegmentHeader.fileName(header.sequence()));
    options.disk().rename(spare.path(), path);
    return new Position(
        new Segment(path, header), spare.file(), spare.bytes(), spare.writtenBytes(), SegmentHeader.BYTES, header.seed(), header.hardState(), header.baseIndex(), header.baseTerm());
  }

  private static void writeEnd(DiskFile file, Segment segment, long offset, int chain) throws IOException {
    ByteBuffer end = ByteBuffer.allocate(END_BYTES).position(RecordFormat.HEADER_BYTES);
    RecordFormat.finish(end, 0, RecordFormat.Type.END, segment.header().tag(), chain, (int) offset);
    file.write(end.flip(), offset);
  }

  /** Makes the end mark of a file durable, in case a crash has come before the end of step 3. */
  static void completeRoll(Disk disk, Segment previous, SegmentHeader next) throws IOException {
    try (SegmentReader reader = SegmentReader.open(disk, previous);
        DiskFile file = disk.open(previous.path(), true)) {
      if (!reader.read(next.previousEnd())) {
        writeEnd(file, previous, next.previousEnd(), next.previousCrc());
      }
      file.force();
    }
  }

  /** A copy of the log whose end lies in a sector of zeros would look as if the disk had lost that sector. */
  private void leaveSectorBoundary() throws IOException {
    // The state record can end in the next sector with a commit index of 0, so this runs at most twice.
    while (endsWithEmptySector() && fits(24)) {
      state(state);
    }
  }

  private boolean endsWithEmptySector() {
    int sectorAt = buffer.position() - (int) (offset % LogAgreement.SECTOR_BYTES);
    return sectorAt > 0 && RecordFormat.isZero(buffer, sectorAt, buffer.position());
  }

  private int nextBytes() {
    return (int) Math.min(options.segmentBytes(), Math.max(options.firstSegmentBytes(), fileBytes * 4L));
  }

  private void requestSpare() {
    roomBytes = fileBytes - offset;
    if (offset > fileBytes / 4) {
      spares.request(nextBytes());
    }
  }

  private boolean fits(int payload) {
    return offset + RecordFormat.recordBytes(payload) + END_BYTES <= fileBytes;
  }

  private void makeRoom(int payload) throws IOException {
    if (!fits(payload)) {
      int needed = Math.max(options.firstSegmentBytes(), SegmentHeader.BYTES + RecordFormat.recordBytes(payload) + END_BYTES);
      roll(false, lastIndex, lastTerm, state, needed);
    }
  }

  /** Opens a record in the buffer; its payload is to follow. */
  private int begin(int payload) throws IOException {
    int bytes = RecordFormat.recordBytes(payload);
    if (buffer.remaining() < bytes && buffer.position() >= RECORD_BYTES_MAX) {
      flush();
    }
    if (buffer.remaining() < bytes) {
      ByteBuffer larger = ByteBuffer.allocateDirect(Math.max(buffer.position() + bytes, Math.min(buffer.capacity() * 2, 2 * RECORD_BYTES_MAX)));
      buffer = larger.put(buffer.flip());
    }
    int start = buffer.position();
    buffer.position(start + RecordFormat.HEADER_BYTES);
    return start;
  }

  private void finish(int start, RecordFormat.Type type) {
    chain = RecordFormat.finish(buffer, start, type, segment.header().tag(), chain, (int) forced);
    offset += buffer.position() - start;
    markIsLast = false;
  }

  private void flush() throws IOException {
    if (buffer.position() > 0) {
      failPoint.reached("raft.log.before-write");
      long began = System.nanoTime();
      file.write(buffer.flip(), bufferOffset);
      options.observer().written(System.nanoTime() - began);
    }
    bufferOffset = offset;
    buffer.clear();
    if (buffer.capacity() > 4 * RECORD_BYTES_MAX) {
      buffer = ByteBuffer.allocateDirect(RECORD_BYTES_MAX);
    }
  }

  private static int entryBytes(Entry entry) {
    return RecordFormat.ENTRY_HEADER_BYTES + entry.data().length;
  }

  @Override
  public void close() throws IOException {
    file.close();
    if (previous != null) {
      previous.file.close();
    }
  }
}
