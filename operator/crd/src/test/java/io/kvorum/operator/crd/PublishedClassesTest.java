package io.kvorum.operator.crd;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The library's classes still work with the resources that the operator reads and writes. */
class PublishedClassesTest {
  private static final String RELEASED_FIELDS =
      """
      spec:
        version: 0.4.0
        storage: {size: 1Gi}
        services: {client: {type: NodePort}, external: {type: LoadBalancer}}
        backup: {destination: {s3: {bucket: safe}}, delta: {}}
        bootstrap:
          recovery: {location: "gs://safe", source: {gcs: {bucket: safe}}}
          etcdSnapshot: {location: "pvc://v/a", source: {pvc: {claimName: v}}}
      """;

  private final KubernetesSerialization serialization = new KubernetesSerialization();

  private JsonNode readAndWrite(String yaml, Class<?> type) {
    return serialization.convertValue(serialization.unmarshal(yaml, type), JsonNode.class);
  }

  @Test
  void theOperatorWritesNoNewFieldThatTheUserHasNotSet() {
    assertThat(readAndWrite(RELEASED_FIELDS, KvorumCluster.class))
        .isEqualTo(readAndWrite(RELEASED_FIELDS, io.kvorum.operator.api.KvorumCluster.class));
    String backup = "spec: {clusterRef: c}\nstatus: {destination: {gcs: {bucket: safe}}}";
    assertThat(readAndWrite(backup, KvorumBackup.class))
        .isEqualTo(readAndWrite(backup, io.kvorum.operator.api.KvorumBackup.class));
  }

  @Test
  void theLibrarySkipsTheFieldsThatItDoesNotKnow() {
    String withNewFields =
        RELEASED_FIELDS
            .replace("type: LoadBalancer", "type: LoadBalancer, ipFamilies: [IPv6]")
            .replace("s3: {", "azure: {account: shop, container: safe}, s3: {kmsKeyID: k, ")
            .replace(
                "size: 1Gi}",
                "size: 1Gi, volumeAttributesClassName: a}\n"
                    + "  tls: {caOverlap: 1h}\n"
                    + "  podTemplate: {schedulerName: a}\n"
                    + "  spread: {require: Zone}")
            .replace("gcs: {", "gcs: {endpoint: 'https://private.example', ")
            .replace("recovery: {", "recovery: {asOf: '2026-01-02T03:04:05Z', ");

    assertThat(readAndWrite(withNewFields, KvorumCluster.class).toString())
        .contains(List.of("ipFamilies", "azure", "kmsKeyID", "private.example", "asOf"));
    assertThat(readAndWrite(withNewFields, io.kvorum.operator.api.KvorumCluster.class))
        .isEqualTo(readAndWrite(RELEASED_FIELDS, io.kvorum.operator.api.KvorumCluster.class));
  }
}
