package io.kvorum.raft.core;

import io.kvorum.raft.Entry;
import io.kvorum.raft.LogView;
import io.kvorum.raft.Membership;
import io.kvorum.raft.Message;
import io.kvorum.raft.RaftStatus;
import io.kvorum.raft.SnapshotMeta;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * The leader's side of the log (paper, 5.3): what each follower has, what it is sent, what is committed.
 *
 * <ol>
 *   <li>Everything that is due goes out when the driver asks for the next Ready, so that proposals of one batch share messages. The
 *       leader's own disk works meanwhile.
 *   <li>A follower in PROBE gets one message and must answer; one that answers yes gets REPLICATE, one that refuses says up to where its
 *       log may match.
 *   <li>An acknowledgement counts only if this log has the entry that it names.
 *   <li>A follower whose next entry was cut gets the newest snapshot.
 *   <li>Committed is what a majority of voters has made durable, provided that the entry is of this term; the leader counts its own durable
 *       entries only.
 *   <li>Followers learn of a new commit index by the next message with entries or, without any, by an empty one.
 *   <li>A leader that has not heard from a majority within an election timeout stops leading.
 * </ol>
 *
 * A sole voter becomes leader before its term is durable. Until then it promises: entries that a learner holds must never be written anew
 * under the same term after a crash.
 */
final class Replication {
  private static final int FETCH_ATTEMPTS = 2;

  private final Parts parts;
  private final Map<Long, Progress> byId = new HashMap<>();
  private Progress[] followers = new Progress[0];
  private long[] scratch = new long[8];
  private long termStart;
  private boolean due;
  private List<Entry> slice;
  private long sliceFrom;
  private Map<Long, RaftStatus.FollowerProgress> pictures = Map.of();
  private boolean picturesStale;

  Replication(Parts parts) {
    this.parts = parts;
  }

  /** The first entry of the term is about to be appended. */
  void lead(long firstIndexOfTerm) {
    termStart = firstIndexOfTerm;
    byId.clear();
    adopt(parts.memberships.current());
    byId.values().forEach(p -> p.recentlyActive = false);
  }

  void stop() {
    byId.clear();
    followers = new Progress[0];
    pictures = Map.of();
    picturesStale = false;
    due = false;
  }

  /** Follows a changed membership. */
  void adopt(Membership membership) {
    byId.keySet().removeIf(id -> !membership.contains(id));
    membership.voters().forEach(this::ensure);
    membership.learners().forEach(this::ensure);
    followers = byId.values().toArray(new Progress[0]);
    Arrays.sort(followers, (a, b) -> Long.compareUnsigned(a.id, b.id));
    picturesStale = true;
    due = true;
  }

  private void ensure(long id) {
    if (id != parts.id && !byId.containsKey(id)) {
      Progress p = new Progress(id, parts.log.lastIndex() + 1, parts.config.maxInflightMessages(), parts.config.maxInflightBytes());
      p.recentlyActive = true;
      byId.put(id, p);
    }
  }

  boolean committedInTerm() {
    return parts.log.commit() >= termStart;
  }

  boolean isCaughtUp(long id) {
    Progress p = byId.get(id);
    return p != null && p.match() == parts.log.lastIndex();
  }

  boolean isSlow(long id) {
    return byId.get(id).slow;
  }

  boolean hasAllCommitted(long id) {
    return byId.get(id).match() >= parts.log.commit();
  }

  /** The voter with the highest match among those that were heard lately, 0 for none. A slow voter is the last choice. */
  long furthestVoter() {
    long fast = furthestVoter(p -> p.recentlyActive && !p.slow, 1);
    return fast != 0 ? fast : furthestVoter(p -> p.recentlyActive, 1);
  }

  /** The voter with the highest match among those that have just reported good health; 0 if there are fewer than {@code needed}. */
  long healthiestVoter(int needed) {
    return furthestVoter(p -> p.recentTicks > 0 && !p.slow && p.state() != Progress.State.SNAPSHOT, needed);
  }

  private long furthestVoter(Predicate<Progress> eligible, int needed) {
    Progress best = null;
    int count = 0;
    for (Progress p : followers) {
      if (parts.memberships.current().isVoter(p.id) && eligible.test(p)) {
        count++;
        best = best == null || p.match() > best.match() ? p : best;
      }
    }
    return count < needed ? 0 : best.id;
  }

