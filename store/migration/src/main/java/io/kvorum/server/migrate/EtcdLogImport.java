package io.kvorum.server.migrate;

import io.kvorum.raft.Entry;
import io.kvorum.raft.HardState;
import io.kvorum.raft.log.SegmentedLog;
import io.kvorum.server.apply.Machine;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;

/**
 * Writes the entries that etcd's database does not contain yet into an empty log, with etcd's term,
 * vote and commit index. Uncommitted entries are included: a write may have been acknowledged
 * although no member has recorded that it is committed, and only an election can tell.
 */
public final class EtcdLogImport {
  private static final long UNSYNCED_BYTES_MAX = 4 << 20;

  private final EtcdWal wal;
  private final EtcdMemberState state;
  private final EtcdEntryTranslator.Rules rules;

  /** Takes the values that follow from the member's flags, which are the same as etcd's. */
  public EtcdLogImport(
      EtcdWal wal, EtcdMemberState state, int maxLearners, long minLeaseTtlSeconds) {
    this.wal = wal;
    this.state = state;
    boolean strictTransactions = state.version().startsWith("3.7.");
    this.rules = new EtcdEntryTranslator.Rules(maxLearners, minLeaseTtlSeconds, strictTransactions);
  }

  /**
   * The log is durable when this returns.
   *
   * @param trial a copy of the imported state that is discarded afterwards
   * @param apply applies an entry to that copy
   * @throws RefusedFileException if the effect of an entry is unknown
   */
  public void run(SegmentedLog log, Machine.Parts trial, Consumer<Entry> apply) throws IOException {
    var translator = new EtcdEntryTranslator(rules, trial.auth(), trial.leases());
    HardState last = wal.hardState();
    log.reset(state.index(), state.term());
    log.append(new HardState(last.term(), last.vote(), state.index()), List.of());
    long unsynced = 0;
    for (long index = state.index() + 1; index <= wal.lastIndex(); index++) {
      Entry entry = translator.translate(wal.entry(index));
      apply.accept(entry);
      long commit = Math.clamp(last.commit(), state.index(), index);
      log.append(new HardState(last.term(), last.vote(), commit), List.of(entry));
      unsynced += entry.sizeBytes();
      if (unsynced >= UNSYNCED_BYTES_MAX) {
        log.sync();
        unsynced = 0;
      }
    }
    log.sync();
  }
}
