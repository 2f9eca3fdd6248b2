package io.kvorum.raft.core;

import io.kvorum.raft.Entry;
import io.kvorum.raft.HardState;
import io.kvorum.raft.Membership;
import io.kvorum.raft.Message;
import io.kvorum.raft.SnapshotMeta;
import io.kvorum.raft.log.SegmentedLog;
import io.kvorum.raft.log.SegmentedLog.Position;
import io.kvorum.raft.log.SimulatedWal;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * A simulated member whose core runs on the real WAL, which it calls in the order of {@code
 * RaftDriver}. The inherited logs in memory are only the model that the WAL is compared with.
 */
final class WalMember extends SimMember {
  private static final int CLEANUP_TICKS = 15;

  /** Each start adds a term, and the clock stands still between interrupted starts. */
  private static final int TERMS_AHEAD_MAX = 100;

  /** The process has died while it installed a snapshot. */
  static final class CrashedException extends RuntimeException {}

  final SimulatedWal wal;
  private final Random random;
  private final Simulation.Storage storage;
  private final LongSupplier clock;
  private final Map<Position, Entry> appended = new HashMap<>();
  private final List<String> forgottenVotes = new ArrayList<>();
  private SegmentedLog log;
  private boolean interrupted;
  private int ticks;

  /** The last entry that was durable at the crash, and that no unfinished write replaces. */
  private long promisedIndex;

  WalMember(
      RaftConfig config,
      Membership membership,
      Random random,
      Rules rules,
      Consumer<Message> network,
      Checker checker,
      Simulation.Storage storage,
      LongSupplier clock) {
    super(config, membership, random::nextInt, rules, network, checker);
    this.random = random;
    this.storage = storage;
    this.clock = clock;
    this.wal = new SimulatedWal(random, () -> checkpoint.index(), clock);
    recover();
  }

  @Override
  void recover() {
    run(this::open);
    checkPromises();
    hardState = log.hardState();
    long base = log.firstIndex() - 1;
    durable = new MemoryLog();
    durable.reset(new SnapshotMeta(base, log.term(base), checkpoint.membership()));
    for (long index = base + 1; index <= log.lastIndex(); index++) {
      Entry entry = appended.get(new Position(log.term(index), index));
      Checker.require(entry != null, "durability: member " + id + " has invented entry " + index);
      durable.append(List.of(entry));
    }
    checker.stores(this, durable.entries(base + 1, durable.lastIndex() + 1, Long.MAX_VALUE));
    view = durable.copy();
    startOn(log);
  }

  private void open() throws IOException {
    log = wal.open();
    long index = checkpoint.index();
    if (index > log.lastIndex() || log.term(index) != checkpoint.term()) {
      log.reset(index, checkpoint.term());
    }
    HardState state = log.hardState();
    if (state.term() < checkpoint.term()) {
      log.append(new HardState(checkpoint.term(), 0, Math.max(index, state.commit())), List.of());
      log.sync();
    }
  }

  @Override
  Optional<SimRestores.Moment> snapshot() {
    if (!isUp() || wal.isDamaged()) {
      return Optional.empty();
    }
    // The real log is cut at other places than its model.
    durable.cutTo(Math.min(log.firstIndex() - 1, durable.lastIndex()));
    return snapshot(wal.snapshot());
  }

  @Override
  boolean notices(SimRestores.Moment earlier, SimRestores.Moment later) {
    return later.files().hasAppliedBeyond(earlier.files());
  }

  @Override
  void restore(SimRestores.Moment data, SimRestores.Moment wal, long clock) {
    // A store that the WAL does not continue is replaced by a peer's.
    boolean continued = data.checkpoint().index() >= wal.log().firstIndex() - 1;
    checkpoint = continued ? data.checkpoint() : wal.checkpoint();
    hardState = HardState.EMPTY;
    promisedIndex = 0;
    this.wal.restore(data.files(), wal.files());
  }

