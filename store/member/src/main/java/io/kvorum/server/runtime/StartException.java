package io.kvorum.server.runtime;

/** The server cannot start for a reason that its user can mend; told in one line. */
public final class StartException extends Exception {
  private static final long serialVersionUID = 1L;

  private final String event;

  /**
   * @param event fixed words of the line
   * @param message why
   */
  public StartException(String event, String message) {
    super(message);
    this.event = event;
  }

  public String event() {
    return event;
  }
}
