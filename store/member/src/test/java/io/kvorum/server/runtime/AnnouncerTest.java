package io.kvorum.server.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.Membership;
import io.kvorum.raft.RaftStatus;
import io.kvorum.raft.Role;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;

class AnnouncerTest {
  private static final long LEADER = 1;
  private static final long SELF = 2;

  private final BlockingQueue<Runnable> timer = new LinkedBlockingQueue<>();
  private Membership membership = Membership.EMPTY;

  private CompletableFuture<Void> awaitOwnMembership() {
    return Announcer.awaitOwnMembership(
        () -> new RaftStatus(SELF, Role.FOLLOWER, 1, LEADER, 0, 0, 0, membership, 0, Map.of()),
        timer::add);
  }

  @Test
  void aNewMemberWaitsForAsManyRoundsAsRaftNeedsToListIt() throws InterruptedException {
    CompletableFuture<Void> listed = awaitOwnMembership();
    for (int round = 0; round < 3; round++) {
      timer.take().run();
      assertThat(listed).isNotDone();
    }

    membership = new Membership(new TreeSet<>(Set.of(LEADER)), new TreeSet<>(Set.of(SELF)));
    timer.take().run();

    assertThat(listed).isCompleted();
    assertThat(awaitOwnMembership()).isCompleted();
  }
}
