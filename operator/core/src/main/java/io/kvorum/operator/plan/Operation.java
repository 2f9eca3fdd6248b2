package io.kvorum.operator.plan;

import io.kvorum.operator.crd.KvorumOperationSpec;

/** What a KvorumOperation asks for, as one word. */
public final class Operation {
  private Operation() {}

  /** Whether it is a promotion or its reverse. */
  public static boolean changesStandby(KvorumOperationSpec spec) {
    return spec.promote() != null || spec.follow() != null;
  }

  /** Whether it waits for older operations, and newer ones wait for it. */
  public static boolean queued(KvorumOperationSpec spec) {
    return spec.verifyBackup() == null && !changesStandby(spec);
  }

  /** Which of the union it is, e.g. "TransferLeader". */
  public static String type(KvorumOperationSpec spec) {
    if (spec.transferLeader() != null) {
      return "TransferLeader";
    }
    if (spec.restart() != null) {
      return "Restart";
    }
    if (spec.replaceMember() != null) {
      return "ReplaceMember";
    }
    if (spec.defragment() != null) {
      return "Defragment";
    }
    if (spec.compact() != null) {
      return "Compact";
    }
    if (spec.rotateCertificates() != null) {
      return "RotateCertificates";
    }
    if (spec.recoverQuorum() != null) {
      return "RecoverQuorum";
    }
    if (changesStandby(spec)) {
      return spec.promote() != null ? "Promote" : "Follow";
    }
    return spec.restoreInPlace() != null ? "RestoreInPlace" : "VerifyBackup";
  }
}
