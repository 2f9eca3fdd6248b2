package io.kvorum.server.tls;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.LongSupplier;

/**
 * Keeps a log readable where callers try again and again: each cause once, then no more than every
 * ten minutes. Remembers the newest 1,000 causes.
 */
final class LogThrottle {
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
    private long toldNanos;
    private long untold;
  }

  LogThrottle(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

  /**
   * Whether a cause is to be told now.
   *
   * @return how often it came without being told since the last time, or -1 when it is not to be
   *     told
   */
  synchronized long record(String cause) {
    long now = nanoTime.getAsLong();
    Seen before = seen.get(cause);
    if (before == null) {
      before = new Seen();
      seen.put(cause, before);
    } else if (now - before.toldNanos < QUIET_NANOS) {
      before.untold++;
      return -1;
    }
    long untold = before.untold;
    before.toldNanos = now;
    before.untold = 0;
    return untold;
  }
}
