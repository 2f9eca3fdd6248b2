package io.kvorum.raft.core;

import io.kvorum.raft.Entry;
import io.kvorum.raft.LostEntriesException;
import io.kvorum.raft.Message;
import io.kvorum.raft.SnapshotMeta;
import java.util.List;

/**
 * The follower's side of the log (paper, 5.3 and 7). Each message from the leader of the term also ends a candidacy and restarts the
 * election timeout.
 *
 * <ol>
 *   <li>APPEND whose previous entry matches: what conflicts is overwritten, the rest appended; the answer waits for the disk. The commit
 *       index follows the leader's, up to what is known to match.
 *   <li>APPEND without entries that only brings a new commit index is not answered, except for the first one after a heartbeat: if an earlier
 *       answer got lost, the leader asks again after a heartbeat.
 *   <li>Each entry that a message names is compared with the committed ones, and a contradiction stops the member. An acknowledgement covers
 *       only what was compared, and names its term. If that was cut from the log, it names the last cut entry, which the leader compares.
 *   <li>APPEND of a leader that has committed less of its own term than this member: it is late, or a majority that was rolled back uses the
 *       term a second time. Unless this leader is known to match, it is only asked for a read index.
 *   <li>APPEND whose previous entry does not match: refused with the highest index at which the logs may match, given the term that the
 *       leader named, and the term there.
 *   <li>SNAPSHOT that is no news, or whose last entry the log already holds: the commit index moves, nothing is installed. Otherwise it
 *       replaces the log; until that is done APPENDs are ignored.
 * </ol>
 */
final class Follower {
  private final Parts parts;
  private long acknowledgeTo;
  /** The leader was told that this much matches, and has sent no heartbeat since. */
  private long answeredTo;
  /** This much is known to match the log of the present leader. */
  private long comparedTo;

  Follower(Parts parts) {
    this.parts = parts;
  }

  /** Term, role or leader changed. */
  void roleChanged() {
    answeredTo = 0;
    comparedTo = 0;
  }

  private boolean obeys(Message m) {
    if (parts.roles.isLeader()) {
      throw new IllegalStateException("two leaders in term " + m.term() + ": " + Long.toUnsignedString(m.from(), 16));
    }
    parts.roles.becomeFollower(m.term(), m.from());
    parts.roles.electionElapsed = 0;
    return !parts.log.isInstalling();
  }

  void onAppend(Message m) {
    if (!obeys(m) || parts.historyCheck.holds(m)) {
      return;
    }
    RaftLog log = parts.log;
    int committed = Math.clamp(log.commit() - m.index(), 0, m.entries().size());
    boolean follows = m.index() >= log.commit() && log.matches(m.index(), m.logTerm());
    if (!follows) {
      log.requireSameHistory(m.index(), m.logTerm());
      m.entries().subList(0, committed).forEach(entry -> log.requireSameHistory(entry.index(), entry.term()));
    }
    if (m.commit() < log.commit() && comparedTo < log.commit() && log.term(log.commit()) == m.term()) {
      parts.reads.checkLeader();
      return;
    }
    if (!follows && m.index() >= log.commit()) {
      long hint = log.lastAtOrBelowTerm(Math.min(m.index(), log.lastIndex()), m.logTerm());
      long hintTerm = hint >= log.firstIndex() - 1 ? log.term(hint) : 0;
      parts.outbox.send(parts.outbox.rejected(m.from(), parts.roles.term(), m.index(), hint, hintTerm, log.commit()));
      return;
    }
    List<Entry> entries = m.entries().subList(committed, m.entries().size());
    long changed = log.merge(entries);
    if (changed > 0) {
      parts.memberships.merged(changed, entries);
    }
    long matched = m.index() + m.entries().size();
    log.commitTo(Math.min(m.commit(), matched));
    if (m.entries().isEmpty() && matched <= answeredTo) {
      return;
    }
    answeredTo = matched;
    acknowledge(m.from(), matched, m.entries().isEmpty() ? m.logTerm() : m.entries().getLast().term());
  }

  void onHeartbeat(Message m) {
    answeredTo = 0;
    RaftLog log = parts.log;
    if (obeys(m)) {
      // The leader never names more than it knows to match here.
      if (m.commit() > comparedTo) {
        log.requireSameHistory(m.commit(), m.logTerm());
        if (log.lacks(m.commit(), m.logTerm())) {
          throw new LostEntriesException(m.commit());
        }
        comparedTo = log.matches(m.commit(), m.logTerm()) ? m.commit() : comparedTo;
      }
      log.commitTo(parts.historyCheck.isPending() ? 0 : Math.min(m.commit(), comparedTo));
    }
    parts.outbox.send(parts.outbox.heartbeatResponse(m.from(), parts.roles.term(), log.commit(), m.readId(), parts.health != Health.GOOD || log.missing() != 0));
  }

  /** Returns whether the snapshot is to be installed. */
  boolean onSnapshot(Message m) {
    if (!obeys(m)) {
      return false;
    }
    RaftLog log = parts.log;
    SnapshotMeta meta = m.snapshot();
    log.requireSameHistory(meta.index(), meta.term());
    if (log.lacks(meta.index(), meta.term())) {
      log.install(meta);
      parts.memberships.installed(meta.membership());
      acknowledgeTo = m.from();
      return true;
    }
    log.commitTo(meta.index());
    acknowledge(m.from(), meta.index(), meta.term());
    return false;
  }

  /** The snapshot is durable. */
  void acknowledge() {
    long leader = acknowledgeTo;
    acknowledgeTo = 0;
    // A snapshot for a repair is acknowledged to nobody.
    if (leader != 0 && parts.roles.leader() == leader && !parts.roles.isLeader()) {
      acknowledge(leader, parts.log.lastIndex(), parts.log.lastTerm());
    }
  }

  /** Acknowledges an entry of the leader that this log does not contradict. */
  private void acknowledge(long leader, long index, long term) {
    RaftLog log = parts.log;
    boolean compared = log.compare(index, term) == RaftLog.Comparison.SAME;
    comparedTo = Math.max(comparedTo, compared ? index : 0);
    long claimed = compared ? index : log.firstIndex() - 1;
    Message m =
        parts.rules.comparesAcknowledgements()
            ? parts.outbox.matched(leader, parts.roles.term(), claimed, compared ? term : log.term(claimed), log.commit())
            : parts.outbox.matched(leader, parts.roles.term(), Math.max(index, log.commit()), 0, log.commit());
    parts.outbox.sendOrPromise(m, parts.rules.promisesWaitForDisk());
  }
}