  void tick() {
    for (Progress p : followers) {
      p.recentTicks = Math.max(0, p.recentTicks - 1);
      p.readPauseTicks = Math.max(0, p.readPauseTicks - 1);
    }
  }

  /** Entries that could not be read for a follower may have arrived from a peer. */
  void entriesFetched() {
    for (Progress p : followers) {
      p.readPauseTicks = 0;
      due = true;
    }
  }

  /** Asks a follower at once whether it has everything. */
  void poke(long id) {
    Progress p = byId.get(id);
    p.poke = p.match() < parts.log.lastIndex();
    due = true;
  }

  /** There may be something to send. */
  void appended() {
    due = true;
  }

  void flush() {
    if (!due) {
      return;
    }
    due = false;
    for (Progress p : followers) {
      sendTo(p);
    }
    slice = null;
  }

  private void sendTo(Progress p) {
    while (!p.isPaused() && (p.next() <= parts.log.lastIndex() || p.state() == Progress.State.PROBE)) {
      // Followers do not respond to an empty APPEND at the start of the log, so that probe keeps the first entry.
      boolean emptyProbe = p.repeatsLargeProbe() && p.next() != 1 && parts.rules.applies(Rule.EMPTY_PROBE);
      if (!sendAppend(p, !emptyProbe)) {
        return;
      }
    }
    if (p.state() == Progress.State.REPLICATE && (p.poke || p.sentCommit < parts.log.commit())) {
      sendAppend(p, false);
    }
  }

  private boolean sendAppend(Progress p, boolean withEntries) {
    RaftLog log = parts.log;
    long previous = p.next() - 1;
    if (previous < log.firstIndex() - 1) {
      sendSnapshot(p);
      return false;
    }
    boolean needsEntries = withEntries && p.next() <= log.lastIndex();
    List<Entry> entries;
    try {
      entries = needsEntries ? entriesFrom(p.next()) : List.of();
    } catch (LogView.DamagedException damaged) {
      log.misses(p.next());
      // A peer's copy of the entry is much cheaper than a snapshot.
      if (p.readFailed() > FETCH_ATTEMPTS && parts.snapshots.get().index() >= p.next()) {
        sendSnapshot(p);
      } else {
        parts.repair.ask(p.next());
      }
      return false;
    }
    if (needsEntries && entries.isEmpty()) {
      return false;
    }
    if (needsEntries && p.repeatsLargeProbe()) {
      entries = List.of(entries.getFirst());
    }
    long bytes = 0;
    for (int i = 0; i < entries.size(); i++) {
      bytes += entries.get(i).sizeBytes();
    }
    Message m = parts.outbox.append(p.id, parts.roles.term(), previous, log.term(previous), log.commit(), entries);
    parts.outbox.sendOrPromise(m, parts.roles.awaitsDisk && parts.rules.promisesWaitForDisk());
    p.sentCommit = log.commit();
    p.sent(previous + entries.size(), entries.size(), bytes);
    return true;
  }

  /** Followers that are equally far share one list. */
  private List<Entry> entriesFrom(long from) {
    if (slice == null || sliceFrom != from) {
      slice = parts.log.entries(from, parts.log.lastIndex() + 1, parts.config.maxMessageBytes());
      sliceFrom = from;
    }
    return slice;
  }

  private void sendSnapshot(Progress p) {
    SnapshotMeta meta = parts.snapshots.get();
    if (!p.recentlyActive || meta.index() == 0 || meta.index() < parts.log.firstIndex() - 1) {
      return;
    }
    parts.outbox.send(parts.outbox.snapshot(p.id, parts.roles.term(), parts.log.commit(), meta));
    p.toSnapshot(meta.index());
    picturesStale = true;
  }

  void onAppendResponse(Message m) {
    Progress p = heard(m.from());
    if (p == null || (m.isRejected() && m.index() > parts.log.lastIndex())) {
      return;
    }
    if (m.isRejected()) {
      long hint = m.logTerm() > 0 ? parts.log.lastAtOrBelowTerm(m.rejectHint(), m.logTerm()) : m.rejectHint();
      if (p.rejected(m.index(), hint)) {
        due = true;
      }
      return;
    }
    if (parts.log.lacks(m.index(), m.logTerm())) {
      // The follower has another history, which it will see from this entry.
      p.probeAfter(Math.min(m.index(), parts.log.lastIndex()));
      return;
    }
    if (isAhead(m) || (m.logTerm() != 0 && parts.log.compare(m.index(), m.logTerm()) == RaftLog.Comparison.UNKNOWN)) {
      return;
    }
    Progress.State before = p.state();
    boolean news = p.matched(m.index(), parts.log.firstIndex());
    due = true;
    if (news || before != p.state()) {
      picturesStale = true;
      maybeCommit();
      if (p.id == parts.transfer.transferee()) {
        parts.transfer.advance();
      }
    }
  }

