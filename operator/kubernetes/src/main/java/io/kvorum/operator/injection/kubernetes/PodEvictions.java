package io.kvorum.operator.injection.kubernetes;

import io.fabric8.kubernetes.api.model.DeleteOptionsBuilder;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.OwnerReference;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.apps.DaemonSet;
import io.fabric8.kubernetes.api.model.apps.ReplicaSet;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.api.model.batch.v1.Job;
import io.fabric8.kubernetes.api.model.policy.v1.Eviction;
import io.fabric8.kubernetes.api.model.policy.v1.EvictionBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.RequestConfigBuilder;
import io.kvorum.operator.injection.repair.AgentRepair;
import io.kvorum.operator.injection.repair.AgentRepair.RequestException;
import io.kvorum.operator.shared.kubernetes.EventPublisher;
import io.kvorum.operator.shared.kubernetes.RefusalTracker;
import io.kvorum.operator.shared.status.EventReason;
import io.kvorum.operator.shared.status.PlannedEvent;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/** The requests with which {@link AgentRepair} replaces the pods of applications. */
public final class PodEvictions implements AgentRepair.Api {
  private static final int TIMEOUT_MILLIS = 10_000;
  static final Map<String, Class<? extends HasMetadata>> CONTROLLERS =
      Map.of(
          "apps/v1/ReplicaSet",
          ReplicaSet.class,
          "apps/v1/StatefulSet",
          StatefulSet.class,
          "apps/v1/DaemonSet",
          DaemonSet.class,
          "batch/v1/Job",
          Job.class);

  private final KubernetesClient client;
  private final EventPublisher events;

  public PodEvictions(KubernetesClient client, EventPublisher events) {
    // The client would repeat an eviction that a budget refuses, long after the checks before it.
    this.client =
        client
            .newClient(
                new RequestConfigBuilder()
                    .withRequestTimeout(TIMEOUT_MILLIS)
                    .withRequestRetryBackoffLimit(0)
                    .build())
            .adapt(KubernetesClient.class);
    this.events = events;
  }

  @Override
  public Optional<HasMetadata> owner(String namespace, OwnerReference reference)
      throws RequestException {
    Class<? extends HasMetadata> kind =
        CONTROLLERS.get(reference.getApiVersion() + "/" + reference.getKind());
    if (kind == null) {
      return Optional.empty();
    }
    return Optional.ofNullable(
        request(
            "the operator cannot read its controller",
            () ->
                client.resources(kind).inNamespace(namespace).withName(reference.getName()).get()));
  }

  @Override
  public Pod dryRun(Pod pod) throws RequestException {
    return request(
        "the API server would refuse a new pod", () -> client.resource(pod).dryRun().create());
  }

  @Override
  public boolean evict(Pod pod, String fault) throws RequestException {
    String namespace = pod.getMetadata().getNamespace();
    String name = pod.getMetadata().getName();
    // The next pod of a StatefulSet has the same name.
    Eviction eviction =
        new EvictionBuilder()
            .withNewMetadata()
            .withNamespace(namespace)
            .withName(name)
            .endMetadata()
            .withDeleteOptions(
                new DeleteOptionsBuilder()
                    .withNewPreconditions()
                    .withUid(pod.getMetadata().getUid())
                    .endPreconditions()
                    .build())
            .build();
    boolean evicted =
        request(
            "its eviction failed",
            () -> client.pods().inNamespace(namespace).withName(name).evict(eviction));
    if (evicted) {
      events.publishOnce(
          new PlannedEvent(
              EventReason.EVICTED_FOR_INJECTION,
              "",
              "the pod "
                  + fault
                  + ", so the operator has evicted it; its controller creates a new one"),
          pod);
    }
    return evicted;
  }

  private static <T> T request(String failure, Supplier<T> call) throws RequestException {
    try {
      return call.get();
    } catch (KubernetesClientException e) {
      throw new RequestException(failure + ": " + RefusalTracker.message(e), e);
    }
  }
}
