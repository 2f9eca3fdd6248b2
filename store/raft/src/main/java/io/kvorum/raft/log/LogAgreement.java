package io.kvorum.raft.log;

import io.kvorum.raft.HardState;
import io.kvorum.raft.log.DiskIndex.Segment;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Tells contradictions from damage. Only {@link #distrust} changes a file. Damage destroys records,
 * but it never produces intact ones. Files that are intact and do not fit together come from
 * different logs, and only a person knows which of them count. Or they come from different times of
 * one log, which a member can repair if it has peers.
 *
 * <p>The {@link StateCopy} names the last durable record by its offset and checksum, and each
 * file's header names the last record of the previous file. The checksums are chained, so finding
 * such a record proves that the whole file up to there is the same.
 */
public final class LogAgreement {
  static final int SECTOR_BYTES = 512;

  /** This stands in for a wrong clock. No cluster has so many elections before a restore. */
  private static final long TERM_STEP = 1 << 20;

  /**
   * A clock that is at most this far behind the term counts as right. The step would put the term
   * ahead of all clocks, so that the next member that is restored could not get above it.
   */
  private static final long CLOCK_SKEW_MILLIS_MAX = 60_000;

  private static final String FOREIGN =
      ". They come from different members, or from copies that have both been used. Check"
          + " --data-dir, --wal-dir and their mounts";

  /** The advice for a data directory that is older than its WAL, and that peers cannot replace. */
  public static final String OLDER_DATA =
      ". The data directory is an earlier copy. Put the current one back, or put back the WAL that"
          + " belongs to this copy. If neither exists, replace this member while the others have a"
          + " quorum, or restore a backup";

  /** How a file relates to a record that it should have. */
  private enum Fit {
    SAME,
    OTHER_RECORDS,
    ENDS_EARLIER,
    DAMAGED
  }

  private record Comparison(Fit fit, long lastIndex) {}

  private final Disk disk;
  private final Path directory;
  private final StateCopy copy;
  private final Optional<StateCopy.Content> known;
  private final List<Long> numbers;

  /**
   * How the WAL relates to the last record that the state copy knows.
   *
   * @param hasEnd whether it has that record, which proves that they belong together
   * @param older the evidence that it is an earlier state of that log
   */
  public record Verdict(boolean hasEnd, Optional<String> older) {
    static final Verdict UNPROVEN = new Verdict(false, Optional.empty());
  }

  /**
   * What the headers say about a checkpoint.
   *
   * @param continued whether they show a file for each entry after it
   * @param droppedIndex the log has deliberately dropped the entries up to this one, which the
   *     checkpoint may lack
   */
  public record Reach(boolean continued, long droppedIndex) {}

  /** The files with an intact header, by their numbers. */
  private final NavigableMap<Long, Segment> files = new TreeMap<>();

  /** Reads the headers of a WAL and the second copy of its state. */
  public LogAgreement(Path directory, StateCopyOptions copy) throws IOException {
    this(new FileDisk(), directory, new StateCopy(new FileDisk(), copy));
  }

  LogAgreement(Disk disk, Path directory, StateCopy copy) throws IOException {
    this.disk = disk;
    this.directory = directory;
    this.copy = copy;
    this.known = copy.read();
    this.numbers = SegmentHeader.sequences(disk, directory);
    for (long number : numbers) {
      DamagedLogScan.withIntactHeader(disk, directory, number)
          .ifPresent(file -> files.put(number, file));
    }
  }

  /** Refuses a WAL that is not the one of the state copy. */
  public Verdict requireSameLog() throws IOException {
    if (known.isEmpty() || numbers.isEmpty()) {
      return Verdict.UNPROVEN;
    }
    StateCopy.State state = known.get().state();
    StateCopy.Mark mark = known.get().mark();
    boolean laterFileMissing = numbers.getLast() < state.sequence();
    Segment file = files.get(laterFileMissing ? numbers.getLast() : state.sequence());
    if (file == null) {
      return Verdict.UNPROVEN;
    }
    boolean otherFile = !laterFileMissing && file.header().tag() != state.tag();
    // A repair writes the copy before it begins its file, or replaces its own unused one.
    if (mark.offset() == SegmentHeader.BYTES
        && (laterFileMissing || (otherFile && file.header().followsDamage()))) {
      return Verdict.UNPROVEN;
    }
    Comparison found =
        compare(file, laterFileMissing ? Long.MAX_VALUE : mark.offset(), mark.chain());
    if (otherFile || (found.fit == Fit.OTHER_RECORDS && !laterFileMissing)) {
      throw new LogContradictionException(
          file.path() + " is not the WAL file that " + copy.path() + " describes" + FOREIGN);
    }
    // Damage leaves the commit mark ahead of the records. A file durably announces its successor
    // before the state copy names that one.
    if (found.fit == Fit.ENDS_EARLIER
        && CommitMark.read(disk, directory).index() <= found.lastIndex
        && !(laterFileMissing && hasRepairedDamage(file))) {
      return new Verdict(
          false,
          Optional.of(
              "the WAL file %s, which ends at entry %d, is older than %s, which knows entry %d"
                  .formatted(file.path(), found.lastIndex, copy.path(), mark.lastIndex())));
    }
    return new Verdict(found.fit == Fit.SAME, Optional.empty());
  }

  /** Returns the evidence that the state copy is from an earlier moment than the WAL. */
  public Optional<String> olderCopy() throws IOException {
    if (known.isEmpty()) {
      return Optional.empty();
    }
    StateCopy.Content content = known.get();
    // The mark covers an entry before that is applied, and before the next batch is written. So a
    // mark that has lost no write cannot lag.
    boolean exact = content.current() || content.copied();
    long applied = exact ? CommitMark.read(disk, directory).index() : 0;
    long marked = content.mark().lastIndex();
    for (Segment file : files.tailMap(content.state().sequence()).values()) {
      if (outdates(file, content)
          || (exact && hasSecondBatch(file, content))
          || (applied > marked && compare(file, Long.MAX_VALUE, 0).lastIndex >= applied)) {
        return Optional.of(copy.path() + " is older than the WAL file " + file.path());
      }
    }
    return Optional.empty();
  }

  /**
   * Notes durably that the files were restored, so that the member may have forgotten terms, votes
   * and entries of which neither has a trace. Its {@link SegmentedLog#lostTerm} must cover them
   * all.
   *
   * @return false if there is no state copy that could keep this note
   */
  public boolean distrust() throws IOException {
    if (known.isEmpty()) {
      return false;
    }
    LogSalvage scan = new LogSalvage(known.get(), LogOptions.defaults());
    DamagedLogScan.run(disk, directory, _ -> 0, scan);
    StateCopy.State state = known.get().state();
    long term = scan.state().term();
    long now = copy.nowMillis();
    long bound = term - now > CLOCK_SKEW_MILLIS_MAX ? term + TERM_STEP : Math.max(now, term);
    long lostTerm = Math.max(bound, state.lostTerm());
    try (copy) {
      copy.replace(known.get().commits());
      copy.writeRepaired(state.withLostTerm(lostTerm), known.get().mark());
    }
    return true;
  }

  /** A repair begins a file without announcing it in this one. Its damage is then still there. */
  private boolean hasRepairedDamage(Segment last) throws IOException {
    try {
      new LogRecovery(disk, directory, new RecoveredLog(0, SyncObserver.NONE)).run();
      // The copy's first entry moves with each new file, so an older WAL reaches back to it.
      long base = Math.min(files.firstEntry().getValue().header().baseIndex(), lowestTruncation());
      return last.header().followsDamage() || base > known.get().state().terms().getFirst().index();
    } catch (LogCorruptException damaged) {
      return true;
    }
  }

  /** Compares the start of the log with the checkpoint at this index. */
  public Reach reach(long index) throws IOException {
    Segment oldest = numbers.isEmpty() ? null : files.get(numbers.getFirst());
    boolean reaches = oldest != null && oldest.header().baseIndex() <= index;
    long dropped =
        reaches ? 0 : known.map(content -> content.state().terms().getFirst().index()).orElse(0L);
    // A log drops a file only after the state copy has moved on to a later one.
    if (oldest != null && !reaches && (known.isEmpty() || isFromBefore(known.get(), oldest))) {
      dropped = Math.max(dropped, Math.min(oldest.header().baseIndex(), lowestTruncation()));
    }
    for (Segment file : files.values()) {
      dropped = Math.max(dropped, file.header().reset() ? file.header().baseIndex() : 0);
    }
    return new Reach(
        reaches && files.size() == numbers.getLast() - numbers.getFirst() + 1, dropped);
  }

  /** Refuses a state copy from before the oldest file, which an intact log would not need. */
  public void requireCurrentCopy() throws IOException {
    if (known.isPresent()
        && !numbers.isEmpty()
        && known.get().state().sequence() < numbers.getFirst()) {
      var _ = copyForRepair();
    }
  }

  /** A file that replaces entries of an earlier one begins before the index in its header. */
  private long lowestTruncation() throws IOException {
    long lowest = Long.MAX_VALUE;
    for (Segment file : files.values()) {
      try (SegmentReader reader = SegmentReader.open(disk, file)) {
        for (long at = SegmentHeader.BYTES; reader.read(at); at = reader.next()) {
          if (reader.type() == RecordFormat.Type.TRUNCATE) {
            lowest = Math.min(lowest, reader.payload().getLong());
          }
        }
      }
    }
    return lowest;
  }

  /** A crash while the log begins a file also leaves the copy behind, but only by one write. */
  private boolean isFromBefore(StateCopy.Content content, Segment file) throws IOException {
    long sequence = content.state().sequence();
    return sequence < file.sequence()
        && (numbers.getLast() > sequence + 1 || outdates(file, content));
  }

  /** Refuses to repair files that disagree, and returns the state copy if a repair can trust it. */
  Optional<StateCopy.Content> copyForRepair() throws IOException {
    for (Segment file : files.values()) {
      Segment next = files.get(file.sequence() + 1);
      if (next != null
          && next.header().previousEnd() != 0
          && compare(file, next.header().previousEnd(), next.header().previousCrc()).fit
              == Fit.OTHER_RECORDS) {
        throw new LogContradictionException(
            "the WAL file " + next.path() + " does not continue " + file.path() + FOREIGN);
      }
      if (known.isPresent() && outdates(file, known.get())) {
        if (copy.isForced()) {
          return Optional.empty();
        }
        throw new LogContradictionException(
            copy.path() + " is older than the WAL file " + file.path() + OLDER_DATA);
      }
    }
    return known;
  }

  /**
   * Whether the file has a change of the state that the copy lacks, and was written to again after
   * that change was durable. The copy is fsynced in between, so no crash leaves that behind.
   */
  private boolean outdates(Segment file, StateCopy.Content content) throws IOException {
    StateCopy.State state = content.state();
    boolean later = file.sequence() > state.sequence();
    if (!later && (file.sequence() < state.sequence() || file.header().tag() != state.tag())) {
      return false;
    }
    long from = later ? SegmentHeader.BYTES : content.mark().offset();
    long changedAt = later ? from : Long.MAX_VALUE;
    try (SegmentReader reader = SegmentReader.open(disk, file)) {
      for (long at = reader.readFrom(from);
          at >= 0 && reader.type() != RecordFormat.Type.END;
          at = reader.readFrom(reader.next())) {
        if (reader.forced() > changedAt) {
          return true;
        }
        changedAt = changes(reader, state) ? Math.min(changedAt, at) : changedAt;
      }
    }
    return false;
  }

  /** Whether the mark's file has entries that were written after an fsync which the mark lacks. */
  private boolean hasSecondBatch(Segment file, StateCopy.Content content) throws IOException {
    long marked = content.mark().offset();
    if (file.sequence() != content.state().sequence()
        || file.header().tag() != content.state().tag()) {
      return false;
    }
    try (SegmentReader reader = SegmentReader.open(disk, file)) {
      for (long at = reader.readFrom(marked); at >= 0; at = reader.readFrom(reader.next())) {
        if (reader.type() == RecordFormat.Type.ENTRIES && reader.forced() > marked) {
          return true;
        }
      }
    }
    return false;
  }

  private static boolean changes(SegmentReader reader, StateCopy.State state) {
    ByteBuffer in = reader.payload();
    return switch (reader.type()) {
      case STATE -> {
        HardState found = RecordFormat.getState(in);
        yield found.term() != state.term() || found.vote() != state.vote();
      }
      case ENTRIES ->
          RecordFormat.entryTerm(in.position(RecordFormat.ENTRIES_HEADER_BYTES))
              > state.terms().getLast().term();
      case TRUNCATE, END -> false;
    };
  }

  /** Follows the chain of records to {@code end}. A {@code checksum} of 0 is unknown. */
  private Comparison compare(Segment file, long end, int checksum) throws IOException {
    long at = SegmentHeader.BYTES;
    int chain = file.header().seed();
    long lastIndex = file.header().baseIndex();
    try (SegmentReader reader = SegmentReader.open(disk, file)) {
      for (; at < end && reader.read(at) && reader.previous() == chain; at = reader.next()) {
        ByteBuffer in = reader.payload();
        switch (reader.type()) {
          case ENTRIES -> lastIndex = in.getLong() + in.getInt() - 1;
          case TRUNCATE -> lastIndex = in.getLong();
          case STATE -> {}
          case END -> {
            return new Comparison(Fit.OTHER_RECORDS, lastIndex);
          }
        }
        chain = reader.crc();
      }
      if (at >= end) {
        return new Comparison(
            at == end && (checksum == 0 || checksum == chain) ? Fit.SAME : Fit.OTHER_RECORDS,
            lastIndex);
      }
      // A disk loses whole sectors, so only an end in a sector with data shows that nothing
      // followed.
      boolean ends =
          reader.hasData(at - at % SECTOR_BYTES, at) && reader.isUnwrittenFrom(at, chain);
      return new Comparison(ends ? Fit.ENDS_EARLIER : Fit.DAMAGED, lastIndex);
    }
  }
}
