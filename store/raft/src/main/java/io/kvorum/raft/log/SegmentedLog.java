package io.kvorum.raft.log;

import io.kvorum.files.FileErrors;
import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.HardState;
import io.kvorum.raft.LogView;
import io.kvorum.raft.log.DiskIndex.Segment;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReentrantLock;

/**
 * The replicated log and the hard state on disk, in segment files that were written ahead of time.
 *
 * <p>Two steps make an append: {@link #append} hands over (memory only, readable at once through {@link LogView}), {@link #sync} writes all that was
 * handed over since and forces it once. They
 * may be called by different threads, each by one: the <em>owner</em> calls {@link #append}, {@link #cut} and {@link #reset}, the last one only
 * while nothing is being synced. {@link #sync} and {@link #mark} exclude each other. Reads may come from anywhere.
 *
 * <p>A damaged entry keeps its place and its term, and only reading it fails. Writing moves on to a new file, and {@link #dropDamaged} sets the
 * older ones aside once a checkpoint covers them.
 *
 * <p>A failed write or force is final: the page cache can no longer be trusted, so every later call fails too, and the process must end.
 */
public final class SegmentedLog implements LogView, AutoCloseable {
  private static final Logger LOG = System.getLogger(SegmentedLog.class.getName());

  /** On a nearly full volume, the newest file behind a checkpoint stays for this many ticks: a follower may be just behind. */
  private static final int LAST_FILE_TICKS = 10;

  private final Path directory;
  private final LogOptions options;
  private final LogVolume volume;
  private final SpareFiles spares;
  private final SegmentWriter writer;
  private final CommitMark mark;
  private final Optional<StateCopy> copy;
  private final AtomicBoolean closed = new AtomicBoolean();

  /** Held while writing to the files. Taken before the monitor. */
  private final ReentrantLock writing = new ReentrantLock();

  // Guarded by this. Held for memory operations only, never across disk access.
  private final MemoryTail tail;
  private final DiskIndex index;
  private final List<Segment> segments;
  private final LogHolds holds = new LogHolds();
  private PendingWrites pending = new PendingWrites();
  private boolean mustForce;
  private HardState state;
  private volatile long appendedBytes;
  private IOException failure;
  private int lastFileTicks;

  private volatile long durableIndex;
  private volatile LogCorruptException damage;

  /** The newest file that is damaged, or 0. Changed under the monitor. */
  private volatile long damagedSequence;

  /** Whether an entry of a new term or a truncation waits to be written. Guarded by this. */
  private boolean termsChanged;

  // Changed only while writing is held.
  private List<Position> writtenTerms;
  private StateCopy.Mark writtenMark;
  private Runnable afterFsync = () -> {};
  private volatile Extent durableExtent;
  private volatile long lostTerm;
  private final AtomicInteger copyRepairs = new AtomicInteger();

  /** A file, and the offset up to which its records are durable. */
  record Extent(Segment segment, long end) {}

  /** An entry's place: the term that it was proposed in, and its index. */
  public record Position(long term, long index) {}

  SegmentedLog(Path directory, LogOptions options, LogVolume volume, SpareFiles spares, LogOpener.Opened opened, Optional<StateCopy> copy) throws IOException {
    this.directory = directory;
    this.options = options;
    this.volume = volume;
    this.spares = spares;
    this.tail = opened.tail();
    this.index = opened.index();
    this.segments = new ArrayList<>(opened.segments());
    this.state = opened.state();
    this.mark = new CommitMark(options.disk(), directory, state.commit());
    this.durableIndex = tail.lastIndex();
    this.writer = new SegmentWriter(directory, options, spares, new Placement(), opened.position());
    this.copy = copy;
    // A log that looks whole can still lack a committed entry, for example if damage was taken for a torn write, or if it was copied file by file.
    long ownTerm = Math.max(state.term(), copy.map(StateCopy::nowMillis).orElse(0L));
    this.lostTerm = lostCommit().term() > opened.lostTerm() ? Math.max(ownTerm, lostCommit().term()) : opened.lostTerm();
    this.writtenTerms = tail.termStarts();
    this.damage = opened.damage().orElse(null);
    this.damagedSequence = damage == null ? 0 : writer.segment().sequence() - 1;
    if (damage == null && lostTerm != 0 && tail.lastTerm() <= lostTerm) {
      damage = new LogCorruptException(directory, 0, "it may have lost its end, or the member's directories were restored from different moments");
    }
    makeDurable();
    if (copy.isPresent() && !copy.get().isOpen()) {
      rewriteCopy(copy.get(), copy.get().exists() && copy.get().read().isEmpty(), true);
    }
    if (lostTerm != 0 && state.term() <= lostTerm) {
      // In a later term, the member neither repeats a vote nor follows a leader that may remember lost acknowledgements.
      append(new HardState(lostTerm + 1, 0, state.commit()), List.of());
      sync();
    }
  }

