package io.kvorum.server.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.protocol.internal.ClusterMemberAttrSetRequest;
import io.kvorum.protocol.internal.LogRequest;
import io.kvorum.protocol.internal.MachineState;
import io.kvorum.raft.Role;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** How members get a history id, also after an older release has dropped it. */
class HistoryIdAssignerTest {
  private static final List<Member> FOUNDERS =
      List.of(
          new Member(1, "one", List.of("http://p:1"), List.of(), false, 0),
          new Member(2, "two", List.of("http://p:2"), List.of(), false, 0));

  private final ServiceRig leader = new ServiceRig(null, FOUNDERS);
  private final ServiceRig follower = new ServiceRig(null, FOUNDERS);
  private final HistoryIdAssigner leaderAssigner = duty(leader);
  private final HistoryIdAssigner followerAssigner = duty(follower);

  private static HistoryIdAssigner duty(ServiceRig rig) {
    return new HistoryIdAssigner(rig.members, rig::status, rig, new Random(1));
  }

  @BeforeEach
  void elect() {
    follower.role = Role.FOLLOWER;
  }

  @AfterEach
  void stop() throws Exception {
    leader.close();
    follower.close();
  }

  private void announce(long member, long offer) {
    for (ServiceRig rig : List.of(leader, follower)) {
      rig.members.setAttributes(
          ClusterMemberAttrSetRequest.newBuilder()
              .setMemberId(member)
              .setFeatureLevel(3)
              .setOfferedHistoryId(offer)
              .build());
    }
  }

  private static void runOlderRelease(ServiceRig rig) {
    MachineState.Builder state = MachineState.newBuilder();
    rig.members.save(state);
    rig.members.restore(state.clearHistoryId().clearHistoryOrigin().build());
  }

  /** Runs both assigners for some rounds, and returns how many entries they proposed. */
  private int settle() {
    int entries = 0;
    for (int round = 0; round < 5; round++) {
      followerAssigner.run();
      entries += replicate(follower, leader);
      leaderAssigner.run();
      entries += replicate(leader, follower);
    }
    return entries;
  }

  private static int replicate(ServiceRig from, ServiceRig to) {
    List<LogRequest> entries = List.copyOf(from.proposed);
    from.proposed.clear();
    for (LogRequest entry : entries) {
      assertThat(entry.hasFeatureLevelSet()).isTrue();
      assertThat(entry.getFeatureLevelSet().getLevel()).as("harmless to older releases").isZero();
      to.members.setFeatureLevel(entry.getFeatureLevelSet());
    }
    return entries.size();
  }

  @Test
  void the_first_announcement_decides_and_nothing_is_proposed() {
    assertThat(settle()).isZero();
    announce(2, 20);
    announce(1, 10);
    assertThat(settle()).isZero();
    assertThat(leader.members.history()).isEqualTo(new History(20, 20));
    assertThat(follower.members.history()).isEqualTo(new History(20, 20));
  }

  @Test
  void a_follower_that_lost_the_id_learns_it_again() {
    announce(1, 10);
    runOlderRelease(follower);
    announce(2, 20);
    assertThat(settle()).isEqualTo(2);
    assertThat(follower.members.history()).isEqualTo(new History(10, 10));
  }

  @Test
  void a_leader_without_an_id_gives_all_members_a_new_one() {
    announce(1, 10);
    runOlderRelease(leader);
    assertThat(settle()).isEqualTo(2);
    assertThat(leader.members.history().id()).isNotIn(0L, 10L);
    assertThat(leader.members.history().origin()).isEqualTo(ServiceRig.CLUSTER);
    assertThat(follower.members.history()).isEqualTo(leader.members.history());
  }

  @Test
  void a_follower_asks_a_leader_of_an_older_release_only_once() {
    announce(1, 0);
    announce(2, 20);
    followerAssigner.run();
    followerAssigner.run();
    assertThat(follower.proposed).hasSize(1);
    assertThat(follower.members.history()).isEqualTo(History.UNKNOWN);
  }
}
