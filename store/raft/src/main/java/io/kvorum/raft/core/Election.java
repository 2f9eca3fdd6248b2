package io.kvorum.raft.core;

import io.kvorum.raft.EntryId;
import io.kvorum.raft.Message;
import io.kvorum.raft.Role;
import io.kvorum.raft.core.VoteCount.Answer;
import io.kvorum.raft.core.VoteCount.Outcome;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BinaryOperator;

/**
 * Elections with a pre-vote (paper, 5.2; thesis, 9.6).
 *
 * <ol>
 *   <li>A voter that heard no leader for its election timeout, or whose leader's connection closed, asks the members of its {@link VoteCount} whether they would vote
 *       for it in the next term. Nobody's term changes. Refused: learners, members outside the membership, members that install a snapshot
 *       or have a committed membership change to apply, and members whose WAL has stalled or misses entries. A member whose state machine has stalled waits
 *       for one more election timeout, and so does one without disk space.
 *   <li>A majority said yes: it raises its term, votes for itself and asks for votes. Its disk and those of the voters work in parallel.
 *   <li>A majority voted, and its own vote is durable: it leads. Votes count until the term ends or has a leader, however late they come.
 *   <li>A majority refused: it follows again and waits for another timeout.
 *   <li>After a restart, the members may run on volume snapshots of different moments. Until it has had a leader, a pre-candidate therefore waits a third of
 *       an election timeout for the remaining voters.
 *   <li>A member that knows of a committed entry beyond its log, from its files or from a response, cannot win until a leader has come. It goes on asking,
 *       because its requests name that entry, and a learner that has it may learn from them that it has been promoted.
 * </ol>
 *
 * Requests are answered thus:
 *
 * <ol>
 *   <li>A member that heard its leader within the shortest election timeout does not answer, unless that leader asked for the election or is the candidate.
 *   <li>A member that is writing its term or vote neither campaigns nor answers pre-votes, because its election is still under way.
 *   <li>A log that is less up to date than ours is refused. So is one that lacks an entry that we know to be committed.
 *   <li>If we may have lost acknowledged entries, our vote is conditional until we have caught up with a leader, also for ourselves.
 *       Releases before 0.7.0 read it as a refusal.
 *   <li>One vote in a term; none once a leader of the term is known. Pre-votes are not recorded.
 *   <li>Each answer names the newest entry that the answering member knows to be committed. A candidate whose log has that entry takes the index
 *       over, so that a member that must apply a membership change before it can win learns that it is committed, even from those who are
 *       removed by it. A candidate whose log lacks that entry does not count the vote.
 *   <li>Two pre-candidates with equal logs would split the votes that follow, so the one with the lower id is refused. A pre-candidate that
 *       refuses another one asks it again: that one does not hear the leader any more. Safety does not rest on it.
 * </ol>
 */
final class Election {
  private final Parts parts;
  private final Map<Long, Answer> preVotes = new HashMap<>();
  /** Empty unless this member has campaigned in this term since its start, and can still win. */
  private final Map<Long, Answer> votes = new HashMap<>();
  /** The leader wants this member to lead. */
  private boolean summoned;
  /** This member has restarted, and has had no leader since. */
  private boolean awaitsAllVoters;
  /** The newest committed entry that a peer has named since there was a leader. */
  private EntryId reportedCommit = EntryId.NONE;

  Election(Parts parts) {
    this.parts = parts;
  }

  /** Lets the voter with the latest committed entries win the first election after a restart. */
  void awaitAllVoters() {
    awaitsAllVoters = parts.log.commit() > 0;
  }

  /** The newest committed entry that this member knows of, if its log ends before it. */
  EntryId missingCommit() {
    return parts.log.lostCommit().max(reportedCommit).ifAfter(parts.log.last());
  }

  private EntryId knownCommit() {
    return new EntryId(parts.log.commit(), parts.log.term(parts.log.commit())).max(missingCommit());
  }

  private boolean mayAsk() {
    if (!parts.memberships.current().isVoter(parts.id) || parts.log.isInstalling() || parts.log.missing() != 0) {
      return false;
    }
    return !(parts.memberships.commitAwaitsApply() && parts.rules.applies(Rule.CHANGE_AWAITS_APPLY));
  }

  boolean mayCampaign() {
    return mayAsk() && !(missesCommit() && parts.rules.applies(Rule.MISSING_COMMIT));
  }

  private boolean missesCommit() {
    return !missingCommit().equals(EntryId.NONE);
  }