  /**
   * Opens the log in {@code directory}, or begins an empty one. What is found is durable when this returns.
   *
   * @throws LogCorruptException if durable bytes are damaged or missing: nothing is changed, the member must not start
   * @throws IOException if the disk fails
   */
  public static SegmentedLog open(Path directory, LogOptions options) throws IOException {
    return open(directory, options, LogVolume.UNLIMITED);
  }

  /** As the other method, for a log that keeps no more files than its volume affords. */
  public static SegmentedLog open(Path directory, LogOptions options, LogVolume volume) throws IOException {
    return LogOpener.open(directory, options, volume, Optional.empty());
  }

  /**
   * Opens the log of a member, which keeps a second copy of its state. It opens in spite of {@link #damage} whenever its term, its vote and the terms of
   * its entries are known.
   */
  public static SegmentedLog open(Path directory, LogOptions options, LogVolume volume, StateCopyOptions copy) throws IOException {
    return LogOpener.open(directory, options, volume, Optional.of(new StateCopy(options.disk(), copy)));
  }

  /** Whether a file of this name in a log's directory is the log's own. */
  public static boolean isOwn(String fileName) {
    return SegmentHeader.sequenceOf(fileName) >= 0 || fileName.startsWith(SpareFiles.PREFIX) || fileName.equals(CommitMark.NAME);
  }

  /** Newest hard state that was handed over or recovered. */
  public synchronized HardState hardState() {
    return state;
  }

  /**
   * Hands over a new hard state (null: unchanged) and entries. The first entry may lie at or before the last index: then the log's suffix from there
   * on is replaced. A hard state in which only
   * the commit index moved, without entries, waits for the next reason to write.
   *
   * @throws IllegalArgumentException if the entries leave a gap
   */
  public synchronized void append(HardState newState, List<Entry> entries) {
    if (newState != null && !newState.equals(state)) {
      mustForce |= newState.term() != state.term() || newState.vote() != state.vote();
      state = newState;
    }
    if (entries.isEmpty()) {
      return;
    }
    long first = entries.getFirst().index();
    termsChanged |= first <= tail.lastIndex() || entries.getLast().term() != tail.lastTerm();
    if (first <= tail.lastIndex()) {
      long term = tail.term(first - 1);
      tail.truncate(first - 1, term);
      pending.truncate(first - 1, term);
    }
    for (Entry entry : entries) {
      tail.append(entry);
      appendedBytes += entry.sizeBytes();
    }
    pending.append(entries);
    mustForce = true;
  }

  /** Whether {@link #sync} has something to force. */
  public synchronized boolean needsSync() {
    return mustForce;
  }

  /**
   * Writes everything that was handed over and forces it once; returns the last index that is durable now.
   *
   * @throws IOException if it failed, now or earlier; what was handed over may or may not be durable, and nothing can be written any more
   */
  public long sync() throws IOException {
    return sync(() -> {});
  }

  /** As the other method. A vote or a new file takes several fsyncs in a row, and {@code progress} runs on this thread between them. */
  public long sync(Runnable progress) throws IOException {
    writing.lock();
    try {
      afterFsync = progress;
      return syncLocked();
    } finally {
      afterFsync = () -> {};
      writing.unlock();
    }
  }

