package io.kvorum.server.apply;

import io.grpc.Status;

/**
 * A response does not fit into the memory budget, either by itself or together with other responses
 * in flight.
 */
public final class ResponseTooLargeException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final transient Status status;

  ResponseTooLargeException(Status status) {
    super(status.getDescription(), null, false, false);
    this.status = status;
  }

  /** Returns the error for a client whose request has changed nothing. */
  public Status status() {
    return status;
  }
}