  private boolean isUpToDate(Message request) {
    if (!parts.log.isUpToDate(request.index(), request.logTerm()) || missingCommit().isAfter(new EntryId(request.index(), request.logTerm()))) {
      return false;
    }
    boolean lacksCommitted = request.index() < parts.log.commit() || parts.log.contradictsCommitted(request.index(), request.logTerm());
    return !(lacksCommitted && parts.rules.applies(Rule.VOTE_COMPARES_COMMITS));
  }

  /** What this member's vote is worth. */
  private Answer ownVote() {
    return parts.log.lostTerm() == 0 ? Answer.GRANTED : Answer.CONDITIONAL;
  }

  private VoteCount count() {
    return new VoteCount(parts.memberships.current(), parts.memberships.next(), parts.rules);
  }

  void tick() {
    if (parts.roles.awaitsDisk && parts.roles.leader() == 0) {
      parts.roles.electionElapsed = 0;
    } else if (parts.roles.electionTimedOut() && mayAsk()) {
      leaderLost();
    } else if (parts.roles.role() == Role.PRE_CANDIDATE && awaitsAllVoters) {
      decidePreVote();
    }
  }

  /** Campaigns if this member can; otherwise it forgets the leader and waits for another election timeout. */
  void leaderLost() {
    boolean othersFirst = parts.health.isStalled() && parts.roles.leader() != 0;
    if (mayAsk() && parts.health != Health.WAL_STALLED && !parts.roles.awaitsDisk && !othersFirst) {
      preCampaign();
    } else if (parts.roles.leader() != 0) {
      parts.roles.becomeFollower(parts.roles.term(), 0);
    }
  }

  void preCampaign() {
    parts.roles.becomePreCandidate();
    preVotes.clear();
    preVotes.put(parts.id, ownVote());
    if (count().of(preVotes) == Outcome.WON && mayCampaign()) {
      campaign(false);
      return;
    }
    for (long voter : count().members()) {
      if (voter != parts.id) {
        askPreVote(voter);
      }
    }
  }

  void campaign(boolean transfer) {
    parts.roles.becomeCandidate(parts.id, parts.config.termMin());
    votes.clear();
    votes.put(parts.id, ownVote());
    if (count().of(votes) == Outcome.WON) {
      parts.lead();
      return;
    }
    // After a crash, this member may campaign in the same term again and get the votes of this request. It must still have the log that it names here.
    boolean logIsDurable = parts.log.persisted() == parts.log.lastIndex();
    for (long voter : count().members()) {
      if (voter != parts.id) {
        Message request = parts.outbox.vote(Message.Type.VOTE, voter, parts.roles.term(), parts.log.lastIndex(), parts.log.lastTerm(), transfer);
        parts.outbox.sendOrPromise(request, !(logIsDurable && parts.rules.applies(Rule.EARLY_VOTE_REQUEST)));
      }
    }
  }

  private void askPreVote(long voter) {
    Message request = parts.outbox.vote(Message.Type.PRE_VOTE, voter, parts.roles.term() + 1, parts.log.lastIndex(), parts.log.lastTerm(), false);
    parts.outbox.send(request.withCandidateCommit(knownCommit()));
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
    if (parts.roles.leader() != 0) {
      awaitsAllVoters = false;
      reportedCommit = EntryId.NONE;
    }
    if (parts.roles.leader() != 0 || parts.roles.vote() != parts.id) {
      votes.clear();
    }
  }

  void onPreVote(Message m) {
    learnFromRequest(m);
    if (parts.roles.awaitsDisk) {
      return;
    }
    boolean upToDate = isUpToDate(m);
    boolean fresh = m.term() > parts.roles.term() || parts.rules.grantsVote(parts.roles.vote(), parts.roles.leader(), m.from(), true);
    boolean bothAsk = parts.roles.role() == Role.PRE_CANDIDATE && m.term() == parts.roles.term() + 1;
    boolean equal = m.index() == parts.log.lastIndex() && m.logTerm() == parts.log.lastTerm();
    boolean outranked = bothAsk && equal && Long.compareUnsigned(parts.id, m.from()) > 0 && parts.rules.applies(Rule.TIE_BREAK);
    boolean granted = fresh && !outranked && parts.rules.grantsVote(m.from(), 0, m.from(), upToDate);
    if (bothAsk && !granted && !missesCommit()) {
      // It may have heard the leader still when we asked first.
      askPreVote(m.from());
    }
    Answer answer = granted ? ownVote() : Answer.REFUSED;
    long term =
        switch (answer) {
          case GRANTED -> m.term();
          // The candidate adopts a later term from any refusal, and drops one of an earlier term.
          case CONDITIONAL -> m.term() - 1;
          case REFUSED -> upToDate ? parts.roles.term() : Math.max(parts.roles.term(), m.term() - 1);
        };
    parts.outbox.send(answer(Message.Type.PRE_VOTE_RESPONSE, m.from(), term, answer));
  }

