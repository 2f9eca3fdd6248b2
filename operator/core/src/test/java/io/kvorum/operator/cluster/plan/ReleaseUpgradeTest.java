package io.kvorum.operator.cluster.plan;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.operator.cluster.member.MemberPod;
import io.kvorum.operator.crd.KvorumClusterStatus.Version;
import io.kvorum.operator.shared.objects.Defaults;
import io.kvorum.operator.shared.objects.Images;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A running cluster moves by one minor version at a time. */
class ReleaseUpgradeTest {
  private static final Defaults DEFAULTS = new Defaults("kvorum", "");

  private static Scene scene(String reported, String accepted, String wanted) {
    Scene scene = Scene.of(3).spec("version", wanted);
    scene.version = new Version(reported, accepted);
    for (int ordinal = 0; ordinal < 3; ordinal++) {
      scene.answer(ordinal, answer -> answer.withVersion(reported, 2));
    }
    return scene;
  }

  @ParameterizedTest
  @CsvSource({"0.8.0, 0.9.0", "0.9.0, 0.10.1", "0.9.0, 0.8.0"})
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
  @CsvSource({"0.8.0, 0.10.0", "0.10.0, 0.8.0", "0.8.0, 0.7.0", "1.1.0, 1.4.0"})
  void otherVersionsMoveOneMinorAtATime(String from, String to) {
    assertThat(scene(from, from, to).written().version().target()).isEqualTo(from);
  }
}
