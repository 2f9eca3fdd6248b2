package io.kvorum.operator.console;

import java.net.HttpURLConnection;
import java.util.HashMap;
import java.util.Map;

/** How many streams there may be at once, for one caller and in all. Any thread. */
final class StreamLimiter {
  /** One less than the connections that a browser makes to one host. */
  static final int PER_CALLER_MAX = 5;

  static final int TOTAL_MAX = 100;

  private static final int TOO_MANY_REQUESTS = 429;

  private final Map<String, Integer> openByCaller = new HashMap<>();
  private int open;

  /** A stream's place, until it is closed. */
  interface Permit extends AutoCloseable {
    @Override
    void close();
  }

  /**
   * Takes a place.
   *
   * @throws ConsoleException when there is none
   */
  synchronized Permit acquire(Caller caller) {
    if (open == TOTAL_MAX) {
      throw new ConsoleException(
          HttpURLConnection.HTTP_UNAVAILABLE,
          "too many pages watch at the moment, " + TOTAL_MAX + " at most; try again");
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
