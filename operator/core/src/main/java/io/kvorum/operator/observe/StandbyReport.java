package io.kvorum.operator.observe;

import io.kvorum.operator.api.StandbyStatus;
import java.util.Optional;

/**
 * What is known in one reconcile about the cluster as a standby.
 *
 * @param leader the leader's report, without updateTime and authEnabled; empty without a quorum
 * @param call the last promotion or follow call of this process
 */
public record StandbyReport(Optional<StandbyStatus> leader, Optional<Call> call) {
  /** No leader has answered, and nothing was called. */
  public static final StandbyReport UNKNOWN = new StandbyReport(Optional.empty(), Optional.empty());

  /**
   * A call that runs beside the reconciles.
   *
   * @param request identifies the operation that asked for it
   * @param message why it failed
   */
  public record Call(String request, Outcome outcome, String message) {}

  /** How far a call is. */
  public enum Outcome {
    RUNNING,
    DONE,
    /** The store has refused, and has changed nothing. */
    REFUSED,
    /** The store did not answer, so the effect is unknown. */
    UNANSWERED
  }
}
