package io.kvorum.raft.core;

import io.kvorum.raft.Entry;
import io.kvorum.raft.LogView;
import io.kvorum.raft.Membership;
import io.kvorum.raft.Message;
import io.kvorum.raft.Role;
import io.kvorum.raft.SnapshotMeta;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Fetches entries that this member's disk cannot read back. The log still knows the term of each
 * such entry, so the member votes, matches and acknowledges as if nothing had happened. An index
 * and a term identify one entry, so any peer may supply it, with or without a leader.
 *
 * <ol>
 *   <li>The member asks all peers for the lowest entry that it misses, and repeats that every
 *       {@value #RETRY_TICKS} ticks. It does not campaign meanwhile, because the entry may change
 *       the membership. A leader steps down if no peer helps within two election timeouts.
 *   <li>A peer responds with that entry and its successors, as far as it can read them. The member
 *       keeps those whose terms match its own log in memory. A checkpoint makes them durable.
 *   <li>If no peer has the entry, but the checkpoint of one covers it, the member asks that peer
 *       for a snapshot. It keeps its later entries, because it may have acknowledged them.
 * </ol>
 *
 * <p>Releases before 0.5.0 drop these messages.
 */
final class EntryRepair {
  static final int RETRY_TICKS = 5;

  private final Parts parts;

  /** The missing entry that the peers were asked for, or 0. */
  private long asked;

  private long waitedTicks;

  /** The peer whose checkpoint covers that entry, or 0. */
  private long snapshotSource;

  private long sourceRespondedAtTick;

  /** The last sender of any message. The entry that added it to the cluster may be missing. */
  private long lastSender;

  /** Each peer's last request, while its entries are being read from the disk. */
  private final Map<Long, Message> waitingRequests = new TreeMap<>();

  EntryRepair(Parts parts) {
    this.parts = parts;
  }

  void heard(long sender) {
    lastSender = sender;
  }

  /** Asks for a newly missing entry, unless too many fetched ones still wait to be applied. */
  void flush() {
    long missing = parts.log.missing();
    if (missing == asked || (missing != 0 && !parts.log.hasRoomForFetched())) {
      return;
    }
    asked = missing;
    waitedTicks = 0;
    snapshotSource = 0;
    if (missing != 0) {
      ask(missing);
    }
  }

  void tick() {
    if (asked == 0 || asked != parts.log.missing()) {
      return;
    }
    int patienceTicks = 2 * parts.config.electionTicks();
    if (++waitedTicks >= patienceTicks && parts.roles.isLeader()) {
      parts.roles.becomeFollower(parts.roles.term(), 0);
    }
    if (waitedTicks - sourceRespondedAtTick > patienceTicks) {
      snapshotSource = 0;
    }
    // A read error may be transient.
    if (waitedTicks % RETRY_TICKS == 0 && !resume()) {
      ask(asked);
    }
  }

  /** Asks all peers for the entries from this index on. */
  void ask(long index) {
    Membership membership = parts.memberships.current();
    Set<Long> peers = new TreeSet<>(membership.voters());
    peers.addAll(membership.learners());
    peers.addAll(List.of(parts.roles.leader(), lastSender, snapshotSource));
    for (long peer : peers) {
      if (peer != 0 && peer != parts.id) {
        boolean snapshot = peer == snapshotSource && index == asked;
        Message request = parts.outbox.repairRequest(peer, index, parts.log.term(index), snapshot);
        parts.outbox.send(request.withRequesterTerm(parts.roles.term()));
      }
    }
  }

  void onRequest(Message m) {
    RaftLog log = parts.log;
    if (log.isInstalling()) {
      return;
    }
    boolean held = m.index() >= log.firstIndex() && m.index() <= log.lastIndex();
    List<Entry> entries = List.of();
    if (held && parts.rules.isSameEntry(log.term(m.index()), m.logTerm())) {
      try {
        long last = Math.clamp(m.lastWantedIndex(), m.index(), log.lastIndex());
        entries = log.entries(m.index(), last + 1, parts.config.maxMessageBytes());
        if (entries.isEmpty()) {
          waitingRequests.put(m.from(), m);
          return;
        }
      } catch (LogView.DamagedException damaged) {
        // The empty response says that this member has no copy either.
      }
    }
    SnapshotMeta snapshot = parts.snapshots.get();
    // A leader of an earlier term may lack what is committed here, so the requester must adopt this
    // term. It would drop a response of a lower term than its own.
    boolean namesTerm = m.requesterTerm() != 0 && m.requesterTerm() <= parts.roles.term();
    // Without a term, the response may still count when the uncommitted entries have been replaced.
    long settled = namesTerm && parts.roles.isLeader() ? log.lastIndex() : log.commit();
    long term = m.index() <= settled ? log.termIfKnown(m.index()) : 0;
    Message response =
        parts.outbox.repairResponse(
            m.from(),
            m.index(),
            term,
            entries,
            log.commit(),
            log.term(log.commit()),
            snapshot.index());
    // Only a comparison names a committed entry. The leader may still write any other index.
    boolean compares = m.lastWantedIndex() != Long.MAX_VALUE;
    if (compares && namesTerm && parts.roles.isLeader() && m.index() > log.lastIndex()) {
      response = response.asBeyondLeadersLog();
    }
    parts.outbox.send(namesTerm ? response.withTerm(parts.roles.term()) : response);
    if (entries.isEmpty() && m.wantsSnapshot() && snapshot.index() >= m.index()) {
      parts.outbox.send(parts.outbox.repairSnapshot(m.from(), snapshot));
    }
  }

  /** The read from the disk that begins with this entry has finished. */
  void readFinished(long from) {
    for (Message request : List.copyOf(waitingRequests.values())) {
      if (request.index() == from) {
        onRequest(waitingRequests.remove(request.from()));
      }
    }
    if (from == parts.log.missing()) {
      resume();
    }
  }

  private boolean canRead(long index) {
    try {
      return !parts.log.entries(index, index + 1, 1).isEmpty();
    } catch (LogView.DamagedException damaged) {
      return false;
    }
  }

  void onResponse(Message m) {
    RaftLog log = parts.log;
    if (log.isInstalling() || (log.missing() == 0 && !parts.roles.isLeader())) {
      return;
    }
    if (!parts.roles.isLeader() && log.matches(m.commit(), m.logTerm())) {
      log.commitTo(m.commit());
    }
    List<Entry> own = m.entries().stream().takeWhile(this::isOwn).toList();
    if (!own.isEmpty()) {
      log.fetched(own);
      resume();
      parts.replication.entriesFetched();
    } else if (m.index() == asked
        && m.senderSnapshotIndex() >= asked
        && isPreferredSource(m.from())) {
      snapshotSource = m.from();
      sourceRespondedAtTick = waitedTicks;
    }
  }

  private boolean isOwn(Entry entry) {
    return entry.index() >= parts.log.firstIndex()
        && entry.index() <= parts.log.lastIndex()
        && parts.rules.isSameEntry(parts.log.term(entry.index()), entry.term());
  }

  /** The leader comes first, because it may be sending a snapshot anyway. */
  private boolean isPreferredSource(long peer) {
    return snapshotSource == 0 || snapshotSource == peer || peer == parts.roles.leader();
  }

  /** Goes on if the missing entry can be read now, and returns whether it can. */
  private boolean resume() {
    long missing = parts.log.missing();
    if (missing == 0 || !canRead(missing)) {
      return false;
    }
    parts.log.found();
    parts.memberships.scan();
    return true;
  }

  /** Returns whether the snapshot is to be installed. */
  boolean onSnapshot(Message m) {
    RaftLog log = parts.log;
    SnapshotMeta meta = m.snapshot();
    boolean keepsLog = log.matches(meta.index(), meta.term());
    if (log.isInstalling()
        || log.missing() == 0
        || meta.index() < log.missing()
        || log.contradictsCommitted(meta.index(), meta.term())
        || (keepsLog && meta.index() > log.persisted())) {
      return false;
    }
    if (parts.roles.role() != Role.FOLLOWER || meta.term() > parts.roles.term()) {
      parts.roles.becomeFollower(Math.max(meta.term(), parts.roles.term()), 0);
    }
    if (keepsLog && parts.rules.repairKeepsLaterEntries()) {
      log.installBelow(meta);
    } else {
      log.install(meta);
    }
    parts.memberships.installed(meta.membership());
    return true;
  }
}
