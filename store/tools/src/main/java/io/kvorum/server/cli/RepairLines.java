package io.kvorum.server.cli;

import io.kvorum.protocol.v1.Repair;
import io.kvorum.protocol.v1.Repairs;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;

/** Describes a member's repairs for {@code kvorum status}. */
final class RepairLines {
  private static final int FINISHED_MAX = 5;

  private RepairLines() {}

  /** Leaves out the repairs that are waiting, because the member reports those as errors. */
  static List<String> of(Repairs repairs) {
    List<String> lines = new ArrayList<>();
    List<Repair> finished = repairs.getFinishedList();
    int omitted = Math.max(0, finished.size() - FINISHED_MAX);
    if (omitted > 0) {
      lines.add("earlier repairs are left out (" + omitted + "); -w json lists them");
    }
    for (Repair repair : finished.subList(omitted, finished.size())) {
      Instant at = Instant.ofEpochMilli(repair.getRepairedMillis()).truncatedTo(ChronoUnit.SECONDS);
      lines.add("repaired " + repair.getFile() + " at " + at + ": " + repair.getHow());
    }
    for (Repair repair : repairs.getUnrepairedList()) {
      if (repair.getWaitingReason().isEmpty()) {
        lines.add("repairing " + repair.getFile() + ": " + repair.getDamage());
      }
    }
    if (repairs.getIncidentMillisCount() > 1) {
      lines.add(
          "its data was damaged "
              + repairs.getIncidentMillisCount()
              + " times in 7 days, so its disk is probably failing; replace the disk");
    }
    return lines;
  }
}