  private long syncLocked() throws IOException {
    PendingWrites work;
    HardState newest;
    synchronized (this) {
      failIfFailed();
      if (!mustForce) {
        return durableIndex;
      }
      newest = state;
      work = pending;
      pending = new PendingWrites();
      mustForce = false;
      if (termsChanged) {
        writtenTerms = tail.termStarts();
        termsChanged = false;
      }
    }
    try {
      leaveDamagedFile();
      work.writeTo(writer, newest, this::truncated);
      makeDurable();
    } catch (IOException | RuntimeException e) {
      throw failed(e);
    }
    synchronized (this) {
      long durable = pending.lowestKept(writer.lastIndex());
      durableIndex = durable;
      tail.written(durable);
      return durable;
    }
  }

  /**
   * To be called by the writer when it has nothing to do for a while: notes in the file, without forcing, that all before is durable (so that later
   * damage there is told from a torn write) and
   * the newest commit index.
   */
  public void mark() throws IOException {
    whileWriting(this::markLocked);
  }

  private void whileWriting(Disk.Sync work) throws IOException {
    writing.lock();
    try {
      work.run();
    } finally {
      writing.unlock();
    }
  }

  private void markLocked() throws IOException {
    HardState newest;
    synchronized (this) {
      failIfFailed();
      if (mustForce) {
        return;
      }
      newest = state;
    }
    try {
      leaveDamagedFile();
      writer.mark(newest);
      if (writer.segment().sequence() != durableExtent.segment().sequence()) {
        makeDurable();
      }
    } catch (IOException | RuntimeException e) {
      throw failed(e);
    }
  }

  private void leaveDamagedFile() throws IOException {
    if (damagedSequence >= writer.segment().sequence() && !spares.spaceLow()) {
      writer.roll(false, writer.lastIndex(), writer.lastTerm(), writer.state(), options.firstSegmentBytes());
    }
  }

  /** Fsyncs what the writer has, and then brings the second copy up to date. */
  private void makeDurable() throws IOException {
    if (closed.get() || (durableExtent != null && durableExtent.segment() != writer.segment())) {
      // The copy is fsynced now in any case. With the new base, a start can tell an older checkpoint from missing files.
      MemoryTail written = MemoryTail.of(0, writtenTerms, writer.lastIndex());
      written.cut(Math.min(firstIndex() - 1, volume.checkpointIndex().getAsLong()));
      writtenTerms = written.termStarts();
    }
    writer.force(this::writeCopy);
    durableExtent = new Extent(writer.segment(), writer.forced());
  }

  private void writeCopy() throws IOException {
    if (lostTerm != 0 && writer.lastTerm() > lostTerm) {
      lostTerm = 0;
    }
    writtenMark = new StateCopy.Mark(writer.forced(), writer.lastIndex(), writer.state().commit(), writer.forcedChain());
    if (copy.isPresent() && copy.get().isOpen()) {
      copy.get().write(writtenState(), writtenMark);
    }
  }

  private StateCopy.State writtenState() {
    SegmentHeader header = writer.segment().header();
    return new StateCopy.State(writer.state().term(), writer.state().vote(), lostTerm, header.sequence(), header.tag(), writer.fileBytes(), writtenTerms);
  }

  /** A full disk must not keep a member from starting. The log then runs without the copy until the scrubber can write it. */
  private void rewriteCopy(StateCopy target, boolean damaged, boolean starting) throws IOException {
    try {
      target.close();
      target.write(writtenState(), writtenMark);
      copyRepairs.addAndGet(damaged ? 1 : 0);
    } catch (IOException e) {
      // A start does not give up an intact copy for an error that may pass.
      if (lostTerm != 0 || (starting && !FileErrors.isDiskFull(e) && !FileErrors.isDamage(e))) {
        throw e;
      }
      LOG.log(Level.WARNING, "cannot write {0}, so some damage in the WAL cannot be repaired for now: {1}", target.path(), e.toString());
      target.delete();
    }
  }

