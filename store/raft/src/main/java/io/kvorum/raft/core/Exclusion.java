package io.kvorum.raft.core;

import io.kvorum.raft.DivergedLogException;
import io.kvorum.raft.Entry;
import io.kvorum.raft.LogView;
import io.kvorum.raft.Membership;
import io.kvorum.raft.Message;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/**
 * Keeps a member out of Raft after a leader has contradicted its committed entries, also when that
 * leader is down or has cut the evidence from its log.
 *
 * <ol>
 *   <li>The member neither votes, campaigns, follows a leader nor supplies entries to its peers.
 *   <li>It asks the voters for its last committed entry, with the request of {@link EntryRepair}.
 *   <li>The exclusion ends if a quorum has that entry, and no voter has shown another history.
 *   <li>Otherwise it stops again with the earlier evidence, an election timeout after a voter has
 *       shown that it went on without that entry. Until then, it waits.
 * </ol>
 */
final class Exclusion {
  private final Parts parts;
  private final DivergedLogException cause;
  private final long index;

  /** A rollback can make two leaders use one index and term, so the content is compared too. */
  private final Optional<Entry> own;

  private final Set<Long> holders = new HashSet<>();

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
    this.own = read(log, index);
    holders.add(parts.id);
  }

  private static Optional<Entry> read(RaftLog log, long index) {
    try {
      return index < log.firstIndex()
          ? Optional.empty()
          : log.entries(index, index + 1, 1).stream().findFirst();
    } catch (LogView.DamagedException damaged) {
      return Optional.empty();
    }
  }

  /** Returns whether the exclusion has ended. */
  boolean tick() {
    Membership membership = parts.memberships.current();
    if (!contradicted
        && holders.stream().filter(membership::isVoter).count() >= membership.quorum()) {
      parts.log.commitTo(index);
      return true;
    }
    if ((doubted || contradicted) && ++ticksSinceObjection >= parts.config.electionTicks()) {
      throw cause;
    }
    if (ticks++ % EntryRepair.RETRY_TICKS == 0) {
      for (long voter : membership.voters()) {
        if (!holders.contains(voter)) {
          parts.outbox.send(parts.outbox.repairRequest(voter, index, term(), false));
        }
      }
    }
    return false;
  }

  void step(Message m) {
    if (m.type() != Message.Type.REPAIR_RESPONSE || m.index() != index) {
      return;
    }
    contradicted |= parts.log.contradictsCommitted(m.commit(), m.logTerm());
    if (!m.entries().isEmpty() && isOwn(m.entries().getFirst())) {
      holders.add(m.from());
    } else {
      doubted |= m.commit() >= index || parts.log.lacks(m.commit(), m.logTerm());
    }
  }

  private boolean isOwn(Entry entry) {
    return entry.term() == term()
        && own.map(mine -> Arrays.equals(mine.data(), entry.data())).orElse(true);
  }

  private long term() {
    return parts.log.term(index);
  }
}
