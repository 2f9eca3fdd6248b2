package io.kvorum.operator;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.javaoperatorsdk.operator.api.reconciler.Context;
import io.javaoperatorsdk.operator.api.reconciler.ControllerConfiguration;
import io.javaoperatorsdk.operator.api.reconciler.Reconciler;
import io.javaoperatorsdk.operator.api.reconciler.UpdateControl;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumOperation;
import io.kvorum.operator.crd.KvorumOperationStatus;
import io.kvorum.operator.crd.KvorumOperationStatusBuilder;
import io.kvorum.operator.observe.Unsupported;
import io.kvorum.operator.runtime.kubernetes.RestoredOperations;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;

/**
 * Rejects operations about clusters that do not exist, and deletes those that finished long enough ago. Everything between is the cluster's: its reconciler alone
 * acts.
 */
@ControllerConfiguration(name = "kvorumoperation")
public final class OperationAdmission implements Reconciler<KvorumOperation> {
  /** A cluster may be applied in the same breath as the operation about it. */
  private static final Duration PATIENCE = Duration.ofSeconds(10);

  private final Clock clock;

  public OperationAdmission(Clock clock) {
    this.clock = clock;
  }

  @Override
  public UpdateControl<KvorumOperation> reconcile(KvorumOperation operation, Context<KvorumOperation> context) {
    KvorumOperationStatus status = operation.getStatus() == null ? KvorumOperationStatus.EMPTY : operation.getStatus();
    if (operation.unknownValues().contains("status.phase")) {
      return UpdateControl.noUpdate();
    }
    if (status.phase() == KvorumOperationStatus.Phase.PENDING && Unsupported.in(operation).isPresent()) {
      return reject(operation, status, Unsupported.in(operation).orElseThrow());
    }
    if (RestoredOperations.isRestored(operation)) {
      return reject(operation, status, RestoredOperations.MESSAGE);
    }
    if (status.phase().isFinal()) {
      Map<String, String> annotations = RestoredOperations.missingAnnotations(operation);
      if (!annotations.isEmpty()) {
        context.getClient().resource(operation).patch(PatchContext.of(PatchType.JSON_MERGE), Serialization.asJson(Map.of("metadata", Map.of("annotations", annotations))));
      }
      return expire(operation, status, context.getClient());
    }
    boolean exists =
        context.getClient()
                .resources(KvorumCluster.class)
                .inNamespace(operation.getMetadata().getNamespace())
                .withName(operation.getSpec().clusterRef())
                .get()
            != null;
    if (exists) {
      return UpdateControl.<KvorumOperation>noUpdate().rescheduleAfter(Duration.ofMinutes(1));
    }
    Duration age = Duration.between(Instant.parse(operation.getMetadata().getCreationTimestamp()), clock.instant());
    if (age.compareTo(PATIENCE) < 0) {
      return UpdateControl.<KvorumOperation>noUpdate().rescheduleAfter(PATIENCE);
    }
    return reject(operation, status, "there is no KvorumCluster " + operation.getSpec().clusterRef());
  }

  private UpdateControl<KvorumOperation> reject(KvorumOperation operation, KvorumOperationStatus status, String why) {
    operation.setStatus(
        KvorumOperationStatusBuilder.builder(status)
            .observedGeneration(operation.getMetadata().getGeneration())
            .phase(KvorumOperationStatus.Phase.REJECTED)
            .finishedAt(Api.time(clock.instant()))
            .message(why)
            .build());
    return UpdateControl.patchStatus(operation).rescheduleAfter(Duration.ofSeconds(operation.getSpec().ttlSecondsAfterFinished()));
  }

  private UpdateControl<KvorumOperation> expire(KvorumOperation operation, KvorumOperationStatus status, KubernetesClient client) {
    Instant finished = Api.time(status.finishedAt()).orElse(clock.instant());
    Duration left = Duration.between(clock.instant(), finished.plusSeconds(operation.getSpec().ttlSecondsAfterFinished()));
    if (left.isPositive()) {
      return UpdateControl.<KvorumOperation>noUpdate().rescheduleAfter(left);
    }
    client.resource(operation).delete();
    return UpdateControl.noUpdate();
  }
}