  /** A member that is no voter asks nobody, so only a request can tell it that its promotion is committed, or that it lacks committed entries. */
  private void learnFromRequest(Message request) {
    EntryId commit = request.candidateCommit();
    boolean isNews = parts.log.hasUncommitted(commit.index(), commit.term()) || isNewsOfMissing(commit);
    if (isNews && !parts.memberships.current().isVoter(parts.id) && !parts.roles.isLeader() && parts.rules.applies(Rule.COMMIT_IN_REQUEST)) {
      long senderTerm = request.term() - 1;
      if (senderTerm > parts.roles.term()) {
        // A leader of an earlier term may lack that entry.
        parts.roles.becomeFollower(senderTerm, 0);
      }
      parts.log.learnCommit(commit.index(), commit.term());
      reportedCommit = isNewsOfMissing(commit) ? commit : reportedCommit;
    }
  }

  private boolean isNewsOfMissing(EntryId commit) {
    return commit.isAfter(parts.log.last().max(missingCommit()));
  }

  void onVote(Message m) {
    boolean upToDate = isUpToDate(m);
    boolean granted = parts.rules.grantsVote(parts.roles.vote(), parts.roles.leader(), m.from(), upToDate);
    if (granted) {
      parts.roles.voteFor(m.from());
    }
    parts.outbox.promise(answer(Message.Type.VOTE_RESPONSE, m.from(), parts.roles.term(), granted ? ownVote() : Answer.REFUSED));
  }

  /** A candidate of an older term than ours: it learns the term. */
  void refuseOld(Message m) {
    parts.outbox.send(answer(Message.Type.PRE_VOTE_RESPONSE, m.from(), parts.roles.term(), Answer.REFUSED));
  }

  private Message answer(Message.Type type, long to, long term, Answer answer) {
    EntryId commit = knownCommit();
    Message response = parts.outbox.voteAnswer(type, to, term, answer == Answer.GRANTED, commit.index(), commit.term());
    return answer == Answer.CONDITIONAL ? response.asConditionalVote() : response;
  }

  private Answer answerOf(Message response) {
    if (parts.log.lacks(response.commit(), response.logTerm()) && (!response.isRejected() || response.isConditionalVote()) && parts.rules.applies(Rule.VOTE_COMPARES_COMMITS)) {
      return Answer.REFUSED;
    }
    if (response.isConditionalVote()) {
      return Answer.CONDITIONAL;
    }
    return response.isRejected() ? Answer.REFUSED : Answer.GRANTED;
  }

  private void learnFromResponse(Message response) {
    EntryId commit = new EntryId(response.commit(), response.logTerm());
    if (parts.log.hasUncommitted(commit.index(), commit.term()) && parts.rules.applies(Rule.COMMIT_IN_RESPONSE)) {
      parts.log.commitTo(commit.index());
    }
    // Without a rollback, a member that lacks this entry could not win anyway.
    if (parts.roles.leader() == 0 && isNewsOfMissing(commit) && parts.rules.applies(Rule.REPORTED_COMMIT)) {
      reportedCommit = commit;
    }
  }

  void onPreVoteResponse(Message m) {
    learnFromResponse(m);
    if (parts.roles.role() != Role.PRE_CANDIDATE || (!m.isRejected() && m.term() != parts.roles.term() + 1)) {
      return;
    }
    // A repeated request may turn a refusal into a grant.
    preVotes.merge(m.from(), answerOf(m), BinaryOperator.maxBy(Answer::compareTo));
    decidePreVote();
  }

  private void decidePreVote() {
    Outcome outcome = count().of(preVotes);
    boolean allResponded = preVotes.keySet().containsAll(parts.memberships.current().voters());
    boolean isEarly = awaitsAllVoters && !allResponded && parts.roles.electionElapsed < parts.config.electionTicks() / 3;
    if (outcome == Outcome.WON && isEarly && parts.rules.applies(Rule.WAIT_FOR_ALL_VOTERS)) {
      return;
    }
    switch (outcome) {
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
    learnFromResponse(m);
    if (!votes.isEmpty() && (parts.roles.role() == Role.CANDIDATE || parts.rules.applies(Rule.LATE_VOTE))) {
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
    Outcome outcome = count().of(votes);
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
}
