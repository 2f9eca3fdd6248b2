package io.kvorum.server.agent.copy;

import io.kvorum.server.agent.copy.LocalCopy.State;
import java.util.concurrent.TimeUnit;

/**
 * When to say that there is no fresh copy although another attempt is always under way: once it has
 * lasted {@value #DELAY_SECONDS} s, then every {@value #INTERVAL_SECONDS} s.
 */
final class MissingCopyWarning {
  static final long DELAY_SECONDS = 10;
  static final long INTERVAL_SECONDS = 60;

  private boolean absent;
  private long due;

  /**
   * Takes the present state. {@link State.TooLarge} and {@link State.Refused} have had a word of
   * their own.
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
