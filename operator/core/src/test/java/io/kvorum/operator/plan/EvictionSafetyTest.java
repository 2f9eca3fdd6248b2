package io.kvorum.operator.plan;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.operator.crd.CurrentAction;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class EvictionSafetyTest {
  private static boolean isSafe(Scene scene) {
    return EvictionSafety.isSafe(scene.situation());
  }

  private static Scene during(CurrentAction.Type type) {
    return Scene.of(3).current(Steps.begin(type, "c-1", "", Scene.NOW, Duration.ZERO, "", ""));
  }

  @Test
  void onlyAHealthyClusterAtRestCanSpareAMember() {
    assertThat(isSafe(Scene.of(3))).isTrue();
    assertThat(isSafe(during(CurrentAction.Type.COMPACT))).isTrue();
    assertThat(isSafe(during(CurrentAction.Type.RESTART_MEMBER))).isFalse();
    assertThat(isSafe(Scene.of(2).spec("replicas", 3))).isFalse();
    assertThat(isSafe(Scene.of(5).dead(1, ""))).isFalse();
    assertThat(isSafe(Scene.of(3).spec("paused", true))).isFalse();
  }
}
