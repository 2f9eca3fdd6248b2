package io.kvorum.raft.core;

/**
 * Ends the leadership of a member whose disk or state machine has stalled. A member without disk
 * space counts as stalled.
 *
 * <ol>
 *   <li>Followers set {@code reject} in their heartbeat responses while their own {@link Health} is
 *       not good. Releases that do not know the flag neither set nor read it.
 *   <li>A stalled leader looks for a healthy voter. If its WAL has stalled it cannot vote, so the
 *       healthy voters must be a quorum by themselves. Otherwise it stays the leader: an election
 *       would fail or choose a member that is just as slow, and it can still renew leases.
 *   <li>It transfers leadership to the healthy voter with the longest log.
 *   <li>It becomes a follower if that transfer times out. It does so at once if the first entry of
 *       its term is not durable, because then no follower can catch up.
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
    int needed = parts.health == Health.WAL_STALLED ? parts.memberships.current().quorum() : 1;
    long successor = parts.replication.healthiestVoter(needed);
    if (successor == 0) {
      return;
    }
    if (transferTried || parts.log.persisted() < parts.replication.firstOfTerm()) {
      parts.roles.becomeFollower(parts.roles.term(), 0);
    } else {
      transferTried = true;
      parts.transfer.request(successor);
    }
  }
}
