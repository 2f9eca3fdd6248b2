package io.kvorum.raft.log;

import io.kvorum.raft.EntryId;
import io.kvorum.raft.HardState;
import io.kvorum.raft.log.DiskIndex.Segment;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Opens a log for writing: recovers it, removes what a crash left behind and finds where writing goes on.
 *
 * <p>A log with a {@link StateCopy} also opens when it is damaged. Its files then stay as they are, and writing goes on in a new one. That file does
 * not continue the previous one, so readers without the copy refuse the log until the old files are dropped.
 *
 * <p>So does a log whose files are older than the copy. It takes the term and the vote from the copy, keeps the entries that the files have, and
 * notes that it has {@link SegmentedLog#lostTerm lost entries}. The caller must refuse such a log if no peer can supply them.
 *
 * <p>Whatever a log has lost, the copy goes on naming the newest entry that any file has known to be committed.
 */
final class LogOpener {
  /**
   * What {@link SegmentedLog} starts from.
   *
   * @param damage what was found if the files before the last one are damaged
   */
  record Opened(
      MemoryTail tail, DiskIndex index, List<Segment> segments, HardState state, SegmentWriter.Position position, long lostTerm,
      Optional<LogCorruptException> damage) {}

  private static final String LATER_ENTRIES = ". This member fetches the later entries from its peers";

  private LogOpener() {}

  static SegmentedLog open(Path directory, LogOptions options, LogVolume volume, Optional<StateCopy> copy) throws IOException {
    Disk disk = options.disk();
    disk.createDirectory(directory);
    if (directory.toAbsolutePath().getParent() != null) {
      disk.syncDirectory(directory.toAbsolutePath().getParent());
    }
    SpareFiles spares = new SpareFiles(directory, options);
    try {
      long checkpointIndex = volume.checkpointIndex().getAsLong();
      Optional<String> older = copy.isPresent() ? new LogAgreement(disk, directory, copy.get()).requireSameLog().older() : Optional.empty();
      if (copy.isPresent()) {
        StateCopy.Commits commits = copy.get().read().map(StateCopy.Content::commits).orElse(StateCopy.Commits.NONE);
        copy.get().note(commits.own().max(CommitMark.read(disk, directory)), commits.reported());
      }
      Opened opened;
      try {
        opened = intact(directory, options, spares, copy, checkpointIndex);
      } catch (LogCorruptException damage) {
        opened = salvage(directory, options, spares, copy.orElseThrow(() -> damage), checkpointIndex, damage, older);
      }
      return new SegmentedLog(directory, options, volume, spares, opened, copy);
    } catch (IOException | RuntimeException e) {
      spares.close();
      if (copy.isPresent()) {
        copy.get().close();
      }
      throw e;
    }
  }

  private static Opened intact(Path directory, LogOptions options, SpareFiles spares, Optional<StateCopy> copy, long checkpointIndex) throws IOException {
    Disk disk = options.disk();
    RecoveredLog recovered = new RecoveredLog(options.cacheBytes(), options.observer());
    LogRecovery.Result found = new LogRecovery(disk, directory, recovered).run();
    if (copy.isPresent() && found.segments().isEmpty() && (copy.get().exists() || disk.list(directory).contains(CommitMark.NAME))) {
      throw new LogCorruptException(directory, 0, "all WAL files are missing");
    }
    Optional<StateCopy.Content> known = copy.isPresent() ? copy.get().read() : Optional.empty();
    if (known.isPresent()) {
      requireAllOf(known.get(), disk, found, recovered.tail().baseIndex() > checkpointIndex && known.get().state().terms().getFirst().index() <= checkpointIndex);
    }
    recovered.committed(CommitMark.read(disk, directory));
    deleteSpares(disk, directory);
    for (Path file : found.obsolete()) {
      disk.setAside(file);
    }
    disk.syncDirectory(directory);
    SegmentWriter.Position position = found.segments().isEmpty() ? first(directory, options, spares) : goOn(disk, found, recovered);
    List<Segment> segments = found.segments().isEmpty() ? List.of(position.segment()) : found.segments();
    long lostTerm = known.map(content -> content.state().lostTerm()).orElse(0L);
    return new Opened(recovered.tail(), recovered.index(), segments, recovered.state(), position, lostTerm, Optional.empty());
  }

  /** Finds the damage that leaves a well-formed log behind: it lacks its first files or its end. */
  private static void requireAllOf(StateCopy.Content copy, Disk disk, LogRecovery.Result found, boolean beginsLate) throws IOException {
    Segment first = found.segments().getFirst();
    Segment last = found.segments().getLast();
    if (beginsLate || last.sequence() < copy.state().sequence()) {
      long missing = beginsLate ? first.sequence() - 1 : copy.state().sequence();
      throw new LogCorruptException(last.path().resolveSibling(SegmentHeader.fileName(missing)), 0, "the file is missing");
    }
    if (last.sequence() > copy.state().sequence()) {
      return;
    }
    if (last.header().tag() != copy.state().tag() || found.end() < copy.mark().offset()) {
      throw new LogCorruptException(last.path(), found.end(), "the records end here, but the file was durable up to offset " + copy.mark().offset());
    }
    try (DiskFile file = disk.open(last.path(), false)) {
      if (file.size() < copy.state().fileBytes()) {
        throw new LogCorruptException(last.path(), file.size(), "the file is truncated");
      }
    }
  }

  private static Opened salvage(
      Path directory, LogOptions options, SpareFiles spares, StateCopy copy, long checkpointIndex, LogCorruptException damage,
      Optional<String> olderWal) throws IOException {
    Disk disk = options.disk();
    Optional<StateCopy.Content> read = new LogAgreement(disk, directory, copy).copyForRepair();
    if (read.isEmpty()) {
      read = infer(disk, directory, copy.isForced(), checkpointIndex);
    }
    StateCopy.Content known = read.orElseThrow(() -> damage);
    StateCopy.Content named = known;
    LogSalvage salvage = new LogSalvage(known, options);
    List<Segment> segments = scan(disk, directory, known, salvage);
    boolean lostEnd = salvage.hasLostEnd() || (olderWal.isPresent() && !copy.isForced() && salvage.lacksLastEntry(checkpointIndex));
    // A forced start reports how many of the copy's entries it drops.
    if (lostEnd && (!copy.isForced() || known.state().lostTerm() != 0)) {
      known = withOwnEntries(known, disk, directory, checkpointIndex).orElse(known);
      salvage = new LogSalvage(known, options);
      segments = scan(disk, directory, known, salvage);
    }
    MemoryTail tail = salvage.tail(checkpointIndex);

    EntryId applied = CommitMark.read(disk, directory);
    boolean holdsApplied = applied.index() >= tail.baseIndex() && applied.index() <= tail.lastIndex() && tail.term(applied.index()) == applied.term();
    long commit = Math.clamp(Math.max(known.mark().commit(), holdsApplied ? applied.index() : 0), tail.baseIndex(), tail.lastIndex());
    HardState state = new HardState(salvage.state().term(), salvage.state().vote(), commit);
    long lostTerm = known.state().lostTerm();
    if (lostEnd) {
      // The leader may remember acknowledgements of the lost entries. A new term makes it step down.
      state = new HardState(state.term() + 1, 0, commit);
      // A restore can look like damage, and the copy may then be old too.
      lostTerm = Math.max(Math.max(lostTerm, tail.lastTerm()), copy.nowMillis());
    }

    long sequence = Math.max(known.state().sequence(), segments.isEmpty() ? 0 : segments.getLast().sequence()) + 1;
    boolean replacesFile = !segments.isEmpty() && salvage.isUnused(segments.getLast());
    if (replacesFile) {
      // Otherwise each start of a member that cannot be repaired would add a file.
      sequence = segments.removeLast().sequence();
    }
    SegmentHeader header = new SegmentHeader(sequence, options.identities().getAsLong(), 0, 0, tail.lastIndex(), tail.lastTerm(), state, false);
    int fileBytes = options.firstSegmentBytes();
    deleteSpares(disk, directory);
    // The copy comes first, because the new file hides that the end of the log was lost.
    if (lostEnd && !replacesFile) {
      // Until that file exists, only the terms in the copy show which entries of the old files were replaced.
      copy.writeRepaired(named.state().withLostTerm(lostTerm), named.mark());
    } else {
      copy.writeRepaired(
          new StateCopy.State(state.term(), state.vote(), lostTerm, sequence, header.tag(), fileBytes, tail.termStarts()),
          new StateCopy.Mark(SegmentHeader.BYTES, tail.lastIndex(), commit));
    }
    SegmentWriter.Position position = SegmentWriter.begin(directory, options, spares, header, fileBytes, fileBytes);
    segments.add(position.segment());
    return new Opened(tail, salvage.index(), segments, state, position, lostTerm, Optional.of(olderWal.map(older -> new LogCorruptException(damage, older + LATER_ENTRIES)).orElse(damage)));
  }

  private static List<Segment> scan(Disk disk, Path directory, StateCopy.Content known, LogSalvage salvage) throws IOException {
    return new ArrayList<>(DamagedLogScan.run(disk, directory, n -> n == known.state().sequence() ? known.state().tag() : 0, salvage));
  }

  private static Optional<StateCopy.Content> infer(Disk disk, Path directory, boolean forced, long checkpointIndex) throws IOException {
    StateInference inference = new StateInference(forced);
    DamagedLogScan.run(disk, directory, _ -> 0, inference);
    return inference.result(checkpointIndex);
  }

  /**
   * Replaces the entries that the copy names by those that the files have. Entries that no member has would hold up every election, and a log that
   * has lost its end gains nothing by naming them. This also takes the entries back if a person puts the newer files in place after all.
   *
   * @return nothing if the files do not continue the checkpoint, or show that they had more entries themselves
   */
  private static Optional<StateCopy.Content> withOwnEntries(StateCopy.Content copy, Disk disk, Path directory, long checkpointIndex) throws IOException {
    MemoryTail own;
    long commit;
    try {
      RecoveredLog recovered = new RecoveredLog(0, SyncObserver.NONE);
      new LogRecovery(disk, directory, recovered).run();
      own = recovered.tail();
      commit = recovered.state().commit();
    } catch (LogCorruptException damaged) {
      Optional<StateCopy.Content> inferred = infer(disk, directory, true, checkpointIndex);
      if (inferred.isEmpty()) {
        return inferred;
      }
      own = MemoryTail.of(0, inferred.get().state().terms(), inferred.get().mark().lastIndex());
      commit = inferred.get().mark().commit();
    }
    if (SegmentHeader.sequences(disk, directory).isEmpty() || own.baseIndex() > checkpointIndex || CommitMark.read(disk, directory).index() > own.lastIndex()) {
      return Optional.empty();
    }
    StateCopy.State state = copy.state();
    MemoryTail named = MemoryTail.of(0, state.terms(), copy.mark().lastIndex());
    // A later leader may have replaced the last entries of the files.
    long first = Math.max(own.baseIndex(), named.baseIndex());
    for (long at = Math.min(own.lastIndex(), named.lastIndex()); at > first && own.term(at) != named.term(at); at--) {
      own.truncate(at - 1, own.term(at - 1));
    }
    long lostTerm = Math.max(state.lostTerm(), named.lastTerm());
    return Optional.of(
        new StateCopy.Content(
            new StateCopy.State(state.term(), state.vote(), lostTerm, state.sequence(), state.tag(), state.fileBytes(), own.termStarts()),
            new StateCopy.Mark(Long.MAX_VALUE, own.lastIndex(), commit), false));
  }

  private static void deleteSpares(Disk disk, Path directory) throws IOException {
    for (String name : disk.list(directory)) {
      if (name.startsWith(SpareFiles.PREFIX)) {
        disk.delete(directory.resolve(name));
      }
    }
  }

  private static SegmentWriter.Position first(Path directory, LogOptions options, SpareFiles spares) throws IOException {
    SegmentHeader header = new SegmentHeader(1, options.identities().getAsLong(), 0, 0, 0, 0, HardState.EMPTY, false);
    return SegmentWriter.begin(directory, options, spares, header, options.firstSegmentBytes(), options.firstSegmentBytes());
  }

  private static SegmentWriter.Position goOn(Disk disk, LogRecovery.Result found, RecoveredLog recovered) throws IOException {
    Segment last = found.segments().getLast();
    if (found.segments().size() > 1) {
      SegmentWriter.completeRoll(disk, found.segments().get(found.segments().size() - 2), last.header());
    }
    DiskFile file = disk.open(last.path(), true);
    try {
      int bytes = (int) file.size();
      if (found.staleEnd() > found.end()) {
        file.write(ByteBuffer.allocate((int) (Math.min(bytes, found.staleEnd()) - found.end())), found.end());
      }
      // After the death of the process alone, the tail may be in the page cache and nowhere else: it counts from here on, so it must be durable.
      file.force();
      MemoryTail tail = recovered.tail();
      return new SegmentWriter.Position(last, file, bytes, found.end(), found.end(), found.chain(), recovered.state(), tail.lastIndex(), tail.term(tail.lastIndex()));
    } catch (IOException | RuntimeException e) {
      file.close();
      throw e;
    }
  }
}
