package io.kvorum.server.offline;

import io.kvorum.mvcc.MvccOptions;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.store.VersionedStore;
import io.kvorum.protocol.internal.MachineState;
import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryType;
import io.kvorum.raft.Membership;
import io.kvorum.raft.MembershipChange;
import io.kvorum.raft.log.LogOptions;
import io.kvorum.raft.log.SegmentedLog;
import io.kvorum.server.cluster.Genesis;
import io.kvorum.server.cluster.GenesisFile;
import io.kvorum.server.cluster.Members;
import io.kvorum.server.runtime.DataDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.NavigableMap;
import java.util.TreeMap;

/** The Raft log of a stopped or killed member. Its data directory is locked while this is open. */
final class OfflineLog implements AutoCloseable {
  private static final long CHUNK_BYTES = 16L << 20;

  private final Path path;
  private final DataDirectory directory;
  private final SegmentedLog log;
  private final long clusterId;
  private final LogSummary summary;

  private OfflineLog(
      Path path, DataDirectory directory, SegmentedLog log, long clusterId, LogSummary summary) {
    this.path = path;
    this.directory = directory;
    this.log = log;
    this.clusterId = clusterId;
    this.summary = summary;
  }

  /**
   * Opens and scans the log.
   *
   * @throws DataDirectory.RefusedException if the member has never started, or is running
   */
  static OfflineLog open(Path path, DataDirectory directory)
      throws IOException, DataDirectory.RefusedException {
    SegmentedLog log = null;
    boolean opened = false;
    try {
      Genesis genesis = new GenesisFile(directory.member()).read();
      if (genesis == null) {
        throw new DataDirectory.RefusedException(path + " belongs to a member that never started");
      }
      log = SegmentedLog.open(directory.log(), LogOptions.defaults());
      MvccStore.Checkpoint checkpoint;
      try (MvccStore store = VersionedStore.open(directory.store(), MvccOptions.DEFAULT)) {
        checkpoint = store.checkpoint();
      }
      LogSummary summary = summary(genesis, log, checkpoint);
      opened = true;
      return new OfflineLog(path, directory, log, genesis.clusterId(), summary);
    } finally {
      if (!opened) {
        close(directory, log);
      }
    }
  }

  /**
   * Whether a snapshot has superseded the log. That is the case if the log does not contain the
   * checkpoint's entry; the log then counts as empty from the checkpoint on.
   */
  static boolean isSuperseded(SegmentedLog log, MvccStore.Checkpoint checkpoint) {
    long index = checkpoint.index();
    return index > log.lastIndex()
        || index >= log.firstIndex() - 1 && log.term(index) != checkpoint.term();
  }

  private static LogSummary summary(
      Genesis genesis, SegmentedLog log, MvccStore.Checkpoint checkpoint) throws IOException {
    boolean none = isSuperseded(log, checkpoint);
    long base = none ? checkpoint.index() : log.firstIndex() - 1;
    long last = none ? base : log.lastIndex();
    NavigableMap<Long, Long> terms = new TreeMap<>();
    terms.put(base, none ? checkpoint.term() : log.term(base));
    for (long index = base + 1; index <= last; index++) {
      long term = log.term(index);
      if (term != terms.lastEntry().getValue()) {
        terms.put(index, term);
      }
    }
    Members members = new Members(genesis);
    members.restore(MachineState.parseFrom(checkpoint.machineState()));
    NavigableMap<Long, Membership> memberships = new TreeMap<>();
    memberships.put(checkpoint.index(), members.view().membership());
    for (long next = checkpoint.index() + 1; next <= last; ) {
      for (Entry entry : log.entries(next, last + 1, CHUNK_BYTES)) {
        if (entry.type() == EntryType.MEMBERSHIP) {
          members.apply(MembershipChange.decode(entry.data()));
          Membership after = members.view().membership();
          if (!after.equals(memberships.lastEntry().getValue())) {
            memberships.put(entry.index(), after);
          }
        }
        next = entry.index() + 1;
      }
    }
    long term = Math.max(log.hardState().term(), terms.lastEntry().getValue());
    long known = Math.max(Math.min(log.hardState().commit(), last), checkpoint.index());
    return new LogSummary(genesis.memberId(), term, known, terms, last, memberships);
  }

  Path path() {
    return path;
  }

  long clusterId() {
    return clusterId;
  }

  LogSummary summary() {
    return summary;
  }

  void print(EntryPrinter lines, long from, long to) {
    lines.print(log, from, to);
  }

  @Override
  public void close() throws IOException {
    close(directory, log);
  }

  private static void close(DataDirectory directory, SegmentedLog log) throws IOException {
    try (directory) {
      if (log != null) {
        log.close();
      }
    }
  }
}
