package io.kvorum.raft;

/** This member lacks entries that it has acknowledged, so it must never vote again. */
public final class LostEntriesException extends IllegalStateException {
  private static final long serialVersionUID = 1L;

  public LostEntriesException(long acknowledgedIndex) {
    super(
        "this member has acknowledged entry "
            + acknowledgedIndex
            + " to the leader, but no longer has it: its disk was rolled back or has lost writes");
  }
}
