package io.kvorum.server.runtime.directory;

import io.kvorum.mvcc.RevisionLog;
import io.kvorum.mvcc.StoreCorruptException;
import io.kvorum.mvcc.segment.ReadOnlyRevisionLog;
import io.kvorum.mvcc.segment.StoreDirectory;
import io.kvorum.protocol.internal.LogRequest;
import io.kvorum.protocol.internal.MachineState;
import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryType;
import io.kvorum.raft.MembershipChange;
import io.kvorum.raft.log.DryRunDisk;
import io.kvorum.raft.log.FileDisk;
import io.kvorum.raft.log.LogAgreement;
import io.kvorum.raft.log.LogOptions;
import io.kvorum.raft.log.LogVolume;
import io.kvorum.raft.log.ReadOnlyLog;
import io.kvorum.raft.log.SegmentedLog;
import io.kvorum.raft.log.StateCopyOptions;
import io.kvorum.server.apply.LogRequests;
import io.kvorum.server.cluster.Genesis;
import io.kvorum.server.cluster.GenesisFile;
import io.kvorum.server.cluster.History;
import io.kvorum.server.cluster.MemberIds;
import io.kvorum.server.cluster.Members;
import io.kvorum.server.config.ServerConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/**
 * Proves that the files of a stopped member belong together. It only reads, and it runs before
 * anything is opened or repaired, so undoing the mistake behind a refusal brings everything back.
 *
 * <ol>
 *   <li>The marker, the genesis and the WAL must name the same member ({@link WalIdentity}).
 *   <li>The WAL must agree with the state copy and with the checkpoint ({@link LogAgreement}).
 *   <li>Without a shared id, as with files of an earlier release, its entries must fit the
 *       checkpoint.
 *   <li>A WAL that lacks files or its end is opened in a dry run, because its repair could refuse.
 * </ol>
 *
 * <p>If one of two directories with a shared id is merely older, a member with peers repairs
 * itself: Raft fetches the entries that the WAL lacks, and {@link StoreOpener} fetches a store that
 * the WAL continues. Any other member is refused if it would lose entries.
 */
public final class DirectoryCheck {
  /** Larger entries are not parsed, because they are no announcements. */
  private static final int ANNOUNCEMENT_BYTES_MAX = 16 << 10;

  private static final String OLDER_WAL =
      ". The WAL was rolled back, or copied while the member was running. Put the current WAL back."
          + " If it is lost, replace this member while the others have a quorum. Without one, start"
          + " once with --force-new-cluster, which drops the missing entries. It does nothing with"
          + " a token that was used before";

  private final DataDirectory directory;
  private final WalIdentity identity;
  private final Optional<Genesis> genesis;
  private final Optional<RevisionLog.Manifest> checkpoint;

  public DirectoryCheck(DataDirectory directory) throws IOException {
    this.directory = directory;
    this.identity = directory.walIdentity();
    this.genesis = Optional.ofNullable(new GenesisFile(directory.member()).read());
    this.checkpoint = readCheckpoint(directory.store());
  }

  /** Returns nothing for a store without a readable manifest, which {@link StoreOpener} judges. */
  static Optional<RevisionLog.Manifest> readCheckpoint(Path store) throws IOException {
    try {
      return Optional.of(ReadOnlyRevisionLog.readCheckpoint(store));
    } catch (StoreCorruptException damaged) {
      return Optional.empty();
    }
  }

  /** Refuses a foreign WAL. Offline commands accept files of different ages, and report gaps. */
  public void beforeReading() throws IOException, DataDirectory.RefusedException {
    var _ =
        requireOwnWal(
            identity.verify(),
            new LogAgreement(directory.log(), WalDamage.stateCopy(directory.member(), true)));
  }

