package io.kvorum.server.runtime.directory;

import io.kvorum.mvcc.RevisionLog;
import io.kvorum.mvcc.segment.StoreDirectory;
import io.kvorum.protocol.internal.MachineState;
import io.kvorum.raft.EntryType;
import io.kvorum.raft.Membership;
import io.kvorum.raft.MembershipChange;
import io.kvorum.raft.log.LogAgreement;
import io.kvorum.raft.log.ReadOnlyLog;
import io.kvorum.server.cluster.Genesis;
import io.kvorum.server.cluster.Members;
import io.kvorum.server.logging.Log;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Notices that a member's files are from different moments. That proves a restore, so the newer
 * ones need not be current either. It runs after all refusals, and before a repair destroys the
 * evidence.
 *
 * <ol>
 *   <li>Beside an older WAL, the store's unsealed segments may have the last copy of some writes.
 *       They are set aside.
 *   <li>A member with peers notes the restore in its state copy, which makes its votes conditional
 *       until it has caught up with a leader. A forced start then skips revisions.
 * </ol>
 */
record RollbackCheck(DataDirectory directory, Genesis genesis) {
  private static final Log LOG = Log.of(RollbackCheck.class);

  void run() throws IOException, StartException {
    var agreement = new LogAgreement(directory.log(), WalDamage.stateCopy(directory.member()));
    // A store without a manifest was lost, which is damage and no restore.
    boolean hasStore = !StoreDirectory.lacksManifest(directory.store());
    Optional<String> olderStore =
        hasStore ? DirectoryCheck.olderStore(directory, agreement) : Optional.empty();
    Optional<String> olderWal = agreement.requireSameLog().older();
    if (olderWal.isPresent() && hasStore) {
      StoreDirectory.setAsideUnsealed(directory.store(), directory.guard());
    }
    Optional<String> olderCopy = agreement.olderCopy();
    Optional<String> evidence = olderWal.or(() -> olderStore).or(() -> olderCopy);
    if (evidence.isEmpty() || (olderStore.isEmpty() && isAlone())) {
      return;
    }
    directory.guard().check();
    if (!agreement.distrust()) {
      throw StoreChecks.refused(evidence.get() + LogAgreement.OLDER_DATA);
    }
    LOG.warn(
        "this member's files were restored from different moments. Until it has caught up with a"
            + " leader, it helps to elect one only together with all voters",
        "evidence",
        evidence.get());
  }

  /** An older checkpoint may be from before the other members were added. */
  private boolean isAlone() throws IOException {
    Optional<RevisionLog.Manifest> checkpoint = DirectoryCheck.readCheckpoint(directory.store());
    Members members = new Members(genesis);
    if (checkpoint.isPresent()) {
      members.restore(MachineState.parseFrom(checkpoint.get().machineState()));
    }
    ReadOnlyLog wal = ReadOnlyLog.open(directory.log());
    List<MembershipChange> changes = new ArrayList<>();
    wal.forEach(
        Math.max(wal.firstIndex(), checkpoint.map(RevisionLog.Manifest::index).orElse(0L) + 1),
        wal.lastIndex(),
        entry -> {
          if (entry.type() == EntryType.MEMBERSHIP) {
            changes.add(MembershipChange.decode(entry.data()));
          }
        });
    Membership membership = members.view().membership();
    for (MembershipChange change : changes) {
      membership = membership.with(change);
    }
    return membership.voters().size() == 1
        && membership.isVoter(genesis.memberId())
        && membership.learners().isEmpty();
  }
}
