package io.kvorum.raft.core;

/**
 * The rules that go beyond the Raft paper. The core asks {@link Rules#applies} whenever one of them
 * is about to change a decision, so the simulator can count each rule and run without it.
 */
enum Rule {
  /** A member that may have lost acknowledged entries gives only conditional votes. */
  CONDITIONAL_VOTE,
  /** Conditional votes count if all voters choose the same candidate. */
  UNANIMITY,
  /** They also count while the candidate has a pending change of the membership. */
  UNANIMITY_DURING_CHANGE,
  /** The voter that a pending change adds must agree too. */
  PENDING_VOTER_AGREES,
  /** If a majority is in doubt, the learners must agree too, because one may have been promoted. */
  LEARNERS_AGREE,
  /** A member that knows of a committed entry beyond its log does not lead. */
  MISSING_COMMIT,
  /** A member remembers a committed entry that a response has named. */
  REPORTED_COMMIT,
  /** The first election after a start waits a little for all voters. */
  WAIT_FOR_ALL_VOTERS,
  /** A vote is void if the candidate lacks an entry that the voter has committed. */
  VOTE_COMPARES_COMMITS,
  /** A candidate takes over the commit index of a response. */
  COMMIT_IN_RESPONSE,
  /** A member that is no voter takes over the commit index of a request. */
  COMMIT_IN_REQUEST,
  /** A candidate asks for votes while it writes its own. */
  EARLY_VOTE_REQUEST,
  /** A vote counts after the candidate's timeout. */
  LATE_VOTE,
  /** Failed elections lengthen the timeout. */
  BACKOFF,
  /** Of two pre-candidates with equal logs, the one with the lower id is refused. */
  TIE_BREAK,
  /** A stalled leader hands over its leadership. */
  STEP_DOWN,
  /** A follower's request for a read index confirms the leader. */
  READ_REQUEST_CONFIRMS,
  /** The leader repeats a large probe without its entries. */
  EMPTY_PROBE,
  /** A change takes effect when it is applied, so a member must apply it before it campaigns. */
  CHANGE_AWAITS_APPLY
}
