package io.kvorum.operator.cluster.kubernetes.operation;

import io.kvorum.operator.crd.KvorumOperation;
import io.kvorum.operator.crd.KvorumOperationStatus;
import io.kvorum.operator.shared.keys.ClusterKeys;
import java.util.Map;

/**
 * Recognises a KvorumOperation that a backup tool has re-created without its status. Running it
 * again would repeat last week's restore in place or quorum recovery. Pure.
 */
public final class RestoredOperations {
  /** Covers operations that ended under a release that did not write the annotation. */
  private static final String VELERO_LABEL = "velero.io/restore-name";

  /** The message of the rejection. */
  public static final String MESSAGE =
      "this operation was restored or copied from one that may have run already, and is not"
          + " repeated; to run it, create a new one without the annotation "
          + ClusterKeys.STARTED_AS
          + " and the label "
          + VELERO_LABEL;

  private RestoredOperations() {}

  public static boolean isRestored(KvorumOperation operation) {
    String started = ClusterKeys.STARTED_AS.text(operation);
    return isPending(operation)
        && (started.isEmpty()
            ? operation.getMetadata().getLabels().containsKey(VELERO_LABEL)
            : !started.equals(operation.getMetadata().getUid()));
  }

  /** Returns the annotations that the operation lacks; none before it has begun. */
  public static Map<String, String> missingAnnotations(KvorumOperation operation) {
    boolean complete = isPending(operation) || !ClusterKeys.STARTED_AS.text(operation).isEmpty();
    return complete
        ? Map.of()
        : Map.of(ClusterKeys.STARTED_AS.name(), operation.getMetadata().getUid());
  }

  private static boolean isPending(KvorumOperation operation) {
    return operation.getStatus() == null
        || operation.getStatus().phase() == KvorumOperationStatus.Phase.PENDING;
  }
}
