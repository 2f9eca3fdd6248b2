package io.kvorum.operator.plan;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.operator.api.KvorumClusterStatus.Version;
import io.kvorum.operator.api.StandbyStatus;
import io.kvorum.operator.desired.Defaults;
import io.kvorum.operator.desired.Images;
import io.kvorum.operator.desired.MemberPod;
import io.kvorum.operator.model.Specs;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Releases 0.1.0 to 0.3.0 all report 0.1.0, so the way to 0.4.0 and back skips minor versions. */
class ReleaseUpgradeTest {
  private static final Defaults DEFAULTS = new Defaults("kvorum", "");

  private static Scene scene(String reported, String accepted, String wanted) {
    Scene scene = Scene.of(3).spec("version", wanted);
    scene.version = new Version(reported, accepted);
    return scene;
  }

  @ParameterizedTest
  @CsvSource({
    "0.1.0, 0.4.0",
    "0.1.0-SNAPSHOT, 0.4.1",
    "0.2.0, 0.4.0",
    "0.4.0, 0.1.0",
    "0.4.0, 0.1.0-SNAPSHOT",
    "0.4.0, 0.3.0",
    "0.5.0, 0.4.0"
  })
  void membersJobsAndAgentsGetTheNewImage(String from, String to) {
    Scene scene = scene(from, from, to);
    scene.template = "t2";
    assertThat(SpecCheck.check(scene.situation())).isEmpty();
    assertThat(scene.written().currentAction()).as("the rolling update").isNotNull();
    scene.cluster.setStatus(scene.written());
    assertThat(MemberPod.image(scene.cluster, DEFAULTS)).isEqualTo("kvorum:" + to);
    assertThat(Images.ofAgents(scene.cluster, DEFAULTS)).isEqualTo("kvorum:" + to);
  }

  @ParameterizedTest
  @CsvSource({
    "0.1.0, 0.5.0",
    "0.5.0, 0.3.0",
    "0.6.0, 0.5.0",
    "0.4.0, 0.6.0",
    "0.4.0, 0.0.1",
    "1.1.0, 1.4.0"
  })
  void otherVersionsStillMoveForwardOneMinorAtATime(String from, String to) {
    assertThat(scene(from, from, to).written().version().target()).isEqualTo(from);
  }

  @Test
  void aStandbyIsNotRolledBackOnceAllItsMembersAreUpgraded() {
    Scene scene = standby(scene("0.4.0", "0.4.0", "0.1.0"));
    assertThat(SpecCheck.check(scene.situation()).orElseThrow().message())
        .contains("feature level 5");
    assertThat(SpecCheck.check(standby(scene("0.1.0", "0.4.0", "0.1.0")).situation())).isEmpty();
  }

  @Test
  void aNewBuildUnderTheOldTagIsNoRollback() {
    assertThat(SpecCheck.check(standby(scene("0.4.0", "0.1.0", "0.1.0")).situation())).isEmpty();
  }

  @Test
  void aClusterKeepsTheOldTagWhateverBuildItHolds() {
    assertThat(SpecCheck.check(scene("0.5.0", "0.1.0", "0.1.0").situation())).isEmpty();
    assertThat(SpecCheck.check(scene("0.5.0", "0.5.0", "0.1.0").situation())).isPresent();
  }

  private static Scene standby(Scene scene) {
    scene.storedStandby = Specs.of(Map.of(), StandbyStatus.class);
    return scene;
  }
}
