package io.kvorum.operator.injection.kubernetes.webhook;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.utils.Serialization;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

@SuppressWarnings("deprecation")
class DrainDeadlockTest {
  private final Pod own = pod("own", "spec: {nodeName: a}");
  private final List<Pod> scheduled = List.of(own, pod("other", "spec: {nodeName: b}"));
  private final List<Pod> stranded =
      List.of(
          own,
          pod(
              "other",
              "spec: {}\n"
                  + "status: {conditions: [{type: PodScheduled, status: 'False', reason:"
                  + " Unschedulable}]}"));
  private final Set<String> cordoned = new HashSet<>();
  private final DrainDeadlock deadlock = new DrainDeadlock("own", cordoned::contains);
  private Instant now = Instant.EPOCH;

  private static Pod pod(String name, String rest) {
    return Serialization.unmarshal("metadata: {name: " + name + "}\n" + rest, Pod.class);
  }

  private boolean later(List<Pod> replicas) {
    now = now.plus(DrainDeadlock.PATIENCE.dividedBy(2));
    return deadlock.observe(replicas, now);
  }

  @Test
  void theLastReplicaGivesWayAfterAMinuteAndReturnsWithTheUncordon() {
    cordoned.add("a");
    assertThat(List.of(later(stranded), later(stranded), later(stranded)))
        .containsExactly(false, false, true);
    cordoned.clear();
    assertThat(later(stranded)).isFalse();
    cordoned.add("a");
    assertThat(later(stranded)).isFalse();
  }

  @Test
  void neitherACordonNorAnUnschedulableReplicaAloneTakesTheWebhookAway() {
    cordoned.add("b");
    assertThat(List.of(later(stranded), later(stranded), later(stranded))).containsOnly(false);
    cordoned.add("a");
    assertThat(List.of(later(scheduled), later(scheduled), later(scheduled))).containsOnly(false);
  }
}
