package io.kvorum.server.runtime;

import io.kvorum.mvcc.DiskSpace;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.protocol.etcdserverpb.AlarmType;
import io.kvorum.protocol.internal.RaftMessages;
import io.kvorum.raft.RaftStatus;
import io.kvorum.raft.log.SegmentedLog;
import io.kvorum.raft.node.DiskRoom;
import io.kvorum.server.duty.Duties;
import io.kvorum.server.peer.MessageGuard;
import io.kvorum.server.propose.EntryAdmission;
import io.kvorum.server.propose.QuorumSpace;
import io.kvorum.server.propose.SpaceShortage;
import io.kvorum.server.runtime.directory.WalBudget;
import java.nio.file.Path;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** Connects the rules for disk space to a member's store, WAL, peers and watchers. */
final class MemberSpace {
  private static final long CHECK_MILLIS = 200;
  private static final long ALLOCATION_MILLIS = 500;

  final QuorumSpace quorum;
  final SpaceShortage shortage;
  final DiskRoom room;
  private final Replica replica;
  private final SegmentedLog log;
  private final LongSupplier walFreeBytes;

  MemberSpace(
      Replica replica,
      SegmentedLog log,
      Path walDir,
      Supplier<RaftStatus> raft,
      long electionMillis) {
    this.replica = replica;
    this.log = log;
    this.walFreeBytes = WalBudget.watchFreeBytes(walDir);
    this.quorum = new QuorumSpace(this::measure, raft, electionMillis, System::nanoTime);
    this.shortage = new SpaceShortage(this::measure, () -> raft.get().applied(), System::nanoTime);
    this.room =
        new EntryAdmission(
            quorum,
            shortage,
            replica.store(),
            replica.lessor()::keyCount,
            log::allocatedBytes,
            () -> replica.alarms().isActive(AlarmType.NOSPACE));
  }

  /** A failed allocation counts as a used reserve. The WAL may be on a volume of its own. */
  DiskSpace measure() {
    MvccStore store = replica.store();
    DiskSpace space = store.diskSpace();
    if (log.spaceLow()) {
      long freeBytes = Math.min(space.freeBytes(), walFreeBytes.getAsLong());
      return QuorumSpace.exhausted(new DiskSpace(freeBytes, space.workBytes(), space.keys()));
    }
    return store.canAllocate() ? space : QuorumSpace.exhausted(space);
  }

  /** Returns a guard that also exchanges the reports of disk space. */
  MessageGuard reporting(MessageGuard guard) {
    return new MessageGuard() {
      @Override
      public void annotate(long to, RaftMessages.Builder batch) {
        guard.annotate(to, batch);
        quorum.annotate(batch, shortage.reason().isPresent());
      }

      @Override
      public boolean admits(long from, RaftMessages batch) {
        boolean admitted = guard.admits(from, batch);
        if (admitted) {
          quorum.heard(from, batch);
        }
        return admitted;
      }
    };
  }

  void start(Duties duties, ScheduledExecutorService disk) {
    // This makes the store repeat an allocation that has failed.
    duties.every("space-allocation", disk, 0, ALLOCATION_MILLIS, replica.store()::spaceLow);
    duties.every("space-shortage", duties.timer(), 0, CHECK_MILLIS, this::check);
  }

  private void check() {
    // Watchers would get no events here, so their clients must try another member.
    shortage.refusal().ifPresent(reason -> replica.watches().endAll(reason, () -> {}));
  }
}
