package io.kvorum.operator.cluster.plan;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.operator.cluster.member.MemberConfig;
import io.kvorum.operator.cluster.member.PodConfig;
import io.kvorum.operator.crd.KvorumMemberSpec;
import io.kvorum.operator.crd.StartMode;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** A spec that the operator rejects does not reach a member. */
class RejectedSpecTest {
  @Test
  void noPodIsDeletedWhileItsSuccessorWouldBeRejected() {
    Scene scene = Scene.of(3);
    scene.template = "t2";
    Plan begun = scene.plan();
    assertThat(begun.action()).containsInstanceOf(Action.DeletePod.class);

    scene.podRejection = Optional.of("no PriorityClass");
    assertThat(scene.plan().action()).isEmpty();
    assertThat(scene.written().condition("SpecAccepted").orElseThrow().reason())
        .isEqualTo("PodRejected");
    assertThat(scene.current(begun.currentAction().orElseThrow()).plan().action()).isEmpty();
  }

  @Test
  void configCannotForceANewCluster() {
    Scene scene = Scene.of(3).spec("config", Map.of("force-new-cluster", "true"));
    KvorumMemberSpec member = scene.observe().members().getFirst().getSpec();
    var beginning = new MemberConfig.Beginning(StartMode.EXISTING, "token", member.initialPeers());
    assertThat(PodConfig.options(scene.cluster, member, beginning).values())
        .doesNotContainKey("force-new-cluster");
  }

  @Test
  void aRefusedVersionIsNotReadyAndFailsADeployment() {
    Scene running = Scene.of(3);
    assertThat(running.written().condition("Stalled")).isEmpty();
    running.spec("version", "0.10.0");
    assertThat(running.written().reason("Ready")).isEqualTo("SpecRejected");
    assertThat(running.written().reason("Stalled")).isEqualTo("UnsupportedVersionPath");
  }

  @Test
  void aMissingSecretIsAwaited() {
    Scene running = Scene.of(3);
    running.missingSecrets = List.of("tls");
    assertThat(running.written().reason("Ready")).isEqualTo("SpecRejected");
    assertThat(running.written().condition("Stalled")).isEmpty();
  }
}