  /** Writes the second copy again if it is damaged or missing. If that makes the log fail, its next write says so. */
  void verifyCopy() {
    boolean outdated = false;
    writing.lock();
    try {
      synchronized (this) {
        failIfFailed();
      }
      if (!closed.get() && copy.isPresent() && !copy.get().isIntact(writtenMark)) {
        outdated = copy.get().exists();
        rewriteCopy(copy.get(), copy.get().isOpen(), false);
      }
    } catch (IOException e) {
      if (outdated || (lostTerm != 0 && !copy.orElseThrow().isOpen())) {
        failed(e);
      } else {
        copy.ifPresent(file -> warnOfFailedCheck(file.path(), e));
      }
    } finally {
      writing.unlock();
    }
  }

  static void warnOfFailedCheck(Path file, IOException failure) {
    LOG.log(Level.WARNING, "cannot check {0} now; this member keeps serving and tries again later: {1}", file, failure.toString());
  }

  /** Stops all writing because another file has taken the place of this one, unless it has been retired meanwhile. */
  synchronized void contradicted(Path file, LogContradictionException found) {
    if (files().contains(file)) {
      failed(found);
    }
  }

  /** How often the second copy of the state was damaged and has been written again. */
  public int copyRepairs() {
    return copyRepairs.get();
  }

  @Override
  public long lostTerm() {
    return lostTerm;
  }

  @Override
  public EntryId lostCommit() {
    return ifLacking(commits().own());
  }

  /** As {@link #lostCommit}, but it may also be an entry that was only {@link #reportCommit reported}. */
  public EntryId missingCommit() {
    return ifLacking(commits().own().max(commits().reported()));
  }

  private StateCopy.Commits commits() {
    return copy.map(StateCopy::commits).orElse(StateCopy.Commits.NONE);
  }

  private EntryId ifLacking(EntryId entry) {
    Position last = last();
    // After the installation of a snapshot, the checkpoint is ahead of the log for a moment.
    return entry.index() <= volume.checkpointIndex().getAsLong() ? EntryId.NONE : entry.ifAfter(new EntryId(last.index(), last.term()));
  }

  /** Notes durably that this entry is committed, or may be, so that a forced start without it knows of its loss. */
  public void reportCommit(EntryId entry) throws IOException {
    whileWriting(() -> {
      if (copy.isPresent() && copy.get().isOpen()) {
        copy.get().note(EntryId.NONE, entry);
        copy.get().force();
      }
    });
  }

  /** Gives up the entries that may be lost, because this member is forced to go on alone. */
  public void acceptLostEntries() throws IOException {
    whileWriting(() -> {
      lostTerm = 0;
      if (copy.isPresent()) {
        copy.get().replace(StateCopy.Commits.NONE);
      }
      makeDurable();
    });
  }

  /**
   * To be called by the owner before anybody is shown what was applied up to this entry: the death of the process, other than that of the machine, does not make the log forget that it is
   * committed. Nor does an older copy of the WAL. Costs two writes of a few bytes to the page cache.
   */
  public void committed(long committedIndex, long term) throws IOException {
    try {
      mark.write(committedIndex, term);
      if (copy.isPresent()) {
        copy.get().note(new EntryId(committedIndex, term), EntryId.NONE);
      }
    } catch (IOException e) {
      throw failed(e);
    }
  }

  private synchronized void truncated(long to) {
    index.truncated(to);
  }

  /** Keeps the places of written records and the list of files. */
  private final class Placement implements SegmentWriter.Listener {
    @Override
    public void wrote(Segment segment, long offset, long firstIndex) {
      synchronized (SegmentedLog.this) {
        index.wrote(segment, offset, firstIndex);
      }
    }

    @Override
    public void synced() {
      afterFsync.run();
    }

    @Override
    public void rolled(Segment segment) {
      synchronized (SegmentedLog.this) {
        segments.add(segment);
      }
    }
  }

  /** Last index that is durable here. */
  public long durableIndex() {
    return durableIndex;
  }

  /** Bytes of entries ({@link Entry#sizeBytes}) handed over since the last {@link #cut}, {@link #reset} or the start. */
  public synchronized long bytesSinceCut() {
    return appendedBytes;
  }