  public void beforeStart(ServerConfig config)
      throws IOException, DataDirectory.RefusedException, StartException {
    ServerConfig.Cluster options = config.cluster();
    if (genesis.isEmpty()) {
      if (directory.marker().hasStarted()) {
        throw new DataDirectory.RefusedException(
            directory.member()
                + " has lost both copies of the file genesis. Put one back from any copy of this"
                + " directory, or "
                + StartException.REPLACE,
            DataState.DAMAGED);
      }
      beforeReading();
      return;
    }
    long self = genesis.get().memberId();
    // A forced start with a token changes the cluster id in one file after the other.
    if (options.forceNewToken().isEmpty()) {
      directory
          .marker()
          .requireIdentity(MemberIds.hex(genesis.get().clusterId()), MemberIds.hex(self));
    }
    boolean forced = options.forceNew() && ForceGuard.of(options, self, directory).isFirstUse();
    StateCopyOptions copy = WalDamage.stateCopy(directory.member(), forced);
    LogAgreement agreement = new LogAgreement(directory.log(), copy);
    boolean paired = identity.verify();
    LogAgreement.Verdict wal = requireOwnWal(paired, agreement);
    if (forced) {
      identity.requireNoOtherOwner();
    } else if (!paired && wal.older().isPresent()) {
      throw new DataDirectory.RefusedException(wal.older().get() + OLDER_WAL);
    }
    boolean peersCanRepair =
        paired && !forced && !StoreOpener.peerUrls(config, directory, genesis.get()).isEmpty();
    boolean hasManifest =
        checkpoint.isPresent() && !StoreDirectory.lacksManifest(directory.store());
    long index = checkpoint.map(RevisionLog.Manifest::index).orElse(0L);
    LogAgreement.Reach reach = agreement.reach(index);
    if (reach.droppedIndex() > index && peersCanRepair) {
      // A WAL that cannot be opened must be refused before the store is replaced.
      dryRun(copy, Long.MAX_VALUE).close();
      return;
    }
    if (!hasManifest) {
      // A store that was lost looks like one from before the first checkpoint, but its state copy
      // is current.
      agreement.requireCurrentCopy();
    } else if (reach.droppedIndex() > index) {
      throw new DataDirectory.RefusedException(
          directory.store() + ": " + olderStore(index, directory, reach) + LogAgreement.OLDER_DATA);
    }
    if (checkpoint.isEmpty() || (wal.hasEnd() && (reach.continued() || !hasManifest))) {
      return;
    }
    try (SegmentedLog log = dryRun(copy, index)) {
      if (!forced) {
        requireEntriesOrPeers(log, index, wal);
      }
    }
  }

  /** Returns the evidence that the WAL has dropped entries which the checkpoint lacks. */
  static Optional<String> olderStore(DataDirectory directory, LogAgreement agreement)
      throws IOException {
    Optional<RevisionLog.Manifest> checkpoint = readCheckpoint(directory.store());
    if (checkpoint.isEmpty()) {
      return Optional.empty();
    }
    long index = checkpoint.get().index();
    LogAgreement.Reach reach = agreement.reach(index);
    return Optional.of(olderStore(index, directory, reach))
        .filter(_ -> reach.droppedIndex() > index);
  }

  private static String olderStore(long index, DataDirectory directory, LogAgreement.Reach reach) {
    return "the checkpoint, which ends at entry %d, is older than the WAL in %s, which begins after entry %d"
        .formatted(index, directory.log(), reach.droppedIndex());
  }

  private SegmentedLog dryRun(StateCopyOptions copy, long checkpointIndex) throws IOException {
    LogOptions options = LogOptions.defaults().withDisk(new DryRunDisk(new FileDisk()));
    LogVolume volume = new LogVolume(Long.MAX_VALUE, () -> false, () -> checkpointIndex, () -> 0);
    return SegmentedLog.open(directory.log(), options, volume, copy);
  }

