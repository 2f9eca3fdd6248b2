package io.kvorum.raft.core;

/**
 * Ends the leadership of a member whose disk or state machine has stalled. A member without disk
 * space counts as stalled.
 *
 * <ol>
 *   <li>Followers call themselves slow in their heartbeat responses while their own {@link Health}
 *       is not good. Releases that do not know the flag neither set nor read it.
 *   <li>A stalled leader looks for a healthy voter. If its WAL has stalled it cannot vote, so the
 *       healthy voters must be a quorum by themselves. Otherwise it stays the leader: an election
 *       would fail or choose a member that is just as slow, and it can still renew leases. If it
 *       can vote, one healthy voter is enough, but that one must have all committed entries. The
 *       leader may be unable to read those that it lacks.
 *   <li>It transfers leadership to the healthy voter with the longest log.
 *   <li>It becomes a follower if that transfer times out.
 * </ol>
 */
final class StepDown {
  private final Parts parts;
  private boolean transferTried;

  StepDown(Parts parts) {
    this.parts = parts;
  }

  void roleChanged() {
    transferTried = false;
  }

  /** Called on each tick of a leader. */
  void tick() {
    if (!parts.health.isStalled()) {
      transferTried = false;
      return;
    }
    if (parts.transfer.transferee() != 0) {
      return;
    }
    boolean canVote = parts.health != Health.WAL_STALLED;
    int needed = canVote ? 1 : parts.memberships.current().quorum();
    long successor = parts.replication.healthiestVoter(needed);
    if (successor == 0 || (canVote && !parts.replication.hasAllCommitted(successor))) {
      return;
    }
    if (!parts.rules.applies(Rule.STEP_DOWN)) {
      return;
    }
    if (transferTried) {
      parts.roles.becomeFollower(parts.roles.term(), 0);
    } else {
      transferTried = true;
      parts.transfer.request(successor);
    }
  }
}
