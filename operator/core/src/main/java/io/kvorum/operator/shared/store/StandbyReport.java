package io.kvorum.operator.shared.store;

import io.kvorum.operator.crd.StandbyStatus;
import java.time.Instant;
import java.util.Optional;

/**
 * What is known in one reconcile about the cluster as a standby.
 *
 * @param leader the leader's report, without updateTime and authEnabled; empty without a quorum
 * @param details the rest of that report
 * @param call the last promotion or follow call of this process
 */
public record StandbyReport(Optional<StandbyStatus> leader, Details details, Optional<Call> call) {
  /** No leader has answered, and nothing was called. */
  public static final StandbyReport UNKNOWN = new StandbyReport(Optional.empty(), Optional.empty());

  /** For a leader that sends no details. */
  public StandbyReport(Optional<StandbyStatus> leader, Optional<Call> call) {
    this(leader, Details.NONE, call);
  }

  /**
   * What the leader reports beyond status.standby.
   *
   * @param hasData it has a consistent copy, even if it is loading another snapshot
   * @param stalled it has been behind the source or without contact for more than 30 seconds
   * @param forced its promotion was forced
   * @param caughtUp when it last had everything that the source had, if that is known
   */
  public record Details(
      boolean hasData,
      boolean stalled,
      boolean forced,
      long skippedRevisions,
      Optional<Instant> caughtUp) {
    /** The details of a cluster that has reported none. */
    public static final Details NONE = new Details(false, false, false, 0, Optional.empty());
  }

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
