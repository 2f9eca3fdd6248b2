package io.kvorum.raft.log;

import io.kvorum.files.FileErrors;
import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.HardState;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * The WAL of a stopped member, for the offline commands. It writes nothing, and reads past damage:
 * the entries in damaged records and missing files are {@link #missing}, and all others can be
 * read. A torn write at the end is left out, as at a start. It holds one file at a time in memory.
 */
public final class ReadOnlyLog {
  private static final int BLOCK_BYTES = 4 << 10;
  private static final int READ_BYTES = 1 << 20;
  private static final int ALIGNMENT = 8;

  /** The entries from {@code first} to {@code last}, inclusive. */
  public record Range(long first, long last) {}

  /** Entries in consecutive intact records, of which the first begins at the offset. */
  private record Run(Path file, int offset, long last) {}

  private final EntryId mark;

  /** The key is the index of a run's first entry. */
  private final NavigableMap<Long, Run> runs = new TreeMap<>();

  /** The term that begins at each index. */
  private final NavigableMap<Long, Long> terms = new TreeMap<>(Map.of(0L, 0L));

  private HardState state = HardState.EMPTY;
  private long baseIndex;
  private long lastIndex;
  private boolean endLost;

  /** While the files are scanned: whether something unreadable lies behind the last entry. */
  private boolean broken;

  private ReadOnlyLog(EntryId mark) {
    this.mark = mark;
  }

  /** Scans all files. A directory that does not exist is an empty log. */
  public static ReadOnlyLog open(Path directory) throws IOException {
    Disk disk = new FileDisk();
    ReadOnlyLog log = new ReadOnlyLog(CommitMark.read(disk, directory));
    List<Long> numbers =
        disk.list(directory).stream()
            .map(SegmentHeader::sequenceOf)
            .filter(number -> number >= 0)
            .sorted()
            .toList();
    for (int i = 0; i < numbers.size(); i++) {
      log.broken |= i > 0 && numbers.get(i) != numbers.get(i - 1) + 1;
      Path file = directory.resolve(SegmentHeader.fileName(numbers.get(i)));
      try (Arena arena = Arena.ofConfined()) {
        log.scan(file, read(file, arena), i == 0, i == numbers.size() - 1);
      }
    }
    return log;
  }

  /** A block with a read error becomes zeros, which no checksum accepts. */
  private static ByteBuffer read(Path file, Arena arena) throws IOException {
    try (FileChannel channel = FileChannel.open(file)) {
      ByteBuffer bytes = arena.allocate(Files.size(file)).asByteBuffer();
      for (int at = 0, read = 0; at < bytes.limit() && read >= 0; at += read) {
        try {
          read = channel.read(bytes.slice(at, Math.min(READ_BYTES, bytes.limit() - at)), at);
        } catch (IOException unreadable) {
          FileErrors.requireDamage(unreadable);
          read = BLOCK_BYTES - at % BLOCK_BYTES;
        }
      }
      return bytes;
    }
  }

  private void scan(Path file, ByteBuffer bytes, boolean oldest, boolean newest)
      throws IOException {
    Optional<SegmentHeader> header = header(bytes, file);
    header.ifPresent(found -> begin(found, oldest));
    int at = nextRecord(bytes, SegmentHeader.BYTES, header.map(SegmentHeader::tag));
    // Records from an earlier use of the file lie behind those of this use.
    Optional<Integer> tag = at < 0 ? Optional.empty() : Optional.of(RecordFormat.tag(bytes, at));
    endLost = header.isEmpty() && at < 0;
    boolean continues = false;
    for (int expected = SegmentHeader.BYTES; at >= 0; at = nextRecord(bytes, expected, tag)) {
      if (at != expected) {
        if (newest && mark.index() <= lastIndex && !wasDurable(bytes, expected, tag)) {
          return;
        }
        broken = true;
        continues = false;
      }
      ByteBuffer payload = payload(bytes, at);
      switch (RecordFormat.type(bytes, at)) {
        case ENTRIES -> {
          append(file, at, payload, continues);
          continues = true;
        }
        case STATE -> {
          HardState next = RecordFormat.getState(payload);
          dropIfOverwritten(next.term());
          state = next;
        }
        case TRUNCATE -> {
          continueAfter(payload.getLong(), payload.getLong());
          continues = false;
        }
        case END -> {
          endLost = true;
          return;
        }
      }
      expected = end(bytes, at);
    }
    broken = true;
  }

  private static Optional<SegmentHeader> header(ByteBuffer bytes, Path file) throws IOException {
    try {
      return Optional.of(SegmentHeader.decode(bytes, file));
    } catch (LogCorruptException damaged) {
      return Optional.empty();
    }
  }

  private void begin(SegmentHeader header, boolean oldest) {
    if (oldest || header.reset()) {
      runs.clear();
      baseIndex = header.baseIndex();
    }
    continueAfter(header.baseIndex(), header.baseTerm());
    state = header.hardState();
  }

  /** Notes that the log ended with this entry at this place in the files. */
  private void continueAfter(long index, long term) {
    dropIfOverwritten(term);
    dropAfter(index);
    baseIndex = Math.min(baseIndex, index);
    lastIndex = index;
    terms.put(index, term);
  }

  /** Another leader may have replaced the uncommitted entries within the unreadable part. */
  private void dropIfOverwritten(long nextTerm) {
    if (broken && nextTerm != term(lastIndex)) {
      dropAfter(Math.max(state.commit(), baseIndex));
    }
    broken = false;
  }

  private void dropAfter(long index) {
    terms.tailMap(index, false).clear();
    runs.tailMap(index, false).clear();
    if (!runs.isEmpty()) {
      Run run = runs.lastEntry().getValue();
      runs.put(runs.lastKey(), new Run(run.file, run.offset, Math.min(run.last, index)));
    }
  }

  private void append(Path file, int offset, ByteBuffer payload, boolean continues) {
    long first = payload.getLong();
    int count = payload.getInt();
    if (count == 0 || (RecordFormat.entryTerm(payload) < term(lastIndex) && first <= lastIndex)) {
      // These entries are from an earlier use of a file that has lost its header.
      return;
    }
    dropIfOverwritten(RecordFormat.entryTerm(payload));
    Map.Entry<Long, Run> previous = runs.lastEntry();
    lastIndex = first + count - 1;
    if (continues && previous != null && previous.getValue().last == first - 1) {
      runs.put(previous.getKey(), new Run(file, previous.getValue().offset, lastIndex));
    } else {
      dropAfter(first - 1);
      runs.put(first, new Run(file, offset, lastIndex));
    }
    for (long index = first; index <= lastIndex; index++) {
      if (RecordFormat.entryTerm(payload) != term(index)) {
        terms.put(index, RecordFormat.entryTerm(payload));
      }
      RecordFormat.skipEntry(payload);
    }
  }

  /** Whether a later record proves that the bytes at an offset were not part of a torn write. */
  private static boolean wasDurable(ByteBuffer bytes, int offset, Optional<Integer> tag) {
    for (int at = nextRecord(bytes, offset, tag);
        at >= 0;
        at = nextRecord(bytes, end(bytes, at), tag)) {
      if (RecordFormat.forced(bytes, at) > offset) {
        return true;
      }
    }
    return false;
  }

  /** Returns the offset of the first intact record from this offset on, or -1. */
  private static int nextRecord(ByteBuffer bytes, int from, Optional<Integer> tag) {
    for (int at = from; at <= bytes.limit() - RecordFormat.HEADER_BYTES; at += ALIGNMENT) {
      if ((tag.isEmpty() || tag.get() == RecordFormat.tag(bytes, at)) && isIntact(bytes, at)) {
        return at;
      }
    }
    return -1;
  }

  private static boolean isIntact(ByteBuffer bytes, int at) {
    int length = RecordFormat.length(bytes, at);
    return length >= 0
        && length <= bytes.limit() - at - RecordFormat.HEADER_BYTES
        && RecordFormat.type(bytes, at) != null
        && RecordFormat.storedCrc(bytes, at) == RecordFormat.crc(bytes, at, length);
  }

  private static ByteBuffer payload(ByteBuffer bytes, int at) {
    return bytes.slice(at + RecordFormat.HEADER_BYTES, RecordFormat.length(bytes, at));
  }

  private static int end(ByteBuffer bytes, int at) {
    return at + RecordFormat.recordBytes(RecordFormat.length(bytes, at));
  }

  public long firstIndex() {
    return baseIndex + 1;
  }

  public long lastIndex() {
    return lastIndex;
  }

  /** Returns the term of an entry that is not missing, or of the one before the first. */
  public long term(long index) {
    return terms.floorEntry(index).getValue();
  }

  /** Returns the newest intact hard state. Its commit index lies within the log. */
  public HardState hardState() {
    boolean marked = mark.index() <= lastIndex && term(mark.index()) == mark.term();
    long commit = Math.max(Math.max(state.commit(), baseIndex), marked ? mark.index() : 0);
    return new HardState(state.term(), state.vote(), Math.min(commit, lastIndex));
  }

  /** Returns the newest entry that the member is known to have applied. The log may lack it. */
  public long appliedIndex() {
    return mark.index();
  }

  /** Whether the newest file is gone, so that an unknown number of entries is missing. */
  public boolean isEndLost() {
    return endLost;
  }

  /** Returns the entries between two indexes, inclusive, that cannot be read. */
  public List<Range> missing(long from, long to) {
    List<Range> missing = new ArrayList<>();
    long next = from;
    for (Map.Entry<Long, Run> run : runs.headMap(to, true).entrySet()) {
      if (run.getKey() > next) {
        missing.add(new Range(next, run.getKey() - 1));
      }
      next = Math.max(next, run.getValue().last + 1);
    }
    if (next <= to) {
      missing.add(new Range(next, to));
    }
    return missing;
  }

  /** Visits the entries between two indexes, inclusive, in order. It skips the missing ones. */
  public void forEach(long from, long to, Consumer<Entry> visitor) throws IOException {
    for (Map.Entry<Long, Run> found : runs.headMap(to, true).entrySet()) {
      Run run = found.getValue();
      long last = Math.min(run.last, to);
      if (from <= last) {
        try (Arena arena = Arena.ofConfined()) {
          visit(run, read(run.file, arena), Math.max(from, found.getKey()), last, visitor);
        }
      }
    }
  }

  private static void visit(Run run, ByteBuffer bytes, long from, long to, Consumer<Entry> visitor)
      throws LogCorruptException {
    long next = from;
    for (int at = run.offset; next <= to; at = end(bytes, at)) {
      if (at > bytes.limit() - RecordFormat.HEADER_BYTES || !isIntact(bytes, at)) {
        throw new LogCorruptException(run.file, at, "a record can no longer be read");
      }
      if (RecordFormat.type(bytes, at) != RecordFormat.Type.ENTRIES) {
        continue;
      }
      ByteBuffer payload = payload(bytes, at);
      long index = payload.getLong();
      for (int left = payload.getInt(); left > 0 && next <= to; left--, index++) {
        if (index == next) {
          visitor.accept(RecordFormat.getEntry(payload, next++));
        } else {
          RecordFormat.skipEntry(payload);
        }
      }
    }
  }
}
