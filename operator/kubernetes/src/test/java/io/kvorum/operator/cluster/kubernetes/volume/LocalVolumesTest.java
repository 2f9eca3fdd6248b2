package io.kvorum.operator.cluster.kubernetes.volume;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.NodeBuilder;
import io.fabric8.kubernetes.api.model.NodeSelectorTerm;
import io.fabric8.kubernetes.api.model.NodeSelectorTermBuilder;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LocalVolumesTest {
  private static final List<Node> NODES =
      List.of(
          new NodeBuilder()
              .withNewMetadata()
              .withName("one.example")
              .addToLabels("kubernetes.io/hostname", "one")
              .endMetadata()
              .build());

  private static NodeSelectorTerm pinned(String key, String value) {
    return new NodeSelectorTermBuilder()
        .addNewMatchExpression()
        .withKey(key)
        .withOperator("In")
        .withValues(value)
        .endMatchExpression()
        .build();
  }

  @ParameterizedTest
  @CsvSource({
    "kubernetes.io/hostname, two, true",
    "kubernetes.io/hostname, one, false",
    "topology.topolvm.io/node, two, true",
    "openebs.io/nodename, one.example, false",
    "topology.kubernetes.io/zone, scaled-to-zero, false"
  })
  void onlyAVolumeOfADeletedNodeIsGone(String key, String value, boolean gone) {
    assertThat(LocalVolumes.isGone(List.of(pinned(key, value)), NODES)).isEqualTo(gone);
  }

  @Test
  void aReplicatedVolumeNeedsOnlyOneOfItsNodes() {
    assertThat(
            LocalVolumes.isGone(
                List.of(
                    pinned("kubernetes.io/hostname", "two"),
                    pinned("kubernetes.io/hostname", "one")),
                NODES))
        .isFalse();
  }

  @Test
  void nothingIsConcludedWithoutAffinityOrWithoutNodes() {
    assertThat(LocalVolumes.isGone(List.of(), NODES)).isFalse();
    assertThat(LocalVolumes.isGone(List.of(pinned("kubernetes.io/hostname", "two")), List.of()))
        .isFalse();
  }
}
