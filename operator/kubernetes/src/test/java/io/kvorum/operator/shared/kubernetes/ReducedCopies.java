package io.kvorum.operator.shared.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.http.BasicBuilder;
import io.fabric8.kubernetes.client.http.HttpRequest;
import io.fabric8.kubernetes.client.http.Interceptor;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import java.util.List;
import java.util.Map;

/** Gives tests the objects as informers have them, and fails a request that writes one back. */
public final class ReducedCopies implements Interceptor {
  private static final String MARK = "isReducedCopy";
  private static final KubernetesSerialization CLUSTERS = ReducedObjects.ofClusters();
  private static final KubernetesSerialization AGENTS = ReducedObjects.ofAgentPods();

  public static <T extends HasMetadata> List<T> of(List<T> whole) {
    return whole.stream().map(object -> marked(CLUSTERS.clone(object))).toList();
  }

  public static List<Pod> ofAgents(List<Pod> whole) {
    return whole.stream().map(pod -> marked(AGENTS.clone(pod))).toList();
  }

  private static <T extends HasMetadata> T marked(T object) {
    object.getMetadata().setAdditionalProperties(Map.of(MARK, true));
    return object;
  }

  @Override
  public void before(BasicBuilder builder, HttpRequest request, RequestTags tags) {
    assertThat(String.valueOf(request.bodyString())).doesNotContain(MARK);
  }
}
