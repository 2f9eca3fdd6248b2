package io.kvorum.operator.cluster.kubernetes.operation;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.javaoperatorsdk.operator.api.reconciler.Context;
import io.javaoperatorsdk.operator.api.reconciler.ControllerConfiguration;
import io.javaoperatorsdk.operator.api.reconciler.EventSourceContext;
import io.javaoperatorsdk.operator.api.reconciler.Reconciler;
import io.javaoperatorsdk.operator.api.reconciler.UpdateControl;
import io.javaoperatorsdk.operator.processing.event.source.EventSource;
import io.kvorum.operator.cluster.operation.OperationHistory;
import io.kvorum.operator.cluster.operation.OperationHistory.Verdict;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumOperation;
import io.kvorum.operator.crd.KvorumOperationStatus.Phase;
import io.kvorum.operator.crd.KvorumOperationStatusBuilder;
import io.kvorum.operator.shared.kubernetes.Dependents;
import io.kvorum.operator.shared.kubernetes.EventPublisher;
import io.kvorum.operator.shared.kubernetes.Writes;
import io.kvorum.operator.shared.objects.Unsupported;
import io.kvorum.operator.shared.status.EventReason;
import io.kvorum.operator.shared.status.PlannedEvent;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Ends the operations that must not run, and deletes those that finished long enough ago. The
 * cluster's reconciler does everything in between.
 */
@ControllerConfiguration(name = "kvorumoperation")
public final class OperationAdmission implements Reconciler<KvorumOperation> {
  /** An operation may be applied just before its cluster. */
  private static final Duration PATIENCE = Duration.ofSeconds(10);

  private static final Duration WATCHING = Duration.ofMinutes(1);
  private static final Duration KEPT = Duration.ofHours(1);

  /** The step of a repetition that has not run. */
  private static final String SKIPPED = "Skipped";

  private final KubernetesClient client;
  private final Clock clock;
  private final OperationRecords records;
  private final Dependents dependents;
  private final EventPublisher events;

  public OperationAdmission(
      KubernetesClient client, Clock clock, Dependents dependents, String instance) {
    this.client = client;
    this.clock = clock;
    this.records = new OperationRecords(client, clock);
    this.dependents = dependents;
    this.events = new EventPublisher(client, clock, instance);
  }

  @Override
  public List<EventSource<?, KvorumOperation>> prepareEventSources(
      EventSourceContext<KvorumOperation> context) {
    return List.of(dependents.operations);
  }

  @Override
  public UpdateControl<KvorumOperation> reconcile(
      KvorumOperation cached, Context<KvorumOperation> context) {
    Duration next;
    try {
      next = records.read(cached).map(this::pass).orElse(WATCHING);
    } catch (KubernetesClientException e) {
      if (!Writes.lost(e)) {
        throw e;
      }
      next = Writes.AFTER_CONFLICT;
    }
    return UpdateControl.<KvorumOperation>noUpdate().rescheduleAfter(next);
  }

  /** Returns when the next pass is due. */
  private Duration pass(KvorumOperation operation) {
    if (operation.unknownValues().contains("status.phase")) {
      return KEPT;
    }
    String name = operation.getSpec().clusterRef();
    Optional<KvorumCluster> cluster =
        Optional.ofNullable(
            client
                .resources(KvorumCluster.class)
                .inNamespace(operation.getMetadata().getNamespace())
                .withName(name)
                .get());
    if (operation.known().phase().isFinal()) {
      // An earlier release has written no conditions.
      boolean complete = records.withConditions(operation.known()).equals(operation.known());
      return expire(
          cluster, complete ? operation : records.write(cluster, operation, operation.known()));
    }
    Optional<Verdict> verdict =
        operation.known().phase() == Phase.PENDING ? verdict(cluster, operation) : Optional.empty();
    if (verdict.isPresent()) {
      return end(cluster, operation, verdict.get());
    }
    if (cluster.isPresent()) {
      return WATCHING;
    }
    Instant created = Instant.parse(operation.getMetadata().getCreationTimestamp());
    return clock.instant().isBefore(created.plus(PATIENCE))
        ? PATIENCE
        : end(cluster, operation, new Verdict(Phase.REJECTED, "there is no KvorumCluster " + name));
  }

  private Optional<Verdict> verdict(Optional<KvorumCluster> cluster, KvorumOperation operation) {
    return Unsupported.in(operation)
        .or(() ->
            Optional.of(RestoredOperations.MESSAGE)
                .filter(_ -> RestoredOperations.isRestored(operation)))
        .map(why -> new Verdict(Phase.REJECTED, why))
        .or(() -> cluster.flatMap(one -> records.verdict(one, operation)));
  }

  private Duration end(
      Optional<KvorumCluster> cluster, KvorumOperation operation, Verdict verdict) {
    records.write(
        cluster,
        operation,
        KvorumOperationStatusBuilder.builder(operation.known())
            .observedGeneration(operation.getMetadata().getGeneration())
            .phase(verdict.phase())
            .step(verdict.skipped() ? SKIPPED : "")
            .type(Unsupported.in(operation).isEmpty() ? operation.getSpec().type() : "")
            .finishedAt(Api.time(clock.instant()))
            .message(verdict.message())
            .build());
    EventReason reason =
        verdict.skipped() ? EventReason.OPERATION_SKIPPED : EventReason.OPERATION_REJECTED;
    events.publishOnce(new PlannedEvent(reason, "", verdict.message()), operation);
    return Duration.ofSeconds(1);
  }

  /** An earlier release has recorded nothing, and only a recorded operation may be deleted. */
  private Duration expire(Optional<KvorumCluster> cluster, KvorumOperation operation) {
    boolean recorded = cluster.map(one -> records.record(one, operation)).orElse(true);
    Map<String, String> annotations = RestoredOperations.missingAnnotations(operation);
    if (!annotations.isEmpty()) {
      client
          .resource(operation)
          .patch(
              PatchContext.of(PatchType.JSON_MERGE),
              Serialization.asJson(Map.of("metadata", Map.of("annotations", annotations))));
      return Writes.AFTER_CONFLICT;
    }
    if (!recorded
        || cluster
            .map(one -> records.history(one).keeps(operation))
            .orElse(OperationHistory.keepsByDefault(operation))) {
      return KEPT;
    }
    Instant finished = Api.time(operation.known().finishedAt()).orElse(clock.instant());
    Duration left =
        Duration.between(
            clock.instant(), finished.plusSeconds(operation.getSpec().ttlSecondsAfterFinished()));
    if (left.isPositive()) {
      return left;
    }
    if (cluster.isPresent() && !records.recordExpiry(cluster.get(), operation)) {
      return KEPT;
    }
    client
        .resource(operation)
        .lockResourceVersion(operation.getMetadata().getResourceVersion())
        .delete();
    return WATCHING;
  }
}
