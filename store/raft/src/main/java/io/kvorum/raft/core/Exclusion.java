package io.kvorum.raft.core;

import io.kvorum.raft.DivergedLogException;
import io.kvorum.raft.Entry;
import io.kvorum.raft.LogView;
import io.kvorum.raft.Membership;
import io.kvorum.raft.Message;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Keeps a member out of Raft after a leader has contradicted its committed entries, also when that
 * leader is down or has cut the evidence from its log.
 *
 * <ol>
 *   <li>The member neither votes, campaigns, follows a leader nor supplies entries to its peers.
 *   <li>It asks the voters for its last committed entry, with the request of {@link EntryRepair}.
 *       If that is an election's empty entry, it asks for all back to the last one with data.
 *   <li>The exclusion ends if a quorum has these entries, and no voter has shown another history. A
 *       rollback can make two leaders use one index and term, so only the same content is proof. A
 *       member whose log lacks that content stays out. Other content under the index and term of an
 *       uncommitted entry also shows another history.
 *   <li>Otherwise it stops again with the earlier evidence, an election timeout after a voter has
 *       shown that it went on without that entry. Until then, it waits.
 * </ol>
 */
final class Exclusion {
  private final Parts parts;
  private final DivergedLogException cause;
  private final long index;

  /** The entries that a quorum must have. It is empty if the log cannot supply them. */
  private final List<Proof> proofs;

  /** The entries after those. A later leader may have replaced them, so no voter needs them. */
  private final List<Entry> uncommitted;

  private record Proof(Entry own, Set<Long> holders) {}

  /** A voter has gone on, and does not show the entry. It may only have cut it. */
  private boolean doubted;

  private boolean contradicted;
  private long ticks;
  private int ticksSinceObjection;

  /** Reads from the disk, so the log must still wait for it. */
  Exclusion(Parts parts, DivergedLogException cause) {
    this.parts = parts;
    this.cause = cause;
    RaftLog log = parts.log;
    this.index = Math.clamp(cause.committedIndex(), log.commit(), log.lastIndex());
    List<Entry> own = index < cause.committedIndex() ? List.of() : entriesToCompare(log, index);
    this.proofs = own.stream().map(it -> new Proof(it, new HashSet<>(Set.of(parts.id)))).toList();
    this.uncommitted = parts.historyCheck.read(index + 1, log.lastIndex());
  }

  private static List<Entry> entriesToCompare(RaftLog log, long index) {
    List<Entry> newestFirst = new ArrayList<>();
    long lowest = Math.max(log.firstIndex(), index - HistoryCheck.EMPTY_ENTRIES_MAX);
    try {
      for (long at = index; at >= lowest; at--) {
        newestFirst.addAll(log.entries(at, at + 1, 1));
        if (newestFirst.getLast().data().length > 0) {
          return List.copyOf(newestFirst);
        }
      }
    } catch (LogView.DamagedException damaged) {
      // Nothing else can stand in for the content.
    }
    return List.of();
  }

  /** Returns whether the exclusion has ended. */
  boolean tick() {
    Membership membership = parts.memberships.current();
    if (!contradicted && !proofs.isEmpty() && proofs.stream().allMatch(this::isHeldByQuorum)) {
      parts.log.commitTo(index);
      return true;
    }
    if ((doubted || contradicted || proofs.isEmpty())
        && ++ticksSinceObjection >= parts.config.electionTicks()) {
      throw cause;
    }
    if (ticks++ % EntryRepair.RETRY_TICKS == 0) {
      for (Proof proof : proofs) {
        Entry own = proof.own;
        for (long voter : membership.voters()) {
          if (!proof.holders.contains(voter)) {
            parts.outbox.send(parts.outbox.repairRequest(voter, own.index(), own.term(), false));
          }
        }
      }
    }
    return false;
  }

  private boolean isHeldByQuorum(Proof proof) {
    Membership membership = parts.memberships.current();
    return proof.holders.stream().filter(membership::isVoter).count() >= membership.quorum();
  }

  void step(Message m) {
    for (Proof proof : proofs) {
      if (m.type() == Message.Type.REPAIR_RESPONSE && m.index() == proof.own.index()) {
        contradicted |= parts.log.contradictsCommitted(m.commit(), m.logTerm());
        contradicted |= m.entries().stream().anyMatch(this::contradictsUncommitted);
        if (!m.entries().isEmpty() && isSame(proof.own, m.entries().getFirst())) {
          proof.holders.add(m.from());
        } else {
          doubted |= m.commit() >= m.index() || parts.log.lacks(m.commit(), m.logTerm());
        }
      }
    }
  }

  private boolean contradictsUncommitted(Entry other) {
    long at = other.index() - index - 1;
    return at >= 0
        && at < uncommitted.size()
        && HistoryCheck.differs(uncommitted.get((int) at), other);
  }

  private static boolean isSame(Entry own, Entry other) {
    return own.term() == other.term()
        && own.timeMillis() == other.timeMillis()
        && Arrays.equals(own.data(), other.data());
  }
}
