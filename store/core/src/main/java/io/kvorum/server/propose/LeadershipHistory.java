package io.kvorum.server.propose;

import io.kvorum.client.EtcdError;
import io.kvorum.raft.RaftStatus;

/**
 * When this member last gained or lost sight of a leader, to tell a caller why its write timed out. Written by one thread at a time, read by others.
 */
final class LeadershipHistory {
  /**
   * @param leader 0 for none
   * @param sinceNanos when it became so
   * @param lastLeader the last one that was not 0
   * @param changes how often that was another one than before
   */
  private record Sight(long leader, long sinceNanos, long lastLeader, long changes) {}

  private final long electionNanos;
  private volatile Sight sight;

  LeadershipHistory(long nowNanos, long electionNanos) {
    this.electionNanos = electionNanos;
    this.sight = new Sight(0, nowNanos, 0, 0);
  }

  void changed(RaftStatus status, long nowNanos) {
    Sight before = sight;
    if (status.leader() != before.leader()) {
      long last = status.leader() == 0 ? before.lastLeader() : status.leader();
      sight = new Sight(status.leader(), nowNanos, last, before.changes() + (last == before.lastLeader() ? 0 : 1));
    }
  }

  long changes() {
    return sight.changes();
  }

  /**
   * Why a write that began at {@code startNanos} has no outcome, by etcd's rules: a write that never saw a leader was never proposed at all; one that began within
   * two election timeouts before the present leader was elected probably died with the former one; and a leader that no quorum answers has lost its connections.
   */
  EtcdError reason(long startNanos, RaftStatus status) {
    Sight now = sight;
    if (now.leader() == 0) {
      return startNanos - now.sinceNanos() >= 0 ? EtcdError.DEADLINE_EXCEEDED : EtcdError.TIMED_OUT;
    }
    long beforeElection = now.sinceNanos() - startNanos;
    if (beforeElection > 0 && beforeElection < 2 * electionNanos) {
      return EtcdError.TIMED_OUT_LEADER_FAILURE;
    }
    return status != null && status.isLeader() && !hearsQuorum(status) ? EtcdError.TIMED_OUT_CONNECTION_LOST : EtcdError.TIMED_OUT;
  }

  private static boolean hearsQuorum(RaftStatus status) {
    int heard = status.membership().isVoter(status.id()) ? 1 : 0;
    for (long voter : status.membership().voters()) {
      RaftStatus.FollowerProgress progress = status.followers().get(voter);
      if (voter != status.id() && progress != null && progress.recentlyActive()) {
        heard++;
      }
    }
    return heard >= status.membership().quorum();
  }
}
