package io.kvorum.operator.cluster.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.PersistentVolume;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodBuilder;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.operator.cluster.kubernetes.volume.LocalVolumes;
import java.util.Map;
import org.junit.jupiter.api.Test;

class AutoscalerAnnotationsTest {
  private static final String KEY = AutoscalerAnnotations.SAFE_TO_EVICT;

  private static Map<String, String> changes(Map<String, String> present, String wanted) {
    return AutoscalerAnnotations.changes(
        new PodBuilder().withNewMetadata().withAnnotations(present).endMetadata().build(), wanted);
  }

  private static boolean canMove(String spec) {
    return LocalVolumes.canMove(
        Serialization.unmarshal("spec: {" + spec + "}", PersistentVolume.class));
  }

  private static String tiedTo(String key) {
    return "nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: "
        + key
        + ", operator: In, values: [a]}]}]}}";
  }

  @Test
  void theOperatorChangesOnlyItsOwnValue() {
    Map<String, String> own = changes(Map.of(), "true");
    assertThat(own).containsEntry(KEY, "true");
    assertThat(changes(own, "true")).isEmpty();
    assertThat(changes(own, "false")).containsEntry(KEY, "false");
    assertThat(changes(own, "")).containsEntry(KEY, null);
    assertThat(changes(Map.of(KEY, "false"), "true")).isEmpty();
  }

  @Test
  void aVolumeOfOneNodeCannotMove() {
    assertThat(canMove("csi: {driver: d}")).isTrue();
    assertThat(canMove(tiedTo("topology.kubernetes.io/zone"))).isTrue();
    assertThat(canMove(tiedTo("kubernetes.io/hostname"))).isFalse();
    assertThat(canMove("hostPath: {path: /data}")).isFalse();
  }

  @Test
  void karpenterIsHeldBackOnlyWhileAnEvictionIsUnsafe() {
    String key = AutoscalerAnnotations.DO_NOT_DISRUPT;
    Pod member = new PodBuilder().withNewMetadata().endMetadata().build();
    assertThat(AutoscalerAnnotations.karpenterChanges(member, true)).isEmpty();
    member.getMetadata().setAnnotations(AutoscalerAnnotations.karpenterChanges(member, false));
    assertThat(member.getMetadata().getAnnotations()).containsEntry(key, "true");
    assertThat(AutoscalerAnnotations.karpenterChanges(member, false)).isEmpty();
    assertThat(AutoscalerAnnotations.karpenterChanges(member, true)).containsEntry(key, null);

    member.getMetadata().setAnnotations(Map.of(key, "true"));
    assertThat(AutoscalerAnnotations.karpenterChanges(member, true))
        .as("set by a person")
        .isEmpty();
  }
}
