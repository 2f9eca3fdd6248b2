package io.kvorum.operator.shared.runtime;

import io.kvorum.operator.shared.status.Refusal;
import java.util.logging.Level;
import java.util.logging.Logger;

/**
 * The runtime rejected an object, or its name is taken. This is expected, so the exception has a
 * message for the user and no stack trace.
 */
public final class RefusedException extends RuntimeException {
  private static final Logger LOG = Logger.getLogger(RefusedException.class.getName());

  private final transient Refusal refusal;

  public RefusedException(Refusal refusal) {
    super(refusal.text(), null, false, false);
    this.refusal = refusal;
  }

  /** Runs a write and ignores a refusal, which has already been recorded for the status. */
  public static void tolerate(Runnable write) {
    try {
      write.run();
    } catch (RefusedException e) {
      LOG.log(Level.FINE, "{0}", e.getMessage());
    }
  }

  public Refusal refusal() {
    return refusal;
  }
}
