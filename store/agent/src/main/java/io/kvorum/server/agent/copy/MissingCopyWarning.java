package io.kvorum.server.agent.copy;

import io.kvorum.server.agent.copy.LocalCopy.State;
import java.util.concurrent.TimeUnit;

/**
 * Decides when to warn that the local copy is not up to date while the agent keeps retrying: after
 * {@value #DELAY_SECONDS} s, and then every {@value #INTERVAL_SECONDS} s.
 */
final class MissingCopyWarning {
  static final long DELAY_SECONDS = 10;
  static final long INTERVAL_SECONDS = 60;

  private boolean absent;
  private long due;

  /**
   * Records the current state and returns whether a warning is due. {@link State.TooLarge} and
   * {@link State.Refused} are logged elsewhere.
   */
  boolean isDue(State state, long nowNanos) {
    boolean before = absent;
    absent = state instanceof State.Loading || state instanceof State.CutOff;
    if (absent && !before) {
      due = nowNanos + TimeUnit.SECONDS.toNanos(DELAY_SECONDS);
    }
    if (!absent || nowNanos - due < 0) {
      return false;
    }
    due = nowNanos + TimeUnit.SECONDS.toNanos(INTERVAL_SECONDS);
    return true;
  }
}
