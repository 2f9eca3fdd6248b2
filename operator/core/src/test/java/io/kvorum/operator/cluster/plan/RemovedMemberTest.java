package io.kvorum.operator.cluster.plan;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.KvorumMemberStatus.Phase;
import io.kvorum.operator.crd.KvorumMemberStatus.Role;
import io.kvorum.operator.crd.MemoryBuilder;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Without a member list, the operator cannot know whether a removal has taken effect. */
class RemovedMemberTest {
  private final Scene scene = Scene.of(2);
  private final Scene.One removed = scene.member(1);

  @BeforeEach
  void loseTheQuorumDuringARemoval() {
    removed.pod = null;
    removed.answer = null;
    setPhase(Phase.REMOVING);
    scene.listKnown = false;
    scene.answer(0, answer -> Change.leader(answer, 0, 8));
    scene.memory(
        MemoryBuilder.builder().quorumLostSince(Api.time(Scene.NOW.minusSeconds(60))).build());
  }

  @Test
  void itIsStartedAgainOnlyIfTheOthersReportThatTheyHaveNoQuorum() {
    assertThat(started()).contains(removed.name);

    scene.member(0).answer = null;

    assertThat(started()).isEmpty();
  }

  @Test
  void itIsNotStartedAgainForAFinalBackup() {
    scene.spec("backup", Map.of("destination", Map.of("s3", Map.of("bucket", "b"))));
    scene.spec("deletion", Map.of("finalBackup", true)).spec("hibernated", true);

    assertThat(scene.plan().progress().text()).contains("the final backup waits");
    assertThat(started()).isEmpty();

    setPhase(Phase.VOTING);
    assertThat(started()).as("a member that stays is started").contains(removed.name);
  }

  private void setPhase(Phase phase) {
    removed.status = Scene.status(removed.status.memberID(), Role.VOTER, phase, "", 0);
  }

  private Optional<String> started() {
    return scene
        .plan()
        .action()
        .map(action -> action instanceof Action.StartPod start ? start.member() : null);
  }
}
