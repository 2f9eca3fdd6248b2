package io.kvorum.raft;

/**
 * Lets the state machine order a leader's own decisions against the entries that are in the log but
 * not applied yet. Only the leader calls it, on one thread at a time, and no other entry is
 * appended between a check and the append of its request. It must not block.
 */
public interface ProposalGuard {
  ProposalGuard NONE = new ProposalGuard() {};

  /** Whether a client's request must wait. It is offered again until its request timeout. */
  default boolean delays(byte[] request) {
    return false;
  }

  /**
   * Whether the leader's own decision could be wrong by the time it is applied. It is then dropped.
   */
  default boolean isStale(byte[] decision, long appliedIndex) {
    return false;
  }

  /** Sees each entry that this member appends as the leader. */
  default void appended(Entry entry, long appliedIndex) {}
}