  /** Whether the sender has committed more entries than this leader has, so that it must not count for a quorum. */
  private boolean isAhead(Message response) {
    return response.commit() > parts.log.lastIndex();
  }

  void onHeartbeatResponse(Message m) {
    Progress p = heard(m.from());
    if (p == null) {
      return;
    }
    int recent = parts.config.electionTicks() / 2;
    // Read rounds bring many responses. One empty APPEND per tick is enough to find a loss.
    if (p.recentTicks < recent) {
      p.heartbeatAnswered(parts.log.lastIndex());
    }
    p.slow = m.isSenderSlow();
    p.recentTicks = recent;
    if (p.poke || p.state() == Progress.State.PROBE) {
      due = true;
    }
    if (m.readId() > p.confirmedRound && !isAhead(m)) {
      p.confirmedRound = m.readId();
      parts.reads.confirmed();
    }
  }

  private Progress heard(long id) {
    Progress p = byId.get(id);
    if (p != null && !p.recentlyActive) {
      p.recentlyActive = true;
      picturesStale = true;
      due = true;
    }
    return p;
  }

  /** Own entries became durable, or the quorum changed. */
  void maybeCommit() {
    int voters = collect(false);
    if (voters == 0) {
      return;
    }
    long index = scratch[voters - parts.memberships.current().quorum()];
    if ((index >= termStart || !parts.rules.countsOwnTermOnly()) && parts.log.commitTo(index)) {
      due = true;
    }
  }

  /** Newest read round that a majority, this member included, confirmed. */
  long confirmedRound() {
    int voters = collect(true);
    return voters == 0 ? 0 : scratch[voters - parts.memberships.current().quorum()];
  }

  /** Fills {@code scratch} with the voters' marks, ascending. */
  private int collect(boolean rounds) {
    int count = 0;
    Membership membership = parts.memberships.current();
    if (scratch.length < membership.voters().size()) {
      scratch = new long[membership.voters().size() * 2];
    }
    if (membership.isVoter(parts.id)) {
      long own = parts.rules.promisesWaitForDisk() ? parts.log.persisted() : parts.log.lastIndex();
      scratch[count++] = rounds ? Long.MAX_VALUE : own;
    }
    for (Progress p : followers) {
      if (membership.isVoter(p.id)) {
        scratch[count++] = rounds ? p.confirmedRound : p.match();
      }
    }
    Arrays.sort(scratch, 0, count);
    return count;
  }

  void heartbeat(long round) {
    for (Progress p : followers) {
      long commit = Math.min(p.match(), parts.log.commit());
      parts.outbox.send(parts.outbox.heartbeat(p.id, parts.roles.term(), commit, parts.log.termIfKnown(commit), round));
    }
  }

  /** Whether a majority was heard since the last check. */
  boolean checkQuorum() {
    Membership membership = parts.memberships.current();
    int active = membership.isVoter(parts.id) ? 1 : 0;
    for (Progress p : followers) {
      if (p.recentlyActive && membership.isVoter(p.id)) {
        active++;
      }
      p.checkCatchUp(parts.log.commit());
      p.recentlyActive = false;
    }
    picturesStale = true;
    return active >= membership.quorum();
  }

  long firstNeeded() {
    return Arrays.stream(followers).mapToLong(Progress::firstNeeded).min().orElse(Long.MAX_VALUE);
  }

  void unreachable(long id) {
    Progress p = byId.get(id);
    if (p != null) {
      p.unreachable();
    }
  }

  void snapshotEnded(long id, boolean installed) {
    Progress p = byId.get(id);
    if (p != null) {
      p.snapshotEnded(installed);
      picturesStale = true;
    }
  }

  /** Changes only when something in it changed. */
  Map<Long, RaftStatus.FollowerProgress> pictures() {
    if (picturesStale) {
      Map<Long, RaftStatus.FollowerProgress> map = HashMap.newHashMap(followers.length);
      for (Progress p : followers) {
        map.put(p.id, p.picture());
      }
      pictures = java.util.Collections.unmodifiableMap(map);
      picturesStale = false;
    }
    return pictures;
  }
}
