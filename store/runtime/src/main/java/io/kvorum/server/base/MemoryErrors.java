package io.kvorum.server.base;

import io.grpc.Status;

/** The errors for requests and responses that do not fit into memory. */
public final class MemoryErrors {
  /** Marks a status inside this process. gRPC does not send a cause. */
  private static final class AppliedException extends Exception {
    AppliedException() {
      super(null, null, false, false);
    }
  }

  private MemoryErrors() {}

  /** The response is above a limit that follows from the heap size. Nothing was changed. */
  public static Status tooLarge(long limitBytes) {
    return Status.RESOURCE_EXHAUSTED.withDescription(
        "kvorum: response is too large: it needs more than the "
            + MemoryShares.mebibytes(limitBytes)
            + " of memory that this server allows for it; ask for less with a limit or a smaller"
            + " range, leave out prev_kv or a lease's keys, or raise the server's heap size");
  }

  /** A request's parsed form is above a limit that follows from the heap size. */
  public static Status tooManyOperations(long neededBytes, long limitBytes) {
    return Status.RESOURCE_EXHAUSTED.withDescription(
        "kvorum: request has too many operations: they need "
            + MemoryShares.mebibytes(neededBytes)
            + " of memory, and this server allows "
            + MemoryShares.mebibytes(limitBytes)
            + " for one request; send several smaller requests, or raise the server's heap size");
  }

  /**
   * A write was applied, and its response was dropped.
   *
   * @param revision of the write; 0 if it is not known
   */
  public static Status afterWrite(long revision) {
    return Status.RESOURCE_EXHAUSTED
        .withCause(new AppliedException())
        .withDescription(
            "kvorum: the request was applied"
                + (revision > 0 ? " at revision " + revision : "")
                + ", but the server has too little memory for its response; do not repeat it, read"
                + " the keys instead");
  }

  /** Whether this is the error of {@link #afterWrite}. */
  public static boolean isAfterWrite(Status status) {
    return status.getCause() instanceof AppliedException;
  }
}
