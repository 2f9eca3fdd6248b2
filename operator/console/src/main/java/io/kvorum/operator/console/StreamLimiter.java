package io.kvorum.operator.console;

import java.net.HttpURLConnection;
import java.util.HashMap;
import java.util.Map;

/** Limits the number of open streams for each caller and in total. Thread-safe. */
final class StreamLimiter {
  /** Browsers open six connections to a host, and one must stay free for requests. */
  static final int PER_CALLER_MAX = 5;

  static final int TOTAL_MAX = 100;

  private static final int TOO_MANY_REQUESTS = 429;

  private final Map<String, Integer> openByCaller = new HashMap<>();
  private int open;

  /** The permit for one stream. Closing it releases it. */
  interface Permit extends AutoCloseable {
    @Override
    void close();
  }

  /**
   * Acquires a permit.
   *
   * @throws ConsoleException if a limit is reached
   */
  synchronized Permit acquire(Caller caller) {
    if (open == TOTAL_MAX) {
      throw new ConsoleException(
          HttpURLConnection.HTTP_UNAVAILABLE,
          "too many streams are open, " + TOTAL_MAX + " at most; try again");
    }
    if (openByCaller.getOrDefault(caller.name(), 0) == PER_CALLER_MAX) {
      throw new ConsoleException(
          TOO_MANY_REQUESTS,
          caller.name() + " has " + PER_CALLER_MAX + " streams open, and no more are allowed");
    }
    open++;
    openByCaller.merge(caller.name(), 1, Integer::sum);
    return () -> release(caller);
  }

  private synchronized void release(Caller caller) {
    open--;
    openByCaller.computeIfPresent(caller.name(), (name, count) -> count == 1 ? null : count - 1);
  }
}
