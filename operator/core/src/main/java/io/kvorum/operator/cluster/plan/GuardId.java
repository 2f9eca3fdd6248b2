package io.kvorum.operator.cluster.plan;

import io.kvorum.operator.crd.Api;

/** Identifies what blocks a change: one of the safety guards, or a reason to wait. */
public enum GuardId {
  HOLDS_LEASE("G1"),
  ALL_VOTERS_ANSWER("G2"),
  LEADER_AGREED("G3"),
  SAME_CLUSTER("G4"),
  NO_OTHER_CHANGE("G5"),
  QUORUM_REMAINS("G6"),
  VOTERS_CAUGHT_UP("G7"),
  NO_BACKUP_RUNNING("G8"),
  MIN_READY_SECONDS("G9"),
  COPIES_REMAIN("G10"),
  SUCCESSOR_ADMITTED("G11"),
  /** The delay after a failed change has not passed yet. */
  BACKOFF("Backoff"),
  /** A change of clientAuth would lock out an agent, a KvorumUser or the operator. */
  CLIENTS("Clients"),
  /** Other clusters are updated first. */
  FLEET("Fleet");

  private final String code;

  GuardId(String code) {
    this.code = code;
  }

  /** The value in the metric label {@code guard} and in the status. It must not change. */
  public String code() {
    return code;
  }

  /** The text for messages: a readable name, such as "QuorumRemains". */
  public String label() {
    return Api.word(this);
  }
}
