package io.kvorum.server.propose;

import io.kvorum.raft.Membership;
import io.kvorum.raft.MembershipChange;
import io.kvorum.raft.Message;
import io.kvorum.raft.RaftStatus;
import io.kvorum.raft.Role;
import io.kvorum.raft.node.ReadCallback;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/** Takes proposals and does nothing with them. */
final class FakeNode extends io.kvorum.server.peer.FakeNode {
  final List<MembershipChange> changes = new ArrayList<>();
  final List<ReadCallback> reads = new ArrayList<>();
  volatile ProposeResult result = ProposeResult.ACCEPTED;

  FakeNode() {
    status = status(Role.LEADER, 1, 0, 0, Map.of());
  }

  static RaftStatus status(Role role, long leader, long commit, long applied, Map<Long, RaftStatus.FollowerProgress> followers) {
    Membership membership = new Membership(new TreeSet<>(List.of(1L, 2L, 3L)), new TreeSet<>());
    return new RaftStatus(1, role, 2, leader, commit, commit, applied, membership, 0, followers);
  }

  @Override
  public synchronized ProposeResult propose(byte[] request) {
    if (result == ProposeResult.ACCEPTED) {
      proposed.add(request);
    }
    return result;
  }

  @Override
  public ProposeResult proposeAsLeader(long term, byte[] request, Runnable dropped) {
    if (status().isLeader() && status().term() == term) {
      return propose(request);
    }
    dropped.run();
    return ProposeResult.ACCEPTED;
  }

  @Override
  public synchronized ProposeResult proposeMembership(MembershipChange change) {
    if (result == ProposeResult.ACCEPTED) {
      changes.add(change);
    }
    return result;
  }

  synchronized int changeCount() {
    return changes.size();
  }

  @Override
  public void readIndex(ReadCallback callback) {
    reads.add(callback);
  }

  @Override
  public CompletableFuture<Boolean> transferLeadership(long target) {
    throw new UnsupportedOperationException();
  }

  @Override
  public boolean receive(Message message) {
    throw new UnsupportedOperationException();
  }

  @Override
  public CompletableFuture<Boolean> receiveSnapshot(Message message, Path directory) {
    throw new UnsupportedOperationException();
  }
}
