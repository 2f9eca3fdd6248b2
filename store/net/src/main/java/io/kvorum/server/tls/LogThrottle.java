package io.kvorum.server.tls;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.LongSupplier;

/**
 * Keeps the log readable when clients retry: each cause is logged once, and then at most every ten
 * minutes. The 1,000 most recent causes are remembered.
 */
public final class LogThrottle {
  static final long QUIET_NANOS = 600_000_000_000L;
  static final int CAUSES_MAX = 1_000;

  private final LongSupplier nanoTime;
  private final Map<String, Seen> seen =
      new LinkedHashMap<>(16, 0.75f, true) {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<String, Seen> eldest) {
          return size() > CAUSES_MAX;
        }
      };

  private static final class Seen {
    private long loggedNanos;
    private long suppressed;
  }

  public LogThrottle(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

  /**
   * Records an occurrence of a cause.
   *
   * @return -1 if it must not be logged; otherwise the number of occurrences suppressed since it
   *     was last logged
   */
  public synchronized long record(String cause) {
    long now = nanoTime.getAsLong();
    Seen before = seen.get(cause);
    if (before == null) {
      before = new Seen();
      seen.put(cause, before);
    } else if (now - before.loggedNanos < QUIET_NANOS) {
      before.suppressed++;
      return -1;
    }
    long suppressed = before.suppressed;
    before.loggedNanos = now;
    before.suppressed = 0;
    return suppressed;
  }
}
