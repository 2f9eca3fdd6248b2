package io.kvorum.raft.core;

import io.kvorum.raft.Message;
import io.kvorum.raft.Role;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BinaryOperator;

/**
 * Elections with a pre-vote (paper, 5.2; thesis, 9.6).
 *
 * <ol>
 *   <li>A voter that heard no leader for its election timeout, or whose leader's connection closed, asks all voters whether they would vote
 *       for it in the next term. Nobody's term changes. Refused: learners, members outside the membership, members that install a snapshot
 *       or have a committed membership change to apply, and members whose WAL has stalled or misses entries. A member whose state machine has stalled waits
 *       for one more election timeout, and so does one without disk space.
 *   <li>A majority said yes: it raises its term, votes for itself and asks for votes. Its disk and those of the voters work in parallel.
 *   <li>A majority voted, and its own vote is durable: it leads. Votes count until the term ends or has a leader, however late they come.
 *   <li>A majority refused: it follows again and waits for another timeout.
 *   <li>After a restart, the members may run on volume snapshots of different moments. Until it has had a leader, a pre-candidate therefore waits a third of
 *       an election timeout for the remaining voters. It gives way to one whose committed entries reach beyond its own log, at most {@value #CONCESSIONS_MAX} times.
 * </ol>
 *
 * Requests are answered thus:
 *
 * <ol>
 *   <li>A member that heard its leader within the shortest election timeout does not answer, unless that leader asked for the election or is the candidate.
 *   <li>A member that is writing its term or vote neither campaigns nor answers pre-votes, because its election is still under way.
 *   <li>A log that is less up to date than ours is refused. So is one that lacks one of our committed entries.
 *   <li>If we may have lost entries of the term in which that log ends, our vote is conditional, also for ourselves: it counts only if all
 *       voters choose the candidate, because none of them has a later entry then. Releases before 0.7.0 read it as a refusal.
 *   <li>One vote in a term; none once a leader of the term is known. Pre-votes are not recorded.
 *   <li>Each answer names the answering member's commit index and the term there. A candidate whose log has that entry takes the index
 *       over, so that a member that must apply a membership change before it can win learns that it is committed, even from those who are
 *       removed by it. A candidate whose log lacks that entry does not count the vote.
 *   <li>Two pre-candidates with equal logs would split the votes that follow, so the one with the lower id is refused. A pre-candidate that
 *       refuses another one asks it again: that one does not hear the leader any more. Safety does not rest on it.
 * </ol>
 */
final class Election {
  /** In ascending order. */
  private enum Answer {
    REFUSED,
    CONDITIONAL,
    GRANTED
  }

  /** The voter that is ahead may be unable to win. */
  private static final int CONCESSIONS_MAX = 5;

  private final Parts parts;
  private final Map<Long, Answer> preVotes = new HashMap<>();
  /** Empty unless this member has campaigned in this term since its start, and can still win. */
  private final Map<Long, Answer> votes = new HashMap<>();
  /** The leader wants this member to lead. */
  private boolean summoned;
  /** How often this member still gives way to a voter that is ahead. It is 0 once there has been a leader. */
  private int concessionsLeft;

  Election(Parts parts) {
    this.parts = parts;
  }

  /** Lets the voter with the latest committed entries win the first election after a restart. */
  void preferLatestVoter() {
    concessionsLeft = parts.log.commit() > 0 ? CONCESSIONS_MAX : 0;
  }

  boolean mayCampaign() {
    boolean logIsWhole = parts.log.missing() == 0 && (ownVote() == Answer.GRANTED || !parts.memberships.isSoleVoter(parts.id));
    return parts.memberships.current().isVoter(parts.id) && !parts.log.isInstalling() && !parts.memberships.commitAwaitsApply() && logIsWhole;
  }

  private boolean isUpToDate(Message request) {
    boolean lacksCommitted = request.index() < parts.log.commit() || parts.log.contradictsCommitted(request.index(), request.logTerm());
    return parts.log.isUpToDate(request.index(), request.logTerm()) && !(lacksCommitted && parts.rules.votesCompareCommits());
  }

  /** What this member's vote is worth for a log that ends in this term. */
  private Answer voteFor(long lastTerm) {
    return parts.rules.coversLostEntries(lastTerm, parts.log.lostTerm()) ? Answer.GRANTED : Answer.CONDITIONAL;
  }

  private Answer ownVote() {
    return voteFor(parts.log.lastTerm());
  }

