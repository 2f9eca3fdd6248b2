package io.kvorum.operator.runtime;

import io.kvorum.operator.status.Refusal;
import java.util.logging.Level;
import java.util.logging.Logger;

/**
 * What runs the members refused an object, or has another one of its name. It is expected, so it
 * carries words for the user and no stack trace.
 */
public final class RefusedException extends RuntimeException {
  private static final Logger LOG = Logger.getLogger(RefusedException.class.getName());

  private final transient Refusal refusal;

  public RefusedException(Refusal refusal) {
    super(refusal.text(), null, false, false);
    this.refusal = refusal;
  }

  /**
   * Does it; what is refused keeps nothing else from being done, since it was noted for the user.
   */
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
