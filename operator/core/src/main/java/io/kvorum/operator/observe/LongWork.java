package io.kvorum.operator.observe;

import java.time.Instant;
import java.util.Map;

/**
 * What is known about work whose duration grows with the data. Both maps are by member name.
 *
 * @param progress of the members that do not serve and have been seen to advance
 * @param inspectionProblems why an inspection could not run; that says nothing about the data
 */
public record LongWork(Map<String, Advance> progress, Map<String, String> inspectionProblems) {
  public static final LongWork NONE = new LongWork(Map.of(), Map.of());

  public LongWork {
    progress = Map.copyOf(progress);
    inspectionProblems = Map.copyOf(inspectionProblems);
  }

  /**
   * A member's latest progress.
   *
   * @param activity one word, such as ReceivingSnapshot
   * @param detail the step and how far it is
   */
  public record Advance(Instant at, String activity, String detail) {}
}
