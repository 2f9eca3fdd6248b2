package io.kvorum.operator.console;

/** A failed request. The message is sent to the caller. */
public final class ConsoleException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final int status;

  /**
   * Creates the error response.
   *
   * @param status the HTTP status code
   */
  public ConsoleException(int status, String message) {
    super(message);
    this.status = status;
  }

  int status() {
    return status;
  }
}
