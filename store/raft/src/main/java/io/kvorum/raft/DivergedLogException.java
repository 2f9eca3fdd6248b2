package io.kvorum.raft;

/** This member has committed an entry that the leader's log contradicts. */
public final class DivergedLogException extends IllegalStateException {
  private static final long serialVersionUID = 1L;

  public DivergedLogException(String message) {
    super(message);
  }
}
