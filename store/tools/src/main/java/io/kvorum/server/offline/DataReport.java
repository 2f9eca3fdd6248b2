package io.kvorum.server.offline;

import io.kvorum.mvcc.MvccOptions;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.WorkListener;
import io.kvorum.mvcc.store.VersionedStore;
import io.kvorum.protocol.internal.MachineState;
import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryType;
import io.kvorum.raft.HardState;
import io.kvorum.raft.MembershipChange;
import io.kvorum.raft.log.LogOptions;
import io.kvorum.raft.log.SegmentedLog;
import io.kvorum.server.cluster.Genesis;
import io.kvorum.server.cluster.GenesisFile;
import io.kvorum.server.cluster.MemberIds;
import io.kvorum.server.cluster.Members;
import io.kvorum.server.runtime.DataDirectory;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.util.Set;

/** Looks at the data directory of a stopped or killed member. The directory is locked meanwhile. */
public final class DataReport {
  private static final long CHUNK_BYTES = 16L << 20;

  private final Path dataDirectory;
  private final Path walDirectory;
  private final PrintStream out;

  /**
   * @param walDirectory where the log is; null for where the member had it
   */
  public DataReport(Path dataDirectory, Path walDirectory, PrintStream out) {
    this.dataDirectory = dataDirectory;
    this.walDirectory = walDirectory;
    this.out = out;
  }

  /** Prints each entry that is known to be committed and that the log still holds, in order. */
  public void dump(EntryPrinter lines) throws IOException, DataDirectory.RefusedException {
    try (DataDirectory directory = open(dataDirectory, walDirectory);
        SegmentedLog log = SegmentedLog.open(directory.log(), LogOptions.defaults());
        MvccStore store = VersionedStore.open(directory.store(), MvccOptions.DEFAULT)) {
      // Behind a snapshot that the log does not know, nothing more than it noted itself is certain.
      long last = OfflineLog.isSuperseded(log, store.checkpoint()) ? log.hardState().commit() : committed(directory, log, store.checkpoint());
      lines.print(log, log.firstIndex(), last);
    }
  }

  /**
   * The last index that is known to be committed. The commit index in the log is written with the next entries or at rest, so after a kill it may lag behind what
   * was acknowledged:
   *
   * <ol>
   *   <li>what the checkpoint holds and what the log calls committed is;
   *   <li>behind that, as long as the membership up to an entry has this member as its only voter, the entry is: it is durable here, and no other vote counts;
   *   <li>the first entry that needs other votes ends it. Nobody can tell from this directory whether those were given.
   * </ol>
   */
  private static long committed(DataDirectory directory, SegmentedLog log, MvccStore.Checkpoint checkpoint) throws IOException {
    long known = Math.max(Math.min(log.hardState().commit(), log.lastIndex()), checkpoint.index());
    Genesis genesis = new GenesisFile(directory.member()).read();
    if (genesis == null) {
      return known;
    }
    Members members = new Members(genesis);
    members.restore(MachineState.parseFrom(checkpoint.machineState()));
    for (long next = checkpoint.index() + 1; next <= log.lastIndex(); ) {
      for (Entry entry : log.entries(next, log.lastIndex() + 1, CHUNK_BYTES)) {
        boolean alone = members.view().membership().voters().equals(Set.of(genesis.memberId()));
        if (entry.index() > known && !alone) {
          return known;
        }
        known = Math.max(known, entry.index());
        if (entry.type() == EntryType.MEMBERSHIP) {
          members.apply(MembershipChange.decode(entry.data()));
        }
        next = entry.index() + 1;
      }
    }
    return known;
  }

  /** Prints who the member is and how far it is, as one JSON object. */
  public int inspect(WorkListener work) throws IOException, DataDirectory.RefusedException {
    try (DataDirectory directory = open(dataDirectory, walDirectory);
        SegmentedLog log = SegmentedLog.open(directory.log(), LogOptions.defaults());
        MvccStore store = VersionedStore.open(directory.store(), MvccOptions.DEFAULT.reportingTo(work))) {
      Genesis genesis = new GenesisFile(directory.member()).read();
      HardState state = log.hardState();
      MvccStore.Checkpoint checkpoint = store.checkpoint();
      MachineState machine = MachineState.parseFrom(checkpoint.machineState());
      out.printf(
          "{\"cluster_id\":\"%s\",\"member_id\":\"%s\",\"term\":%d,\"commit\":%d,\"first_index\":%d,\"last_index\":%d,\"last_term\":%d,"
              + "\"checkpoint\":{\"index\":%d,\"term\":%d,\"revision\":%d,\"members\":%d},\"revision\":%d,\"compact_revision\":%d,\"size_bytes\":%d}%n",
          hex(genesis == null ? 0 : genesis.clusterId()), hex(genesis == null ? 0 : genesis.memberId()), state.term(), committed(directory, log, checkpoint),
          log.firstIndex(), log.lastIndex(), log.lastIndex() < log.firstIndex() ? checkpoint.term() : log.term(log.lastIndex()),
          checkpoint.index(), checkpoint.term(), checkpoint.revision(), machine.getMembersCount(),
          store.revision(), store.compactRevision(), store.sizeBytes());
    }
    out.flush();
    return 0;
  }

  private static String hex(long id) {
    return MemberIds.hex(id);
  }

  /** A directory that cannot be read must not pass for one without data. */
  private static void requireAccess(Path directory) throws IOException {
    try {
      Files.newDirectoryStream(directory).close();
    } catch (AccessDeniedException denied) {
      throw new IOException("cannot access " + directory + ": permission denied; run the command as the member's user", denied);
    } catch (NoSuchFileException | NotDirectoryException absent) {
      // The caller reports this.
    }
  }

  /** Locks a member's directory; one that is none is refused, and not made. */
  static DataDirectory open(Path dataDirectory, Path walDirectory) throws IOException, DataDirectory.RefusedException {
    if (!DataDirectory.isMember(dataDirectory)) {
      requireAccess(dataDirectory.resolve("member"));
      throw new DataDirectory.RefusedException(dataDirectory + " is not a member's data directory");
    }
    return DataDirectory.open(dataDirectory, walDirectory != null ? walDirectory : DataDirectory.knownLog(dataDirectory));
  }
}
