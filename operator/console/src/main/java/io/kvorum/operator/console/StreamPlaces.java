package io.kvorum.operator.console;

import java.net.HttpURLConnection;
import java.util.HashMap;
import java.util.Map;

/** How many streams there may be at once, for one caller and in all. Any thread. */
final class StreamPlaces {
  /** One less than the connections that a browser makes to one host. */
  static final int OF_ONE = 5;

  static final int OF_ALL = 100;

  private static final int TOO_MANY_REQUESTS = 429;

  private final Map<String, Integer> taken = new HashMap<>();
  private int all;

  /** A stream's place, until it is closed. */
  interface Place extends AutoCloseable {
    @Override
    void close();
  }

  /**
   * Takes a place.
   *
   * @throws ConsoleException when there is none
   */
  synchronized Place take(Caller caller) {
    if (all == OF_ALL) {
      throw new ConsoleException(
          HttpURLConnection.HTTP_UNAVAILABLE,
          "too many pages watch at the moment, " + OF_ALL + " at most; try again");
    }
    if (taken.getOrDefault(caller.name(), 0) == OF_ONE) {
      throw new ConsoleException(
          TOO_MANY_REQUESTS,
          caller.name() + " has " + OF_ONE + " streams open, and no more are allowed");
    }
    all++;
    taken.merge(caller.name(), 1, Integer::sum);
    return () -> free(caller);
  }

  private synchronized void free(Caller caller) {
    all--;
    taken.computeIfPresent(caller.name(), (name, count) -> count == 1 ? null : count - 1);
  }
}