  /** The next file could not be allocated: refuse new writes while the current one still has room. Clears itself. */
  public boolean spaceLow() {
    return spares.spaceLow();
  }

  /** How many bytes of records fit without allocating a file. Any thread. */
  public long allocatedBytes() {
    return Math.max(writer.roomBytes(), spares.readyBytes());
  }

  public LogVolume volume() {
    return volume;
  }

  /** After this many bytes of entries a checkpoint is due, so that the log stays small on a small volume. */
  public long checkpointBytes() {
    return volume.checkpointBytes();
  }

  /** Whether twice {@link #checkpointBytes} were appended since the last cut. Any thread; it takes no lock. */
  public boolean checkpointOverdue() {
    return appendedBytes / 2 > volume.checkpointBytes();
  }

  /** Those who want to read entries later that a checkpoint covers. */
  public LogHolds holds() {
    return holds;
  }

  /** The segment files, oldest first. */
  public synchronized List<Path> files() {
    return segments.stream().map(Segment::path).toList();
  }

  /**
   * Everything up to {@code checkpointIndex} is durable elsewhere. Entries before the configured number behind it are forgotten; files that it
   * covers are deleted, in the background, as far as
   * more of them are there than are to be kept. {@link #holds} keep more. A nearly full volume keeps one.
   *
   * @throws IllegalArgumentException above {@link #durableIndex}
   */
  public void cut(long checkpointIndex) {
    cut(checkpointIndex, nearlyFull(), volume.heldBytesMax().getAsLong() / options.segmentBytes());
  }

  private synchronized void cut(long checkpointIndex, boolean nearlyFull, long heldFilesMax) {
    if (checkpointIndex > durableIndex) {
      throw new IllegalArgumentException("a checkpoint at " + checkpointIndex + " is ahead of the durable log, which ends at " + durableIndex);
    }
    appendedBytes = 0;
    long covered = coveredFiles(checkpointIndex);
    long held = nearlyFull ? Long.MAX_VALUE : holds.lowest();
    int kept = nearlyFull ? 1 : options.maxFilesBehind();
    // Whoever retains a single file wants the WAL to be small.
    spares.keepSurplus(kept > 1);
    while (kept > 0 && covered > kept) {
      if (covered <= heldFilesMax && index.lastIndexUpTo(segments.getFirst().sequence(), Long.MAX_VALUE) >= held) {
        break;
      }
      retireOldest();
      covered--;
    }
    tail.cut(Math.min(checkpointIndex - options.keepEntries(), held - 1));
  }

  /**
   * To be called by the owner once a tick. While the volume is nearly full, deletes the files that a checkpoint covers, whatever the options and holds would keep.
   *
   * @param snapshotIndex the snapshot that followers can be sent; later entries stay
   */
  public void yieldSpace(long snapshotIndex) {
    if (nearlyFull()) {
      spares.keepSurplus(false);
      retireCovered(Math.min(Math.min(snapshotIndex, volume.checkpointIndex().getAsLong()), durableIndex));
    }
  }

  /** Deletes all files that a checkpoint covers, whatever the options and holds would keep. The owner calls this. Completes when they are gone. */
  public CompletableFuture<Void> releaseCovered(long snapshotIndex) {
    long checkpointIndex = Math.min(Math.min(snapshotIndex, volume.checkpointIndex().getAsLong()), durableIndex);
    spares.keepSurplus(false);
    synchronized (this) {
      for (long covered = coveredFiles(checkpointIndex); covered > 0; covered--) {
        retireOldest();
      }
    }
    return spares.disposed();
  }

  private synchronized void retireCovered(long checkpointIndex) {
    long covered = coveredFiles(checkpointIndex);
    for (; covered > 1; covered--) {
      retireOldest();
    }
    if (covered == 1 && ++lastFileTicks > LAST_FILE_TICKS) {
      retireOldest();
    }
  }

  private boolean nearlyFull() {
    return spares.diskFull() || volume.nearlyFull().getAsBoolean();
  }

