package io.kvorum.server.runtime;

import io.kvorum.files.FailPoint;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;

/**
 * Ends the process, as a power cut would, at a named durable boundary: for crash tests with real processes. Given by the environment variable {@link
 * #VARIABLE} as {@code name:count}; the process halts at the count-th time that the boundary is reached. With a time in place of the count, as in
 * {@code name:200ms}, the thread pauses there each time, as on a slow disk.
 */
public final class HaltingFailPoint implements FailPoint {
  public static final String VARIABLE = "KVORUM_FAIL_POINT";

  /** The status of a process that SIGKILL ended. */
  private static final int EXIT_STATUS = 137;

  private final String name;
  private final Runnable action;

  private HaltingFailPoint(String name, Runnable action) {
    this.name = name;
    this.action = action;
  }

  /**
   * @param specification value of the variable; null or empty: never halts
   * @throws IllegalArgumentException if it is neither {@code name} nor {@code name:count} with a positive count
   */
  public static HaltingFailPoint of(String specification) {
    return of(specification, () -> Runtime.getRuntime().halt(EXIT_STATUS));
  }

  static HaltingFailPoint of(String specification, Runnable halt) {
    if (specification == null || specification.isEmpty()) {
      return new HaltingFailPoint("", () -> {});
    }
    int colon = specification.lastIndexOf(':');
    String name = colon < 0 ? specification : specification.substring(0, colon);
    try {
      if (colon > 0 && specification.endsWith("ms")) {
        long millis = Integer.parseUnsignedInt(specification, colon + 1, specification.length() - "ms".length(), 10);
        return new HaltingFailPoint(name, () -> LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(millis)));
      }
      int count = colon < 0 ? 1 : Integer.parseInt(specification.substring(colon + 1));
      if (count > 0 && !name.isEmpty()) {
        AtomicInteger left = new AtomicInteger(count);
        return new HaltingFailPoint(name, () -> {
          if (left.decrementAndGet() == 0) {
            halt.run();
          }
        });
      }
    } catch (NumberFormatException e) {
      // Said below.
    }
    throw new IllegalArgumentException(VARIABLE + " is name:count, not " + specification);
  }

  @Override
  public void reached(String point) {
    if (point.equals(name)) {
      action.run();
    }
  }
}
