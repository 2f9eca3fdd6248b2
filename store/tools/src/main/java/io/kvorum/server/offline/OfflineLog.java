package io.kvorum.server.offline;

import io.kvorum.mvcc.RevisionLog;
import io.kvorum.mvcc.segment.ReadOnlyRevisionLog;
import io.kvorum.protocol.internal.MachineState;
import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryType;
import io.kvorum.raft.Membership;
import io.kvorum.raft.MembershipChange;
import io.kvorum.raft.log.ReadOnlyLog;
import io.kvorum.server.cluster.Genesis;
import io.kvorum.server.cluster.GenesisFile;
import io.kvorum.server.cluster.Members;
import io.kvorum.server.runtime.directory.DataDirectory;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;

/** The Raft log of a stopped or killed member, in relation to its checkpoint. It only reads. */
final class OfflineLog {
  private static final Genesis NEVER_STARTED = new Genesis(0, 0, List.of(), List.of());

  private final DataDirectory directory;
  private final Genesis genesis;
  private final RevisionLog.Manifest checkpoint;
  private final ReadOnlyLog log;
  private final LogSummary summary;

  /** Scans the log, whether or not it is damaged. A member that never started has the id 0. */
  OfflineLog(DataDirectory directory, RevisionLog.Manifest checkpoint) throws IOException {
    this.directory = directory;
    this.checkpoint = checkpoint;
    this.genesis =
        Objects.requireNonNullElse(new GenesisFile(directory.member()).read(), NEVER_STARTED);
    this.log = ReadOnlyLog.open(directory.log());
    this.summary = summarize();
  }

  /**
   * Scans a log that must have all its entries after the checkpoint.
   *
   * @throws DamagedDataException if it does not
   */
  static OfflineLog intact(DataDirectory directory)
      throws IOException, DataDirectory.RefusedException {
    directory.requireLog();
    OfflineLog log =
        new OfflineLog(directory, ReadOnlyRevisionLog.readCheckpoint(directory.store()));
    if (!log.damage().isEmpty()) {
      throw new DamagedDataException(log.damage().getFirst());
    }
    return log;
  }

  /**
   * Locks a member's directory for reading.
   *
   * @param walDirectory null for where the member had its log
   * @throws DataDirectory.RefusedException if this is no member's directory, or the member runs
   */
  static DataDirectory lock(Path dataDirectory, Path walDirectory)
      throws IOException, DataDirectory.RefusedException {
    requireAccess(dataDirectory.resolve("member"));
    if (!DataDirectory.isMember(dataDirectory)) {
      throw new DataDirectory.RefusedException(dataDirectory + " is not a member's data directory");
    }
    return DataDirectory.openReadOnly(dataDirectory, walDirectory);
  }

  /** A directory that cannot be read must not pass for one without data. */
  private static void requireAccess(Path directory) throws IOException {
    try (var _ = Files.newDirectoryStream(directory)) {
      // It can be read.
    } catch (AccessDeniedException denied) {
      throw new IOException(
          "cannot access "
              + directory
              + ": permission denied; run the command as the member's user",
          denied);
    } catch (NoSuchFileException | NotDirectoryException absent) {
      // The caller reports this.
    }
  }

  /**
   * Whether a snapshot has superseded the log. That is the case if the log does not contain the
   * checkpoint's entry; the log then counts as empty from the checkpoint on.
   */
  boolean isSuperseded() {
    long index = checkpoint.index();
    boolean termKnown = index == log.firstIndex() - 1 || log.missing(index, index).isEmpty();
    return index > log.lastIndex() || (termKnown && log.term(index) != checkpoint.term());
  }

