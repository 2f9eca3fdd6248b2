package io.kvorum.server.kernel;

import io.grpc.Status;
import io.kvorum.mvcc.StoreCorruptException;

/**
 * The errors of requests that meet damaged files. Clients retry their code, and succeed at another
 * member or after the repair.
 */
public final class DamageStatus {
  /** For a client that must not learn the names of the member's files. */
  public static final Status UNAVAILABLE =
      Status.UNAVAILABLE.withDescription(
          "kvorum: this member's copy of the requested data is damaged; use another member, or try"
              + " again after its repair");

  private DamageStatus() {}

  /** Returns the status of a failed maintenance request. Any other cause than damage is unknown. */
  public static Status of(Throwable failure) {
    return StoreCorruptException.in(failure)
        .map(damage ->
            UNAVAILABLE.withDescription(UNAVAILABLE.getDescription() + ": " + damage.getMessage()))
        .orElseGet(() -> Status.UNKNOWN.withDescription(String.valueOf(failure.getMessage())));
  }
}
