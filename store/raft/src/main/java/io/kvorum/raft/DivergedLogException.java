package io.kvorum.raft;

/** This member has committed an entry that the leader's log contradicts. */
public final class DivergedLogException extends IllegalStateException {
  private static final long serialVersionUID = 1L;

  private final long committedIndex;
  private final String evidence;

  /** The entries up to {@code committedIndex} are committed and durable on this member. */
  public DivergedLogException(long committedIndex, String evidence) {
    // Operators before 0.6.0 recognize the first and the last words of the first sentence.
    super(
        "data is damaged; replace this member: "
            + evidence
            + ", so some members were restored to an earlier time. This member has writes that the"
            + " leader lacks, so read docs/troubleshooting.md before you replace it");
    this.committedIndex = committedIndex;
    this.evidence = evidence;
  }

  public long committedIndex() {
    return committedIndex;
  }

  public String evidence() {
    return evidence;
  }
}