  /** The summary begins after the last missing entry, or at the checkpoint if that is earlier. */
  private LogSummary summarize() throws IOException {
    long last = isSuperseded() ? checkpoint.index() : log.lastIndex();
    List<ReadOnlyLog.Range> missing = log.missing(log.firstIndex(), checkpoint.index());
    long first = missing.isEmpty() ? log.firstIndex() - 1 : missing.getLast().last() + 1;
    long base = isSuperseded() ? last : Math.min(first, checkpoint.index());
    NavigableMap<Long, Long> terms = new TreeMap<>();
    terms.put(base, base == checkpoint.index() ? checkpoint.term() : log.term(base));
    for (long index = base + 1; index <= last; index++) {
      if (log.term(index) != terms.lastEntry().getValue()) {
        terms.put(index, log.term(index));
      }
    }
    Members members = new Members(genesis);
    members.restore(MachineState.parseFrom(checkpoint.machineState()));
    NavigableMap<Long, Membership> memberships = new TreeMap<>();
    memberships.put(checkpoint.index(), members.view().membership());
    log.forEach(
        checkpoint.index() + 1,
        last,
        entry -> {
          if (entry.type() == EntryType.MEMBERSHIP) {
            members.apply(MembershipChange.decode(entry.data()));
            Membership after = members.view().membership();
            if (!after.equals(memberships.lastEntry().getValue())) {
              memberships.put(entry.index(), after);
            }
          }
        });
    long term = Math.max(log.hardState().term(), terms.lastEntry().getValue());
    long known = Math.max(Math.min(log.hardState().commit(), last), checkpoint.index());
    return new LogSummary(genesis.memberId(), term, known, terms, last, memberships);
  }

  /**
   * Returns the last index that is known to be committed. After a kill, the recorded commit index
   * may lag behind what was acknowledged. But while this member is the only voter, each entry that
   * is durable here is committed, because no other vote counts.
   */
  long committed() {
    long known = summary.known();
    while (known < summary.last() && isOnlyVoter(known)) {
      Map.Entry<Long, Membership> change = summary.memberships().higherEntry(known);
      known = change == null ? summary.last() : change.getKey();
    }
    return known;
  }

  private boolean isOnlyVoter(long index) {
    return summary.membership(index).voters().equals(Set.of(genesis.memberId()));
  }

  /** Describes the entries after the checkpoint that are lost. Earlier ones are not needed. */
  List<String> damage() {
    List<String> found = new ArrayList<>();
    log.missing(checkpoint.index() + 1, summary.last())
        .forEach(range -> found.add(describe(range)));
    if (isEndLost()) {
      found.add("the WAL in " + directory.log() + " has lost its entries after " + summary.last());
    }
    return found;
  }

  /** With other voters, a member can apply an entry before it has written it. */
  boolean isEndLost() {
    return log.isEndLost() || (log.appliedIndex() > summary.last() && isOnlyVoter(summary.last()));
  }

  /**
   * Returns how many later entries this member knows of, which it cannot prove or does not have.
   */
  long uncertain() {
    return Math.max(summary.last(), log.appliedIndex()) - committed();
  }

  /** Describes the entries up to the checkpoint that damage has made unreadable. */
  List<String> earlierDamage() {
    long last = Math.min(checkpoint.index(), log.lastIndex());
    return log.missing(log.firstIndex(), last).stream().map(this::describe).toList();
  }

  private String describe(ReadOnlyLog.Range range) {
    return "entries %d to %d of the WAL in %s are damaged or missing"
        .formatted(range.first(), range.last(), directory.log());
  }

  void requireStarted() throws DataDirectory.RefusedException {
    if (genesis.equals(NEVER_STARTED)) {
      throw new DataDirectory.RefusedException(path() + " belongs to a member that never started");
    }
  }

  void forEach(long from, long to, Consumer<Entry> visitor) throws IOException {
    log.forEach(from, to, visitor);
  }

  Path path() {
    return directory.member().getParent();
  }

  Genesis genesis() {
    return genesis;
  }

  RevisionLog.Manifest checkpoint() {
    return checkpoint;
  }

  ReadOnlyLog wal() {
    return log;
  }

  LogSummary summary() {
    return summary;
  }
}
