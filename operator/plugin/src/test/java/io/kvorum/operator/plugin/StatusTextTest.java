package io.kvorum.operator.plugin;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.operator.cluster.desired.Examples;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumClusterStatus;
import org.junit.jupiter.api.Test;

class StatusTextTest {
  @Test
  void aStandbyShowsItsSourceAndItsLag() {
    KvorumCluster cluster = Examples.cluster("");
    cluster.setStatus(
        Serialization.unmarshal(
            "standby: {state: Following, source: ['http://a:1'], revision: 7, lagRevisions: 2,"
                + " lagSeconds: 3, verifiedRevision: 5}",
            KvorumClusterStatus.class));

    assertThat(StatusText.render(cluster))
        .contains(
            "Standby:   Following  http://a:1  read-only, revision 7, lag 2 revisions and 3 s,"
                + " verified at 5\n");
  }

  @Test
  void aFinishedRepairIsShownAlthoughTheClusterIsHealthy() {
    KvorumCluster cluster = Examples.cluster("");
    cluster.setStatus(
        Serialization.unmarshal(
            "conditions: [{type: DataIntact, status: 'True', reason: Repaired, message: kv-1"
                + " repaired 1.seg}]",
            KvorumClusterStatus.class));

    assertThat(StatusText.render(cluster))
        .contains("DataIntact: True, Repaired: kv-1 repaired 1.seg");
  }

  @Test
  void refusedWritesComeFirstAndTheirCauseIsPrintedOnce() {
    KvorumCluster cluster = Examples.cluster("");
    cluster.setStatus(
        Serialization.unmarshal(
            """
            phase: Degraded
            summary: 3/3
            conditions:
            - {type: Ready, status: 'False', reason: VolumeFull, message: the volume is full}
            - {type: Progressing, status: 'False', reason: WaitingForNode, message: n1 is not ready}
            - {type: StorageHealthy, status: 'False', reason: VolumeFull, message: the volume is full}
            """,
            KvorumClusterStatus.class));

    assertThat(StatusText.render(cluster))
        .contains(
            "Degraded  3/3\nWrites:    refused (VolumeFull)\n",
            "WaitingForNode: n1 is not ready",
            "StorageHealthy: False, VolumeFull\n")
        .containsOnlyOnce("the volume is full");
  }
}