  void tick() {
    if (parts.roles.awaitsDisk && parts.roles.leader() == 0) {
      parts.roles.electionElapsed = 0;
    } else if (parts.roles.electionTimedOut() && mayCampaign()) {
      leaderLost();
    } else if (parts.roles.role() == Role.PRE_CANDIDATE && concessionsLeft > 0) {
      decidePreVote();
    }
  }

  /** Campaigns if this member can; otherwise it forgets the leader and waits for another election timeout. */
  void leaderLost() {
    boolean othersFirst = parts.health.isStalled() && parts.roles.leader() != 0;
    if (mayCampaign() && parts.health != Health.WAL_STALLED && !parts.roles.awaitsDisk && !othersFirst) {
      preCampaign();
    } else if (parts.roles.leader() != 0) {
      parts.roles.becomeFollower(parts.roles.term(), 0);
    }
  }

  void preCampaign() {
    parts.roles.becomePreCandidate();
    preVotes.clear();
    preVotes.put(parts.id, ownVote());
    if (count(preVotes) == Outcome.WON) {
      campaign(false);
      return;
    }
    for (long voter : parts.memberships.current().voters()) {
      if (voter != parts.id) {
        askPreVote(voter);
      }
    }
  }

  void campaign(boolean transfer) {
    parts.roles.becomeCandidate(parts.id);
    votes.clear();
    votes.put(parts.id, ownVote());
    if (count(votes) == Outcome.WON) {
      parts.lead();
      return;
    }
    // After a crash, this member may campaign in the same term again and get the votes of this request. It must still have the log that it names here.
    boolean logIsDurable = parts.log.persisted() == parts.log.lastIndex();
    for (long voter : parts.memberships.current().voters()) {
      if (voter != parts.id) {
        Message request = parts.outbox.vote(Message.Type.VOTE, voter, parts.roles.term(), parts.log.lastIndex(), parts.log.lastTerm(), transfer);
        parts.outbox.sendOrPromise(request, !logIsDurable);
      }
    }
  }

  private void askPreVote(long voter) {
    parts.outbox.send(
        parts.outbox.vote(Message.Type.PRE_VOTE, voter, parts.roles.term() + 1, parts.log.lastIndex(), parts.log.lastTerm(), false));
  }

  void onTimeoutNow(Message m) {
    if (parts.roles.role() == Role.FOLLOWER && m.from() == parts.roles.leader() && parts.health != Health.WAL_STALLED && parts.health != Health.NO_SPACE) {
      summoned = true;
      applied();
    }
  }

  /** A change that held up the election that the leader asked for may be applied now. */
  void applied() {
    if (summoned && mayCampaign()) {
      campaign(true);
    }
  }

  /** Term, role or leader changed. */
  void roleChanged() {
    summoned = false;
    concessionsLeft = parts.roles.leader() == 0 ? concessionsLeft : 0;
    if (parts.roles.leader() != 0 || parts.roles.vote() != parts.id) {
      votes.clear();
    }
  }

  void onPreVote(Message m) {
    if (parts.roles.awaitsDisk) {
      return;
    }
    boolean upToDate = isUpToDate(m);
    boolean fresh = m.term() > parts.roles.term() || parts.rules.grantsVote(parts.roles.vote(), parts.roles.leader(), m.from(), true);
    boolean bothAsk = parts.roles.role() == Role.PRE_CANDIDATE && m.term() == parts.roles.term() + 1;
    boolean equal = m.index() == parts.log.lastIndex() && m.logTerm() == parts.log.lastTerm();
    boolean outranked = bothAsk && equal && Long.compareUnsigned(parts.id, m.from()) > 0;
    boolean granted = fresh && !outranked && parts.rules.grantsVote(m.from(), 0, m.from(), upToDate);
    if (bothAsk && !granted) {
      // It may have heard the leader still when we asked first.
      askPreVote(m.from());
    }
    Answer answer = granted ? voteFor(m.logTerm()) : Answer.REFUSED;
    long term =
        switch (answer) {
          case GRANTED -> m.term();
          // The candidate adopts a later term from any refusal, and drops one of an earlier term.
          case CONDITIONAL -> m.term() - 1;
          case REFUSED -> upToDate ? parts.roles.term() : Math.max(parts.roles.term(), m.term() - 1);
        };
    parts.outbox.send(answer(Message.Type.PRE_VOTE_RESPONSE, m.from(), term, answer));
  }

