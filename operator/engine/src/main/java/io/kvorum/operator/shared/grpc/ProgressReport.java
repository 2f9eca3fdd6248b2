package io.kvorum.operator.shared.grpc;

import io.kvorum.operator.shared.store.RepairReport.Damage;
import java.time.Duration;
import java.util.Optional;

/**
 * A member's response to {@code /progress}.
 *
 * @param startedMillis identifies the process
 * @param activity empty if the process does no long work
 * @param detail the step and how far it is
 * @param workBytes grows whenever the process advances
 * @param idle the time since it last grew
 * @param unrepaired the most urgent damage in its files
 */
public record ProgressReport(
    long startedMillis,
    String activity,
    String detail,
    long workBytes,
    Duration idle,
    long appliedIndex,
    Optional<Damage> unrepaired) {

  /** Creates the report of a member without damage. */
  public ProgressReport(
      long startedMillis,
      String activity,
      String detail,
      long workBytes,
      Duration idle,
      long appliedIndex) {
    this(startedMillis, activity, detail, workBytes, idle, appliedIndex, Optional.empty());
  }
}