  private void requireEntriesOrPeers(SegmentedLog log, long index, LogAgreement.Verdict wal)
      throws IOException, DataDirectory.RefusedException, StartException {
    Set<Long> self = Set.of(genesis.orElseThrow().memberId());
    var view = members().view();
    // A learner cannot end the doubt of the only voter, because it never leads.
    if (wal.older().isPresent() && log.lostTerm() != 0 && view.membership().voters().equals(self)) {
      throw new DataDirectory.RefusedException(wal.older().get() + OLDER_WAL);
    }
    if (log.firstIndex() <= index + 1 && view.members().keySet().equals(self)) {
      WalDamage.requireEntriesOrPeers(log, index);
    }
  }

  private LogAgreement.Verdict requireOwnWal(boolean paired, LogAgreement agreement)
      throws IOException, DataDirectory.RefusedException {
    LogAgreement.Verdict verdict = agreement.requireSameLog();
    if (!paired) {
      ReadOnlyLog wal = ReadOnlyLog.open(directory.log());
      if (wal.lastIndex() >= wal.firstIndex() && !directory.marker().hasStarted()) {
        throw identity.foreign("it has entries, but no member has run on that directory");
      }
      if (genesis.isPresent() && checkpoint.isPresent()) {
        requireFittingEntries(wal, checkpoint.get());
      }
    }
    return verdict;
  }

  private void requireFittingEntries(ReadOnlyLog wal, RevisionLog.Manifest saved)
      throws IOException, DataDirectory.RefusedException {
    long index = saved.index();
    long commit = wal.hardState().commit();
    if (index <= commit && wal.missing(index, index).isEmpty() && wal.term(index) != saved.term()) {
      throw identity.foreign("its entry " + index + " has another term than the checkpoint");
    }
    // Each start adds an announcement, and a membership change adds an id.
    Set<Long> named = new HashSet<>();
    Set<Long> histories = new HashSet<>();
    Members members = members();
    Set<Long> known = new HashSet<>(members.view().members().keySet());
    known.addAll(MachineState.parseFrom(saved.machineState()).getRemovedMembersList());
    genesis.orElseThrow().contacts().forEach(contact -> known.add(contact.id()));
    boolean alone = known.size() == 1;
    wal.forEach(
        wal.firstIndex(),
        wal.lastIndex(),
        entry -> {
          if (entry.type() == EntryType.MEMBERSHIP) {
            if (entry.index() > index) {
              known.add(MembershipChange.decode(entry.data()).memberId());
            }
            return;
          }
          var announcement = parse(entry).getClusterMemberAttrSet();
          named.add(announcement.getMemberId());
          histories.add(entry.index() <= commit ? announcement.getOfferedHistoryId() : 0);
        });
    // With peers, a member that lags can vote for one that it does not know yet.
    named.add(alone ? wal.hardState().vote() : 0);
    named.remove(0L);
    histories.remove(0L);
    if (!named.isEmpty() && Collections.disjoint(named, known)) {
      throw identity.foreign(
          "it names member "
              + MemberIds.hex(Collections.min(named))
              + ", and no member of this cluster");
    }
    // Only a cluster's first id comes from the start of its log. An odd id was assigned later.
    History history = members.history();
    boolean founding =
        history.isKnown() && history.id() == history.origin() && history.id() % 2 == 0;
    if (founding
        && wal.missing(1, commit).isEmpty()
        && !histories.isEmpty()
        && !histories.contains(history.id())) {
      throw identity.foreign("it begins another history than that of " + directory.store());
    }
  }

  private static LogRequest parse(Entry entry) {
    try {
      return entry.data().length > ANNOUNCEMENT_BYTES_MAX
          ? LogRequest.getDefaultInstance()
          : LogRequests.parse(entry.data());
    } catch (IOException noRequest) {
      return LogRequest.getDefaultInstance();
    }
  }

  private Members members() throws IOException {
    Members members = new Members(genesis.orElseThrow());
    members.restore(MachineState.parseFrom(checkpoint.orElseThrow().machineState()));
    return members;
  }
}