  private void checkPromises() {
    HardState found = log.hardState();
    Checker.require(
        found.term() <= clock.getAsLong() + TERMS_AHEAD_MAX,
        "term: member " + id + " is ahead of the clock in term " + found.term());
    boolean keepsVote = hardState.vote() == 0 || found.vote() == hardState.vote();
    if (found.term() < hardState.term() || (found.term() == hardState.term() && !keepsVote)) {
      forgottenVotes.add(hardState + " became " + found);
    }
    for (long index = checkpoint.index() + 1; index <= promisedIndex; index++) {
      long term = durable.term(index);
      boolean known = index <= log.lastIndex() ? log.term(index) == term : log.lostTerm() >= term;
      Checker.require(known, "durability: member " + id + " has forgotten entry " + index);
    }
  }

  /** This is checked last, so that a run shows the double vote if one follows. */
  void requireNoForgottenVote() {
    Checker.require(
        forgottenVotes.isEmpty(),
        "durability: member " + id + " has forgotten a vote: " + forgottenVotes);
  }

  @Override
  void take(Ready ready) {
    while (ready.install() != null && !writes.isEmpty()) {
      sync();
    }
    super.take(ready);
    if (ready.install() != null) {
      install(ready.install());
    }
    ready.append().forEach(entry -> appended.put(new Position(entry.term(), entry.index()), entry));
    log.append(ready.hardState(), ready.append());
  }

  private void install(SnapshotMeta meta) {
    checkpoint = meta;
    if (core.installKeepsLog()) {
      return;
    }
    SimulatedWal.Work reset = () -> log.reset(meta.index(), meta.term());
    if (random.nextInt(4) == 0) {
      interrupted = true;
      run(() -> wal.runPartly(reset));
      throw new CrashedException();
    }
    run(reset);
  }

  @Override
  boolean sync() {
    wal.ignoreFsyncs(
        storage == Simulation.Storage.WAL_WITH_UNSYNCED_VOTES
            && log.hardState().vote() != 0
            && log.durableIndex() == log.lastIndex());
    run(log::sync);
    wal.ignoreFsyncs(false);
    return super.sync();
  }

  @Override
  void onApply(Entry entry) {
    super.onApply(entry);
    Checker.require(
        Arrays.equals(entry.data(), view.get(entry.index()).data()),
        "durability: member " + id + " has read other content for entry " + entry.index());
    run(() -> log.committed(entry.index(), entry.term()));
  }

  @Override
  void checkpoint(int keep) {
    takeCheckpoint();
    log.cut(applied);
  }

  private void takeCheckpoint() {
    checkpoint = new SnapshotMeta(applied, appliedTerm, core.status().membership());
  }

  @Override
  void rest() {
    if (random.nextInt(8) == 0) {
      run(log::mark);
    }
    if (++ticks % CLEANUP_TICKS == 0 && wal.isDamaged()) {
      dropDamagedFiles();
      run(wal::scrub);
    }
  }

  private void dropDamagedFiles() {
    if (log.damage().isPresent() && !core.parts.log.isInstalling()) {
      takeCheckpoint();
      if (core.status().leader() != 0) {
        log.dropDamaged(applied);
      }
    }
  }

  @Override
  void crash(int tornEntries) {
    if (!interrupted) {
      run(() -> wal.runPartly(this::lastWork));
    }
    interrupted = false;
    wal.crash();
    promisedIndex = durable.lastIndex();
    for (Write write : writes) {
      if (write.install() != null && !write.keepsLog()) {
        promisedIndex = 0;
      } else if (!write.append().isEmpty()) {
        promisedIndex = Math.min(promisedIndex, write.append().getFirst().index() - 1);
      }
    }
    // Any entry that was handed to the WAL may have survived, which SimChurn needs to know.
    durable = view;
    super.crash(-1);
  }

  private void lastWork() throws IOException {
    switch (random.nextInt(6)) {
      case 0 -> log.close();
      case 1 -> dropDamagedFiles();
      case 2 -> {
        if (!core.parts.log.isInstalling()) {
          checkpoint(0);
        }
      }
      default -> log.sync();
    }
  }

  private void run(SimulatedWal.Work work) {
    try {
      work.run();
    } catch (IOException e) {
      throw new UncheckedIOException("the WAL of member " + id + " has failed: " + e, e);
    }
  }
}
