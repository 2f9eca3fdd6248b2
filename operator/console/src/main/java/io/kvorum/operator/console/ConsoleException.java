package io.kvorum.operator.console;

/** A request that is not answered as it was asked; its message is for the caller. */
public final class ConsoleException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final int status;

  /**
   * Refuses a request.
   *
   * @param status of HTTP
   */
  public ConsoleException(int status, String message) {
    super(message);
    this.status = status;
  }

  int status() {
    return status;
  }
}
