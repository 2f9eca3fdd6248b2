package io.kvorum.raft.node;

import static io.kvorum.raft.node.TestCluster.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.raft.Entry;
import io.kvorum.raft.MembershipChange;
import io.kvorum.raft.ProposalGuard;
import io.kvorum.raft.node.TestCluster.Member;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A leader's own proposal is appended in that leader's term, or not at all. */
class LeaderProposalTest {
  @TempDir Path directory;
  private final Set<String> dropped = ConcurrentHashMap.newKeySet();

  private void decide(Member member, long term, String command) {
    member.node.proposeAsLeader(term, command.getBytes(UTF_8), () -> dropped.add(command));
  }

  @Test
  void aDecisionIsNeitherHeldBackNorForwardedNorCarriedIntoALaterTerm() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, true).start(3)) {
      Member leader = cluster.awaitLeader();
      Member target = cluster.follower();
      long term = leader.node.status().term();
      decide(leader, term, "in its term");
      await("it is applied", () -> target.machine.published().contains("in its term"));

      // The node takes both requests in this order.
      var moved = leader.node.transferLeadership(target.id);
      decide(leader, term, "during the transfer");
      assertThat(moved.get()).isTrue();
      assertThat(cluster.awaitLeader()).isSameAs(target);
      decide(leader, term, "as a former leader");
      decide(leader, target.node.status().term(), "as a follower");

      assertThat(target.node.transferLeadership(leader.id).get()).isTrue();
      assertThat(cluster.awaitLeader()).isSameAs(leader);
      decide(leader, term, "as the leader of a later term");
      MembershipChange change =
          new MembershipChange(MembershipChange.Kind.ADD_LEARNER, 9, new byte[0]);
      leader.node.proposeMembershipAsLeader(term, change, () -> dropped.add("a membership change"));
      leader.propose("last");

      assertThat(cluster.awaitSame()).containsExactly("in its term", "last");
      assertThat(dropped)
          .containsExactlyInAnyOrder(
              "during the transfer",
              "as a former leader",
              "as a follower",
              "a membership change",
              "as the leader of a later term");
    }
  }

  @Test
  void aForwardedEntryHasTheLeadersTime() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, true).start(3)) {
      Member leader = cluster.awaitLeader();
      Member follower = cluster.follower();
      follower.propose("forwarded");
      long index = follower.log.lastIndex();
      assertThat(follower.log.entries(index, index + 1, 1).getFirst().timeMillis())
          .isEqualTo(TestCluster.WALL_MILLIS + leader.id);
    }
  }

  @Test
  void theGuardDelaysRequestsOfAllMembersAndDropsStaleDecisions() throws Exception {
    Set<String> appended = ConcurrentHashMap.newKeySet();
    try (TestCluster cluster = new TestCluster(directory, true)) {
      cluster.guard =
          new ProposalGuard() {
            @Override
            public boolean delays(byte[] request) {
              return new String(request, UTF_8).equals("late") && !appended.contains("decision");
            }

            @Override
            public boolean isStale(byte[] decision, long appliedIndex) {
              return appended.contains(new String(decision, UTF_8));
            }

            @Override
            public void appended(Entry entry, long appliedIndex) {
              appended.add(new String(entry.data(), UTF_8));
            }
          };
      Member leader = cluster.start(3).awaitLeader();
      Member follower = cluster.follower();
      leader.node.propose("late".getBytes(UTF_8));
      follower.node.propose("late".getBytes(UTF_8));
      follower.propose("early");
      decide(leader, leader.node.status().term(), "early");
      decide(leader, leader.node.status().term(), "decision");
      await("all are applied", () -> leader.machine.published().size() >= 4);
      assertThat(cluster.awaitSame()).containsExactly("early", "decision", "late", "late");
      assertThat(dropped).containsExactly("early");
    }
  }
}