  private long coveredFiles(long checkpointIndex) {
    long covered = 0;
    for (Segment segment : segments) {
      // A file stays until the roll to its successor is durable.
      if (segment.sequence() >= durableExtent.segment().sequence() || index.lastIndexUpTo(segment.sequence(), Long.MAX_VALUE) > checkpointIndex) {
        break;
      }
      covered++;
    }
    return covered;
  }

  private void retireOldest() {
    Segment oldest = segments.removeFirst();
    tail.cut(index.lastIndexUpTo(oldest.sequence(), tail.lastIndex()));
    index.dropUpTo(oldest.sequence());
    dispose(List.of(oldest.path()), oldest.sequence() <= damagedSequence);
    lastFileTicks = 0;
  }

  private void dispose(List<Path> files, boolean damaged) {
    if (damaged) {
      spares.discard(files);
    } else {
      spares.retire(files);
    }
  }

  /** The last index that {@link #dropDamaged} would drop. */
  public synchronized long lastDamagedIndex() {
    return index.lastIndexUpTo(damagedSequence, tail.lastIndex());
  }

  /** Sets the damaged files and all older ones aside if this checkpoint covers them, whatever the options and holds would keep. That ends the {@link #damage}. */
  public synchronized void dropDamaged(long checkpointIndex) {
    long last = lastDamagedIndex();
    if (damage == null || lostTerm != 0 || durableExtent.segment().sequence() <= damagedSequence || last > checkpointIndex) {
      return;
    }
    while (segments.getFirst().sequence() <= damagedSequence) {
      retireOldest();
    }
    tail.cut(last);
    damage = null;
    damagedSequence = 0;
  }

  /** Notes damage in a file, unless that file has been retired meanwhile. */
  synchronized void damaged(LogCorruptException found) {
    for (Segment segment : segments) {
      if (segment.path().equals(found.file())) {
        damagedSequence = Math.max(damagedSequence, segment.sequence());
        damage = damage == null ? found : damage;
      }
    }
  }

  /** Returns the first file from this number on that is not known to be damaged. */
  synchronized Optional<Extent> extentFrom(long sequence) {
    Extent durable = durableExtent;
    for (int i = 0; i < segments.size(); i++) {
      Segment segment = segments.get(i);
      if (segment.sequence() >= sequence && segment.sequence() > damagedSequence && segment.sequence() <= durable.segment().sequence()) {
        return Optional.of(i + 1 < segments.size() ? new Extent(segment, segments.get(i + 1).header().previousEnd()) : durable);
      }
    }
    return Optional.empty();
  }

  public LogScrubber newScrubber() {
    return new LogScrubber(this, options.disk(), directory);
  }

  /**
   * Empties the log: a snapshot that ends at {@code newBase} was installed. Durable when it returns; a crash leaves either the old log or the new
   * one. Nothing else may be under way.
   *
   * @param term term of that entry
   */
  public void reset(long newBase, long term) throws IOException {
    whileWriting(() -> resetLocked(newBase, term, false));
  }

  /** As {@link #reset}, for a start, where no leader has said that the entries are obsolete. It sets the files aside, and also gives up committed entries. */
  public void replace(long newBase, long term) throws IOException {
    whileWriting(() -> {
      mark.reset(newBase);
      resetLocked(newBase, term, true);
    });
  }

  private void resetLocked(long newBase, long term, boolean replaces) throws IOException {
    HardState kept;
    List<Path> old;
    boolean wasDamaged;
    boolean hadEntries = lastIndex() > 0;
    synchronized (this) {
      failIfFailed();
      kept = new HardState(state.term(), state.vote(), replaces ? newBase : Math.max(state.commit(), newBase));
      old = files();
      pending = new PendingWrites();
      mustForce = false;
    }
    try {
      writer.roll(true, newBase, term, kept, options.firstSegmentBytes());
      writtenTerms = List.of(new Position(term, newBase));
      makeDurable();
    } catch (IOException | RuntimeException e) {
      throw failed(e);
    }
    synchronized (this) {
      state = kept;
      tail.reset(newBase, term);
      index.clear();
      segments.removeIf(segment -> segment != writer.segment());
      appendedBytes = 0;
      durableIndex = newBase;
      wasDamaged = damage != null;
      // The damage is not repaired while the end of the log is in doubt.
      damage = lostTerm == 0 ? null : damage;
      damagedSequence = 0;
    }
    options.failPoint().reached("raft.log.after-reset");
    dispose(old, wasDamaged || (replaces && hadEntries));
  }

