package io.kvorum.server.base;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class FeatureLevelTest {
  @Test
  void noUpgradeEntersALevelThatAnyReleaseLacks() {
    for (int supported = 2; supported <= FeatureLevel.SUPPORTED + 3; supported++) {
      assertThat(FeatureLevel.toEnter(supported, List.of())).isEqualTo(2);
    }
  }

  @Test
  void aRequestedLevelWaitsForAllMembersAndEntersNoOtherLevel() {
    assertThat(FeatureLevel.toEnter(0, List.of(6))).isZero();
    assertThat(FeatureLevel.toEnter(5, List.of(6))).isEqualTo(2);
    assertThat(FeatureLevel.toEnter(5, List.of(6, 5))).isEqualTo(5);
    assertThat(FeatureLevel.toEnter(7, List.of(6, 5))).isEqualTo(6);
  }
}
