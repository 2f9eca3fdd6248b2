package io.kvorum.raft.core;

import io.kvorum.raft.DivergedLogException;
import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.HardState;
import io.kvorum.raft.Membership;
import io.kvorum.raft.Message;
import io.kvorum.raft.SnapshotMeta;
import io.kvorum.raft.log.SimulatedWal;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.IntUnaryOperator;

/** A member of the simulator: tells the checker what it does. */
class SimMember extends TestMember {
  final Checker checker;
  final Membership initialMembership;
  /** Reads that were asked: what was committed then, anywhere and here. */
  private final Map<Long, long[]> reads = new HashMap<>();
  /** What the files {@code diverged} and {@code lost-data} say. */
  DivergedLogException divergence;
  boolean lostData;
  boolean comparesWithLeaders = true;
  /** Without this delay of the first election, restarted members meet in many more elections. */
  boolean prefersLatestVoter = true;
  /** The leaders up to this term may have counted acknowledgements from before this member's rollback. */
  long rolledBackInTerm;
  /** The newest committed entry that the files knew at the last restore. */
  EntryId restoredCommit = EntryId.NONE;
  long seenCommitTerm;
  long seenLeadingTerm;
  long seenCommit;
  long incarnation;
  long pausedUntil;
  long downUntil;
  long createdAt;
  boolean syncScheduled;
  boolean applyScheduled;
  boolean retired;
  long readsAnswered;

  SimMember(RaftConfig config, Membership membership, IntUnaryOperator jitter, Rules rules, Consumer<Message> network, Checker checker) {
    super(config, membership, jitter, rules, network);
    this.checker = checker;
    this.initialMembership = membership;
  }

  void ask(long context) {
    reads.put(context, new long[] {checker.maxCommitted(), core.parts.log.commit()});
    core.readIndex(context);
  }

  @Override
  boolean sync() {
    List<Entry> stored = writes.isEmpty() ? List.of() : writes.peek().append();
    boolean any = super.sync();
    checker.stores(this, stored);
    return any;
  }

  @Override
  void crash(int tornEntries) {
    Write torn = writes.peek();
    boolean tears = torn != null && torn.install() == null && tornEntries > 0;
    super.crash(tornEntries);
    if (tears) {
      checker.stores(this, torn.append().subList(0, Math.min(tornEntries, torn.append().size())));
    }
    reads.clear();
    incarnation++;
    syncScheduled = false;
    applyScheduled = false;
  }

  /** Starts from what the disk holds. */
  void recover() {
    start();
  }

  /** Takes a snapshot of both volumes of a running member, unless it cannot serve for a restore. */
  Optional<SimRestores.Moment> snapshot() {
    return snapshot(null);
  }

  final Optional<SimRestores.Moment> snapshot(SimulatedWal.Files files) {
    if (!isUp() || core.parts.log.isInstalling()) {
      return Optional.empty();
    }
    EntryId known = restoredCommit.max(new EntryId(applied, appliedTerm));
    return Optional.of(new SimRestores.Moment(durable.copy(), hardState, checkpoint, known, files));
  }

  /** Whether a start on two directories of these moments can tell that they differ. */
  boolean notices(SimRestores.Moment earlier, SimRestores.Moment later) {
    return true;
  }

  /** Does what a start does on a data directory and a WAL of different moments. The member is down. */
  void restore(SimRestores.Moment data, SimRestores.Moment wal, long clock) {
    checkpoint = data.checkpoint().index() < wal.log().firstIndex() - 1 ? wal.checkpoint() : data.checkpoint();
    durable = wal.log().copy();
    long common = Math.min(durable.lastIndex(), data.log().lastIndex());
    if (data.hardState().term() > wal.hardState().term()) {
      while (common > checkpoint.index() && durable.term(common) != data.log().term(common)) {
        durable.loseAfter(--common);
      }
    }
    if (checkpoint.index() > durable.lastIndex() || durable.term(checkpoint.index()) != checkpoint.term()) {
      durable.reset(checkpoint);
    }
    durable.distrust(clock, restoredCommit);
    hardState = new HardState(clock + 1, 0, Math.min(wal.hardState().commit(), durable.lastIndex()));
  }

  /** Does the background work of one tick. */
  void rest() {}

  void restart() {
    recover();
    if (comparesWithLeaders && prefersLatestVoter) {
      core.compareWithLeaders();
    } else if (comparesWithLeaders) {
      core.parts.historyCheck.begin();
    }
    if (divergence != null) {
      core.exclude(divergence, () -> {
        if (!checker.isTermReused()) {
          checker.evidence.readmits(this);
        }
        divergence = null;
      });
    }
    seenLeadingTerm = 0;
    seenCommit = checkpoint.index();
    seenCommitTerm = checkpoint.term();
    checker.observes(this);
  }

  @Override
  void take(Ready ready) {
    if (!ready.append().isEmpty() && ready.install() == null) {
      checker.appends(this, ready.append());
    }
    super.take(ready);
  }

  @Override
  void onApply(Entry entry) {
    checker.applies(this, entry);
  }

  @Override
  void onInstall(SnapshotMeta meta) {
    checker.installs(this, meta);
  }

  @Override
  void onRead(Ready.ReadState state) {
    long[] committed = reads.remove(state.context());
    Checker.require(committed != null, "read " + state.context() + " was answered twice or never asked");
    if (state.index() < 0 || checker.isTermReused()) {
      return;
    }
    readsAnswered++;
    checker.evidence.reads(this, state.index());
    long least = committed[checker.isForked() ? 1 : 0];
    String what = "member " + id + " was given index " + state.index() + " though " + least + " was committed before it asked";
    Checker.require(state.index() >= least, "linearizable read: " + what);
  }
}
