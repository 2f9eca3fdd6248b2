package io.kvorum.server.runtime.directory;

/** The server cannot start for a reason that its user can mend; told in one line. */
public final class StartException extends Exception {
  private static final long serialVersionUID = 1L;

  /** Operators before 0.6.0 recognize damage by these words. */
  public static final String DAMAGED = "data is damaged; replace this member";

  public static final String REFUSED = "data directory refused";

  /** The last resort, which ends the advice of a refusal. A replacement alone needs a quorum. */
  public static final String REPLACE =
      "replace this member while the others have a quorum. Without one, recover from another member or restore a backup (docs/troubleshooting.md)";

  private final String event;

  /**
   * @param event fixed words of the line
   * @param message why
   */
  public StartException(String event, String message) {
    super(message);
    this.event = event;
  }

  /** A refusal of the data directory. */
  public StartException(Exception refusal) {
    super(refusal.getMessage(), refusal);
    this.event = REFUSED;
  }

  public String event() {
    return event;
  }

  DataState dataState() {
    return switch (event) {
      case DAMAGED -> DataState.DAMAGED;
      case REFUSED -> getCause() instanceof DataDirectory.RefusedException refused ? refused.state : DataState.REFUSED;
      default -> DataState.UNKNOWN;
    };
  }
}
