package io.kvorum.operator.cluster.plan;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.operator.crd.KvorumClusterStatus.Phase;
import io.kvorum.operator.shared.store.MemberIdentity;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class SplitBrainTest {
  private static final MemberIdentity FIRST =
      new MemberIdentity("c-0", 9, 1, "a0", 5, 1, 100, Set.of(1L, 3L));

  private static MemberIdentity other(
      long id, String history, long term, long leader, long index, Long... members) {
    return new MemberIdentity("c-1", 9, id, history, term, leader, index, Set.of(members));
  }

  private static String verdict(MemberIdentity other) {
    return MemberIdentity.disagreement(List.of(FIRST, other)).orElse("");
  }

  @Test
  void anotherHistoryLeaderOrMemberListIsADisagreement() {
    assertThat(verdict(other(3, "b0", 4, 0, 0))).contains("different histories");
    assertThat(verdict(other(3, "b1", 5, 1, 100))).contains("different histories");
    assertThat(verdict(other(3, "a0", 5, 3, 0))).contains("different leaders");
    assertThat(verdict(other(2, "a0", 6, 2, 0, 2L))).contains("different members");
    assertThat(verdict(other(3, "a0", 6, 3, 100, 3L))).contains("different members");
  }

  @Test
  void electionsMembershipChangesAndUpgradesAreNone() {
    assertThat(verdict(other(3, "a0", 5, 0, 100, 1L, 3L))).as("no leader yet").isEmpty();
    assertThat(verdict(other(3, "a0", 6, 3, 101, 1L, 3L))).as("a newer term").isEmpty();
    assertThat(verdict(other(2, "a0", 5, 1, 101, 1L, 2L, 3L))).as("just added").isEmpty();
    assertThat(verdict(other(2, "", 5, 1, 4, 7L))).as("replays the log").isEmpty();
    assertThat(verdict(other(2, "a0", 3, 0, 40, 2L, 7L))).as("removed long ago").isEmpty();
    assertThat(verdict(other(3, "b1", 6, 3, 102, 1L, 3L))).as("a late history id").isEmpty();
  }

  @Test
  void aSplitClusterHasFailedAndIsNotReady() {
    Scene scene = Scene.of(3);
    scene.identities = List.of(FIRST, other(2, "a0", 5, 2, 100, 2L));
    assertThat(scene.written().phase()).isEqualTo(Phase.FAILED);
    assertThat(scene.written().condition("Ready").orElseThrow().reason()).isEqualTo("SplitBrain");
  }
}