  @Override
  public synchronized long firstIndex() {
    return tail.baseIndex() + 1;
  }

  @Override
  public synchronized long lastIndex() {
    return tail.lastIndex();
  }

  /** The newest entry's term and index, as a pair. */
  public synchronized Position last() {
    return new Position(tail.term(tail.lastIndex()), tail.lastIndex());
  }

  @Override
  public synchronized long term(long at) {
    return tail.term(at);
  }

  @Override
  public synchronized List<Entry> entriesInMemory(long from, long to, long maxBytes) {
    if (from <= tail.baseIndex()) {
      throw new CompactedException(from, tail.baseIndex() + 1);
    }
    if (to > tail.lastIndex() + 1 || from > to) {
      throw new IndexOutOfBoundsException("entries [" + from + ", " + to + ") of a log that ends at " + tail.lastIndex());
    }
    if (from < tail.cachedFrom()) {
      return List.of();
    }
    List<Entry> out = new ArrayList<>((int) Math.min(to - from, 1024));
    tail.copy(from, to, maxBytes, out);
    return out;
  }

  @Override
  public List<Entry> entries(long from, long to, long maxBytes) {
    DiskIndex.Plan plan;
    synchronized (this) {
      List<Entry> inMemory = entriesInMemory(from, to, maxBytes);
      if (!inMemory.isEmpty() || from == to) {
        return inMemory;
      }
      plan = index.plan(from, Math.min(to, tail.cachedFrom()));
    }
    // What is in memory behind it is left to the next call.
    List<Entry> out = new ArrayList<>();
    IOException found = null;
    try {
      plan.run(options.disk(), maxBytes, out, this::damaged);
    } catch (IOException e) {
      if (Thread.currentThread().isInterrupted()) {
        throw new UncheckedIOException("reading the log at " + directory + " was interrupted", e);
      }
      found = e;
      if (e instanceof LogCorruptException corrupt) {
        damaged(corrupt);
      }
    }
    List<Entry> own = damage == null ? out : withOwnTerms(out);
    if (!own.isEmpty()) {
      return own;
    }
    if (from < firstIndex()) {
      throw new CompactedException(from, firstIndex());
    }
    throw new DamagedException(found != null ? found : new LogCorruptException(directory, 0, "entry " + from + " is lost"));
  }

  /** Damage can hide the truncation that has replaced an entry. */
  private synchronized List<Entry> withOwnTerms(List<Entry> read) {
    return read.stream().takeWhile(e -> e.index() > tail.baseIndex() && e.index() <= tail.lastIndex() && tail.term(e.index()) == e.term()).toList();
  }

  /** The first damage that was found in the files and is not dropped yet. Any thread. */
  public Optional<LogCorruptException> damage() {
    return Optional.ofNullable(damage);
  }

  private void failIfFailed() throws IOException {
    if (failure != null) {
      throw new IOException("the log failed before: " + failure.getMessage(), failure);
    }
  }

  private synchronized IOException failed(Exception cause) {
    failure = cause instanceof IOException io ? io : new IOException("writing the log failed: " + cause, cause);
    return failure;
  }

  /** Writes what was handed over, marks the end and makes it durable, unless the log has failed. */
  @Override
  public void close() throws IOException {
    if (!closed.compareAndSet(false, true)) {
      return;
    }
    writing.lock();
    try {
      synchronized (this) {
        if (failure != null) {
          return;
        }
      }
      sync();
      mark();
      makeDurable();
      if (copy.isPresent() && copy.get().isOpen()) {
        copy.get().writeClosed(writtenMark);
      }
    } finally {
      writing.unlock();
      if (copy.isPresent()) {
        copy.get().close();
      }
      spares.close();
      mark.close();
      writer.close();
    }
  }
}
