package io.kvorum.raft;

/**
 * An operation that has kept a member from making progress for longer than its limit.
 *
 * @param millis how long it has been running
 */
public record Stall(Operation operation, long millis) {
  /** The operations that are timed, with their limits in election timeouts. */
  public enum Operation {
    WAL_SYNC("a write or fsync of the WAL", 1),
    COMMIT_MARK("a write of the commit mark in the WAL directory", 1),
    WAL_READ("a read of the WAL", 5),
    CHECKPOINT("a checkpoint", 3),
    APPLY("applying committed entries", 5),
    INSTALL("installing a snapshot", 5);

    private final String description;
    private final int limit;

    Operation(String description, int limit) {
      this.description = description;
      this.limit = limit;
    }

    /** After this many election timeouts the operation counts as stalled. */
    public int limit() {
      return limit;
    }

    /** Whether only the disk can make it slow. The others also take long with much data. */
    public boolean waitsForDisk() {
      return this != APPLY && this != INSTALL;
    }
  }

  /** Returns a sentence for logs and health endpoints. */
  public String describe() {
    String advice =
        operation.waitsForDisk()
            ? "check this member's disk"
            : "if no large request or snapshot explains it, check this member's disk and CPU";
    return operation.description + " has not finished after " + millis + " ms; " + advice;
  }
}
