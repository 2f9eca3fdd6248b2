package io.kvorum.raft.core;

import io.kvorum.raft.Entry;
import io.kvorum.raft.LogView;
import io.kvorum.raft.Message;
import java.util.Arrays;
import java.util.List;

/**
 * Compares the end of this log with that of the first leader after a start. A majority that was
 * rolled back can use a term a second time, and a matching index and term then prove nothing.
 *
 * <ol>
 *   <li>The member asks the leader for its own last committed entry and those after it, with the
 *       request of {@link EntryRepair}. Meanwhile it takes no entries, commits nothing by
 *       heartbeats and gets no read index.
 *   <li>It stops if the leader has another term there, or other content under the same term.
 *   <li>It goes on after any other response, also if the leader has cut those entries. Releases
 *       before 0.5.0 never respond, so it waits for at most {@value #TIMEOUTS_MAX} election
 *       timeouts.
 * </ol>
 */
final class StartCheck {
  private static final int TIMEOUTS_MAX = 3;

  private final Parts parts;
  private boolean pending;
  private long index;
  private long term;
  private List<Entry> own = List.of();
  private long asked;
  private int ticks;

  /** The newest APPEND that has waited, or null. */
  private Message held;

  StartCheck(Parts parts) {
    this.parts = parts;
  }

  /** Reads from the disk, so the log must still wait for it. */
  void begin() {
    RaftLog log = parts.log;
    index = log.commit();
    term = log.term(index);
    pending = index > 0;
    long from = Math.max(index, log.firstIndex());
    try {
      if (pending && from <= log.lastIndex()) {
        own = log.entries(from, log.lastIndex() + 1, parts.config.maxMessageBytes());
      }
    } catch (LogView.DamagedException damaged) {
      // The term is still compared.
    }
  }

  boolean isPending() {
    return pending;
  }

  /** Returns whether this APPEND must wait. */
  boolean holds(Message append) {
    if (pending) {
      held = append;
      askNewLeader();
    }
    return pending;
  }

  void tick() {
    if (!pending || parts.roles.leader() == 0) {
      return;
    }
    if (parts.roles.isLeader() || ++ticks >= TIMEOUTS_MAX * parts.config.electionTicks()) {
      finish();
      return;
    }
    asked = ticks % EntryRepair.RETRY_TICKS == 0 ? 0 : asked;
    askNewLeader();
  }

  private void askNewLeader() {
    if (asked != parts.roles.leader()) {
      asked = parts.roles.leader();
      long last = own.isEmpty() ? index : own.getLast().index();
      parts.outbox.send(parts.outbox.comparisonRequest(asked, index, term, last));
    }
  }

  void onResponse(Message m) {
    if (!pending || m.from() != parts.roles.leader() || m.index() != index) {
      return;
    }
    parts.log.requireSameHistory(index, m.termAtRequestedIndex());
    for (Entry mine : own) {
      int at = (int) (mine.index() - index);
      if (at < m.entries().size() && differs(mine, m.entries().get(at))) {
        throw parts.log.diverged(
            "its entry %d of term %d has other content than the leader's"
                .formatted(mine.index(), mine.term()));
      }
    }
    finish();
  }

  /** An entry without a time is empty, or each member has converted it from etcd by itself. */
  private static boolean differs(Entry mine, Entry other) {
    return mine.term() == other.term()
        && mine.timeMillis() != 0
        && !Arrays.equals(mine.data(), other.data());
  }

  private void finish() {
    Message append = held;
    pending = false;
    own = List.of();
    held = null;
    parts.reads.failForwarded();
    if (append != null
        && append.term() == parts.roles.term()
        && append.from() == parts.roles.leader()) {
      parts.follower.onAppend(append);
    }
  }
}
