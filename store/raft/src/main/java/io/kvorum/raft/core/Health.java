package io.kvorum.raft.core;

/**
 * Whether a member's disk and state machine keep up. The driver measures it; see {@link StepDown}.
 */
public enum Health {
  /** The member can take over from a stalled leader. */
  GOOD,

  /** The member makes progress, but was close to a stall recently, so it is not a better leader. */
  SLOW,

  /** The disk is much fuller than those of a quorum. The member can still vote. */
  NO_SPACE,

  /**
   * The state machine or a read of the WAL does not return. The member can still vote and store
   * entries.
   */
  APPLY_STALLED,

  /** A WAL write does not return. The member can neither vote nor win an election. */
  WAL_STALLED;

  boolean isStalled() {
    return this == NO_SPACE || this == APPLY_STALLED || this == WAL_STALLED;
  }
}
