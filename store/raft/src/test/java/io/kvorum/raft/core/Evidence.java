package io.kvorum.raft.core;

import static io.kvorum.raft.core.Checker.require;

import io.kvorum.raft.Entry;
import io.kvorum.raft.Membership;
import io.kvorum.raft.Message;
import io.kvorum.raft.SnapshotMeta;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Checks what the members' claims rest on. Unlike the outcomes that {@link Checker} tests, these
 * rules also hold after a rollback, when the cluster has more than one history.
 *
 * <ol>
 *   <li>Each acknowledgement that a leader counts is backed by the same entry on that disk.
 *   <li>A leader has the votes of a quorum whose committed entries it has.
 *   <li>A member that could serve a read at once has the leader's entry at the read index.
 *   <li>A member never replaces an entry that it has committed.
 *   <li>A member that has diverged takes part in nothing until a quorum has its entries.
 * </ol>
 */
final class Evidence {
  private record TermStart(long index, long previousTerm) {}

  private final List<SimMember> members;
  private final Map<Long, TermStart> starts = new HashMap<>();
  private final Map<Long, List<Message>> grantsByTerm = new HashMap<>();

  /** The snapshots that replaced committed entries, although no term could reveal that. */
  long undetectableSnapshots;

  /** The votes from another history that the candidate could not compare. */
  long undetectableVotes;

  Evidence(List<SimMember> members) {
    this.members = members;
  }

  void registers(Entry entry, long previousTerm) {
    if (entry.term() != previousTerm) {
      starts.put(entry.term(), new TermStart(entry.index(), previousTerm));
    }
  }

  void forget(Set<Long> terms) {
    starts.keySet().removeAll(terms);
  }

  /** Whether the history of this log has the entry, also if it was cut. */
  boolean holds(MemoryLog log, long index, long term) {
    return index <= log.lastIndex() && termAt(log, index) == term;
  }

  private long termAt(MemoryLog log, long index) {
    return termBefore(log.term(Math.max(index, log.firstIndex() - 1)), index, log.firstIndex() - 1);
  }

  /** The term at {@code index} in the history of an entry at or after it. */
  private long termBefore(long laterTerm, long index, long laterIndex) {
    long term = laterTerm;
    while (index < laterIndex && term != 0 && starts.get(term).index() > index) {
      term = starts.get(term).previousTerm();
    }
    return term;
  }

  void sends(Message m) {
    if (member(m.from()).divergence != null && m.type() != Message.Type.REPAIR_REQUEST) {
      throw new Checker.Violation("exclusion: member " + m.from() + " sends " + m.type());
    }
    if (m.type() == Message.Type.VOTE_RESPONSE && (!m.isRejected() || m.isConditionalVote())) {
      grantsByTerm.computeIfAbsent(m.term(), _ -> new ArrayList<>()).add(m);
    }
  }

  void elected(SimMember leader, long term) {
    Membership membership = leader.core.status().membership();
    List<Message> grants =
        grantsByTerm.getOrDefault(term, List.of()).stream()
            .filter(m -> m.to() == leader.id)
            .filter(m -> holds(leader.view, m.commit(), m.logTerm()) || isCut(leader.view, m))
            .toList();
    long votes = grants.stream().filter(m -> !m.isRejected()).map(Message::from).distinct().count();
    long withConditional = grants.stream().map(Message::from).distinct().count();
    require(
        votes + 1 >= membership.quorum() || withConditional + 1 >= membership.voters().size(),
        "votes: member " + leader.id + " lacks committed entries of its voters in term " + term);
  }

  /** Whether the candidate has cut every entry of the term that the voter names. */
  private boolean isCut(MemoryLog log, Message vote) {
    long base = log.firstIndex() - 1;
    boolean cut = vote.commit() < base && vote.logTerm() < log.term(base);
    undetectableVotes += cut ? 1 : 0;
    return cut;
  }

  void leads(SimMember leader, long term) {
    leader.core.status().followers().forEach((id, p) -> backs(member(id), p.match(), leader, term));
  }

  private void backs(SimMember follower, long match, SimMember leader, long term) {
    // A later leader may overwrite what was not committed. A WAL is only known once it is opened.
    boolean excused =
        follower.hardState.term() > term
            || follower.rolledBackInTerm >= term
            || (follower instanceof WalMember && !follower.isUp());
    if (!excused && !holds(follower.durable, match, termAt(leader.view, match))) {
      throw new Checker.Violation(
          "acknowledgement: leader %d of term %d counts entry %d for member %d, which lacks it"
              .formatted(leader.id, term, match, follower.id));
    }
  }

  void reads(SimMember member, long index) {
    // A read index is of the leader's term.
    Parts parts = member.core.parts;
    require(
        index > parts.log.commit() || termAt(member.view, index) == parts.roles.term(),
        "linearizable read: member " + member.id + " has another history at " + index);
  }

  void appends(SimMember member, long from) {
    require(
        member.divergence == null && from > member.seenCommit,
        "history: member " + member.id + " overwrites entry " + from);
  }

  void installs(SimMember member, SnapshotMeta meta) {
    require(member.divergence == null, "exclusion: member " + member.id + " installs a snapshot");
    long common = Math.min(meta.index(), member.seenCommit);
    if (termBefore(meta.term(), common, meta.index())
        == termBefore(member.seenCommitTerm, common, member.seenCommit)) {
      return;
    }
    require(
        meta.index() > member.seenCommit && meta.term() > member.seenCommitTerm,
        "history: member " + member.id + " installs a snapshot that contradicts it");
    undetectableSnapshots++;
  }

  void readmits(SimMember member) {
    long index = member.divergence.committedIndex();
    long term = termAt(member.view, index);
    long holders =
        members.stream().filter(m -> holds(m.isUp() ? m.view : m.durable, index, term)).count();
    require(
        holders >= member.core.status().membership().quorum(),
        "exclusion: member " + member.id + " rejoins, but no quorum has its entry " + index);
  }

  private SimMember member(long id) {
    return members.get((int) id - 1);
  }
}
