package io.kvorum.operator.users.plan;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SecretConsumerTest {
  private static final KubernetesSerialization YAML = new KubernetesSerialization();

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          1 | running    | envFrom: [{secretRef: {name: s}}]
          0 | terminated | envFrom: [{secretRef: {name: s}}]
          0 | running    | envFrom: [{secretRef: {name: other}}, {configMapRef: {name: s}}]
          1 | running    | env: [{name: A, value: a}, {name: P, valueFrom: {secretKeyRef: {name: s, key: password}}}]
          0 | running    | env: [{name: E, valueFrom: {secretKeyRef: {name: s, key: endpoints}}}]
          0 | running    | volumeMounts: [{name: plain, mountPath: /s}]
          1 | running    | volumeMounts: [{name: plain, mountPath: /s, subPath: password}]
          1 | running    | volumeMounts: [{name: projected, mountPath: /s, subPathExpr: $(KEY)}]
          """)
  void aContainerCountsOnlyIfTheKubeletCannotUpdateItsCredentials(
      int consumers, String state, String container) {
    Pod pod =
        YAML.unmarshal(
            """
            metadata: {name: web-0, creationTimestamp: '2026-03-01T12:00:00Z'}
            spec:
              containers: [{name: app, %s}]
              volumes:
              - {name: plain, secret: {secretName: s}}
              - {name: projected, projected: {sources: [{configMap: {name: c}}, {secret: {name: s}}]}}
            status:
              containerStatuses: [{name: app, state: {%s: {startedAt: '2026-03-01T12:00:02Z'}}}]
            """
                .formatted(container, state),
            Pod.class);

    assertThat(SecretConsumer.in(pod, "s", Set.of("password"))).hasSize(consumers);
  }
}
