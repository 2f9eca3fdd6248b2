package io.kvorum.operator.cluster.plan;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.Condition;
import io.kvorum.operator.crd.KvorumClusterStatus.Memory;
import io.kvorum.operator.crd.MemoryBuilder;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** A protected cluster whose deletion admission did not refuse. */
class DeletionProtectionTest {
  private final Scene scene = Scene.of(3).spec("deletion", Map.of("protect", true));

  DeletionProtectionTest() {
    scene.cluster.getMetadata().setDeletionTimestamp(Api.time(Scene.NOW));
  }

  @Test
  void nothingStopsUntilTheProtectionIsSwitchedOff() {
    assertThat(scene.plan().action()).isEmpty();
    Condition attention = scene.written().condition("OperatorAttention").orElseThrow();
    assertThat(attention.status()).isEqualTo(Condition.Status.TRUE);
    assertThat(attention.message()).contains("spec.deletion.protect", "--cascade=orphan");

    scene.spec("deletion", Map.of("protect", false));

    assertThat(scene.plan().action().orElseThrow()).isInstanceOf(Action.DeletePod.class);
  }

  @Test
  void aMemberThatLosesItsPodGetsANewOne() {
    scene.member(2).pod = null;
    assertThat(scene.plan().action().orElseThrow()).isInstanceOf(Action.StartPod.class);
    assertThat(scene.spec("paused", true).plan().action()).isEmpty();
  }

  @Test
  void aHibernatedClusterStaysHibernatedAndKeepsItsVolumes() {
    scene
        .spec("hibernated", true)
        .memory(MemoryBuilder.builder(Memory.EMPTY).hibernated(true).build());
    scene.members.values().forEach(member -> member.pod = null);
    assertThat(scene.plan().action()).isEmpty();
  }

  @Test
  void aTerminatingNamespaceWaitsAndGetsNoPods() {
    scene.members.values().forEach(member -> member.pod = null);
    Plan plan = scene.namespaceEnds().plan();
    assertThat(plan.action()).isEmpty();
    assertThat(plan.progress().message()).contains("namespace", "spec.deletion.protect");
  }
}