  void onVote(Message m) {
    boolean upToDate = isUpToDate(m);
    boolean granted = parts.rules.grantsVote(parts.roles.vote(), parts.roles.leader(), m.from(), upToDate);
    if (granted) {
      parts.roles.voteFor(m.from());
    }
    parts.outbox.promise(answer(Message.Type.VOTE_RESPONSE, m.from(), parts.roles.term(), granted ? voteFor(m.logTerm()) : Answer.REFUSED));
  }

  /** A candidate of an older term than ours: it learns the term. */
  void refuseOld(Message m) {
    parts.outbox.send(answer(Message.Type.PRE_VOTE_RESPONSE, m.from(), parts.roles.term(), Answer.REFUSED));
  }

  private Message answer(Message.Type type, long to, long term, Answer answer) {
    long commit = parts.log.commit();
    Message response = parts.outbox.voteAnswer(type, to, term, answer == Answer.GRANTED, commit, parts.log.term(commit));
    return answer == Answer.CONDITIONAL ? response.asConditionalVote() : response;
  }

  private Answer answerOf(Message response) {
    if (parts.log.lacks(response.commit(), response.logTerm()) && parts.rules.votesCompareCommits()) {
      return Answer.REFUSED;
    }
    if (response.isConditionalVote()) {
      return Answer.CONDITIONAL;
    }
    return response.isRejected() ? Answer.REFUSED : Answer.GRANTED;
  }

  void onPreVoteResponse(Message m) {
    parts.log.learnCommit(m.commit(), m.logTerm());
    if (parts.roles.role() != Role.PRE_CANDIDATE || (!m.isRejected() && m.term() != parts.roles.term() + 1)) {
      return;
    }
    if (concessionsLeft > 0 && isAhead(m)) {
      concessionsLeft--;
      parts.roles.becomeFollower(parts.roles.term(), 0);
      return;
    }
    // A repeated request may turn a refusal into a grant.
    preVotes.merge(m.from(), answerOf(m), BinaryOperator.maxBy(Answer::compareTo));
    decidePreVote();
  }

  /** Without a rollback, this member could not win against such a voter anyway. */
  private boolean isAhead(Message response) {
    return response.logTerm() > parts.log.lastTerm() || (response.logTerm() == parts.log.lastTerm() && response.commit() > parts.log.lastIndex());
  }

  private void decidePreVote() {
    boolean allResponded = preVotes.keySet().containsAll(parts.memberships.current().voters());
    if (concessionsLeft > 0 && !allResponded && parts.roles.electionElapsed < parts.config.electionTicks() / 3) {
      return;
    }
    switch (count(preVotes)) {
      case WON -> {
        if (mayCampaign()) {
          campaign(false);
        } else {
          parts.roles.becomeFollower(parts.roles.term(), 0);
        }
      }
      case LOST -> parts.roles.becomeFollower(parts.roles.term(), 0);
      case OPEN -> {
        // More answers are to come.
      }
    }
  }

  void onVoteResponse(Message m) {
    parts.log.learnCommit(m.commit(), m.logTerm());
    if (!votes.isEmpty()) {
      votes.putIfAbsent(m.from(), answerOf(m));
      decide();
    }
  }

  /** The term and the vote have become durable. */
  void persisted() {
    parts.roles.awaitsDisk = false;
    if (!votes.isEmpty()) {
      decide();
    }
  }

  private void decide() {
    Outcome outcome = count(votes);
    // A leader that forgot its term in a crash could lead it twice, so even a majority of other voters is not enough.
    if (outcome == Outcome.OPEN || parts.roles.awaitsDisk) {
      return;
    }
    votes.clear();
    if (outcome == Outcome.WON && mayCampaign()) {
      parts.lead();
    } else if (parts.roles.role() == Role.CANDIDATE) {
      parts.roles.becomeFollower(parts.roles.term(), 0);
    }
  }

  private enum Outcome {
    WON,
    LOST,
    OPEN
  }

  private Outcome count(Map<Long, Answer> answers) {
    int yes = 0;
    int conditional = 0;
    int no = 0;
    for (long voter : parts.memberships.current().voters()) {
      Answer answer = answers.get(voter);
      yes += answer == Answer.GRANTED ? 1 : 0;
      conditional += answer == Answer.CONDITIONAL ? 1 : 0;
      no += answer == Answer.REFUSED ? 1 : 0;
    }
    int voters = parts.memberships.current().voters().size();
    int quorum = parts.memberships.current().quorum();
    if (yes >= quorum || (conditional > 0 && yes + conditional == voters && !parts.memberships.hasUnapplied())) {
      return Outcome.WON;
    }
    return no > 0 && voters - no - conditional < quorum ? Outcome.LOST : Outcome.OPEN;
  }
}
