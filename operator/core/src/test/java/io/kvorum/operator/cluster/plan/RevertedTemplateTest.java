package io.kvorum.operator.cluster.plan;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.operator.cluster.procedure.RestartMember;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.CurrentAction;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** A member that still has a faulty template is restarted when the user reverts the spec. */
class RevertedTemplateTest {
  private final Scene scene = Scene.of(3).pod(2, pod -> Change.template(pod, "faulty"));

  @Test
  void readyMemberThatRejectsTheOperatorIsRestartedAtOnce() {
    scene.member(2).answer = null;
    scene.current(
        Steps.begin(
            CurrentAction.Type.RESTART_MEMBER,
            "c-2",
            RestartMember.AWAIT,
            Scene.NOW,
            Duration.ofHours(1),
            "",
            ""));
    assertThat(scene.plan().action()).containsInstanceOf(Action.DeletePod.class);
  }

  @Test
  void memberThatHasFailedForLongKeepsItsVolume() {
    scene.dead(2, Api.time(Scene.NOW.minus(Duration.ofDays(1))));
    assertThat(scene.written().currentAction().type()).isEqualTo(CurrentAction.Type.RESTART_MEMBER);
  }
}
