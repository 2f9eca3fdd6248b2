package io.kvorum.operator.cluster.observe;

import io.kvorum.operator.shared.store.RepairReport;
import java.time.Instant;
import java.util.Map;

/**
 * What is known about work whose duration grows with the data. All maps are by member name.
 *
 * @param progress of the members that do not serve and have been seen to advance
 * @param inspectionProblems why an inspection could not run; that says nothing about the data
 * @param unrepaired the damage that members have reported while they do not serve
 */
public record LongWork(
    Map<String, Advance> progress,
    Map<String, String> inspectionProblems,
    Map<String, RepairReport.Damage> unrepaired) {
  public static final LongWork NONE = new LongWork(Map.of(), Map.of(), Map.of());

  public LongWork {
    progress = Map.copyOf(progress);
    inspectionProblems = Map.copyOf(inspectionProblems);
    unrepaired = Map.copyOf(unrepaired);
  }

  /**
   * A member's latest progress.
   *
   * @param activity one word, such as ReceivingSnapshot
   * @param detail the step and how far it is
   */
  public record Advance(Instant at, String activity, String detail) {}
}
