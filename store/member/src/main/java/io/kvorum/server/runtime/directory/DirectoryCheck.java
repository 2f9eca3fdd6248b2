package io.kvorum.server.runtime.directory;

import com.google.protobuf.InvalidProtocolBufferException;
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
 */
public final class DirectoryCheck {
  /** Larger entries are not parsed, because they are no announcements. */
  private static final int ANNOUNCEMENT_BYTES_MAX = 16 << 10;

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
  private static Optional<RevisionLog.Manifest> readCheckpoint(Path store) throws IOException {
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
            new LogAgreement(directory.log(), WalDamage.stateCopy(directory.member(), true)));
  }

  public void beforeStart(ServerConfig.Cluster options)
      throws IOException, DataDirectory.RefusedException, StartException {
    if (genesis.isEmpty()) {
      if (DataDirectory.hasStarted(directory.member().getParent())) {
        throw new DataDirectory.RefusedException(
            directory.member()
                + " has lost both copies of the file genesis; put one back, or replace this"
                + " member",
            DataState.DAMAGED);
      }
      beforeReading();
      return;
    }
    long self = genesis.get().memberId();
    // A forced start with a token changes the cluster id in one file after the other.
    if (options.forceNewToken().isEmpty()) {
      directory.requireIdentity(MemberIds.hex(genesis.get().clusterId()), MemberIds.hex(self));
    }
    boolean forced = options.forceNew() && ForceGuard.of(options, self, directory).isFirstUse();
    StateCopyOptions copy = WalDamage.stateCopy(directory.member(), forced);
    LogAgreement agreement = new LogAgreement(directory.log(), copy);
    boolean hasEnd = requireOwnWal(agreement);
    if (forced) {
      identity.requireNoOtherOwner();
    }
    if (checkpoint.isEmpty() || StoreDirectory.lacksManifest(directory.store())) {
      // A store that was lost looks like one from before the first checkpoint, but its state copy
      // is current.
      agreement.requireCurrentCopy();
      if (checkpoint.isEmpty() || hasEnd) {
        return;
      }
    } else if (agreement.requireCheckpoint(
            checkpoint.get().index(), directory.store().resolve("MANIFEST"))
        && hasEnd) {
      return;
    }
    long index = checkpoint.get().index();
    LogOptions dryRun = LogOptions.defaults().withDisk(new DryRunDisk(new FileDisk()));
    LogVolume volume = new LogVolume(Long.MAX_VALUE, () -> false, () -> index, () -> 0);
    try (SegmentedLog log = SegmentedLog.open(directory.log(), dryRun, volume, copy)) {
      if (!forced
          && log.firstIndex() <= index + 1
          && members().view().members().keySet().equals(Set.of(self))) {
        WalDamage.requireEntriesOrPeers(log, index);
      }
    }
  }

  private boolean requireOwnWal(LogAgreement agreement)
      throws IOException, DataDirectory.RefusedException {
    boolean paired = identity.verify();
    boolean hasEnd = agreement.requireSameLog();
    if (!paired) {
      ReadOnlyLog wal = ReadOnlyLog.open(directory.log());
      if (wal.lastIndex() >= wal.firstIndex()
          && !DataDirectory.hasStarted(directory.member().getParent())) {
        throw identity.foreign("it has entries, but no member has run on that directory");
      }
      if (genesis.isPresent() && checkpoint.isPresent()) {
        requireFittingEntries(wal, checkpoint.get());
      }
    }
    return hasEnd;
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
          : LogRequest.parseFrom(entry.data());
    } catch (InvalidProtocolBufferException noRequest) {
      return LogRequest.getDefaultInstance();
    }
  }

  private Members members() throws IOException {
    Members members = new Members(genesis.orElseThrow());
    members.restore(MachineState.parseFrom(checkpoint.orElseThrow().machineState()));
    return members;
  }
}
