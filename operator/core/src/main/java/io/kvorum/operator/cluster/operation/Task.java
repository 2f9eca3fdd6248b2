package io.kvorum.operator.cluster.operation;

import io.kvorum.operator.cluster.plan.Draft;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.crd.KvorumOperation;
import io.kvorum.operator.crd.KvorumOperationSpec;
import io.kvorum.operator.crd.KvorumOperationStatus.Phase;
import io.kvorum.operator.shared.objects.Names;
import java.time.Duration;
import java.util.Optional;

/**
 * What a KvorumOperation asks for. Each type answers every question here, and {@link Tasks#step}
 * asks them in the same order for all types.
 */
public sealed interface Task
    permits TransferLeaderTask,
        RestartTask,
        ReplaceMemberTask,
        DefragmentTask,
        CompactTask,
        RotateCertificatesTask,
        RecoverQuorumTask,
        RestoreInPlaceTask,
        VerifyBackupTask,
        PromoteTask,
        FollowTask,
        UnknownTask {

  /** Operations wait only for those of their own lane. */
  enum Lane {
    /** One at a time, and only while no procedure runs. */
    MEMBERS,
    /** One at a time, beside any procedure that leaves the data in place. */
    STANDBY,
    /** All at once, even without a quorum. */
    BACKUPS
  }

  /** What a task does to the cluster. */
  enum Impact {
    /** Every member keeps serving. */
    NONE,
    /** It stops members, slows them down or moves the leadership. */
    DISRUPTS,
    /** It stops all members, and can discard acknowledged writes. */
    REPLACES_DATA
  }

  /** When an operation runs again that a person or a script creates under the same name. */
  enum Repetition {
    /** Also when a sync finds that it has expired. */
    ALWAYS,
    /** When they have deleted it, or create it without a manifest. */
    ON_REQUEST,
    NEVER
  }

  /** The properties of a type that do not depend on the cluster. */
  record Traits(Lane lane, Impact impact, Repetition repetition) {}

  KvorumOperation operation();

  Traits traits();

  /** Returns the message of its success, if the observation shows that it has been carried out. */
  Optional<String> result(Situation situation);

  /** Returns why it cannot succeed. This is asked before each step that {@link #advance} takes. */
  Optional<String> refusal(Situation situation);

  /** Takes the next step or begins a procedure. It returns false if the task has to wait. */
  boolean advance(Situation situation, Draft draft);

  /** Returns the task of an operation. */
  static Task of(KvorumOperation operation) {
    return switch (operation.getSpec().request().orElse(null)) {
      case KvorumOperationSpec.TransferLeader request -> new TransferLeaderTask(operation, request);
      case KvorumOperationSpec.Restart request -> new RestartTask(operation, request);
      case KvorumOperationSpec.ReplaceMember request -> new ReplaceMemberTask(operation, request);
      case KvorumOperationSpec.Defragment request -> new DefragmentTask(operation, request);
      case KvorumOperationSpec.Compact request -> new CompactTask(operation, request);
      case KvorumOperationSpec.RotateCertificates request ->
          new RotateCertificatesTask(operation, request);
      case KvorumOperationSpec.RecoverQuorum request -> new RecoverQuorumTask(operation, request);
      case KvorumOperationSpec.RestoreInPlace request -> new RestoreInPlaceTask(operation, request);
      case KvorumOperationSpec.VerifyBackup request -> new VerifyBackupTask(operation, request);
      case KvorumOperationSpec.Promote request -> new PromoteTask(operation, request);
      case KvorumOperationSpec.Follow request -> new FollowTask(operation, request);
      case null -> new UnknownTask(operation);
    };
  }

  default String name() {
    return operation().getMetadata().getName();
  }

  /** Tells this operation from an earlier one of the same name. It fits into a name's length. */
  default String id() {
    return Names.shortened(name(), 200) + "/" + operation().getMetadata().getUid();
  }

  default boolean started() {
    return operation().known().phase() != Phase.PENDING;
  }

  default boolean replacesData() {
    return traits().impact() == Impact.REPLACES_DATA;
  }

  default Duration deadline() {
    return Duration.ofSeconds(operation().getSpec().deadlineSeconds());
  }
}
