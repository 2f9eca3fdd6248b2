package io.kvorum.operator.console;

import java.net.HttpURLConnection;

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

  static ConsoleException badRequest(String message) {
    return new ConsoleException(HttpURLConnection.HTTP_BAD_REQUEST, message);
  }

  int status() {
    return status;
  }
}
