package io.kvorum.operator.shared.store;

import io.kvorum.operator.shared.status.Text;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * What a member reports about damage in its own files.
 *
 * @param unrepaired the most urgent damage that is not repaired yet
 * @param finished the repairs of the last 7 days, oldest first
 * @param incidents how many separate faults caused those repairs
 */
public record RepairReport(Optional<Damage> unrepaired, List<Repair> finished, int incidents) {
  /** The report of a member without damage. */
  public static final RepairReport NONE = new RepairReport(Optional.empty(), List.of(), 0);

  private static final int TEXT_BYTES = 300;

  public RepairReport {
    finished = List.copyOf(finished);
  }

  /** A damaged file. The reason is empty if its repair has not had to wait. */
  public record Damage(String file, String waitingReason) {
    public Damage {
      file = sanitized(file);
      waitingReason = sanitized(waitingReason);
    }

    public boolean isWaiting() {
      return !waitingReason.isEmpty();
    }

    /** Returns the predicate of a sentence whose subject is the member. */
    public String describe() {
      return isWaiting()
          ? "cannot repair " + file + " yet: " + waitingReason
          : "is repairing " + file;
    }
  }

  /**
   * A finished repair. Its time is by the member's clock, and later than that of the one before.
   */
  public record Repair(Instant at, String file, String how) {
    public Repair {
      file = sanitized(file);
      how = sanitized(how);
    }

    /** Returns the predicate of a sentence whose subject is the member. */
    public String describe() {
      return "repaired " + file + " at " + Instant.ofEpochSecond(at.getEpochSecond()) + ": " + how;
    }
  }

  /** Whether there was more than one incident. */
  public boolean repeats() {
    return incidents > 1;
  }

  /** Describes the last repair, and says so if repairs repeat. The subject is the member. */
  public Optional<String> describeHistory() {
    if (finished.isEmpty()) {
      return Optional.empty();
    }
    String last = finished.getLast().describe();
    return Optional.of(
        repeats()
            ? "had damaged data "
                + incidents
                + " times in 7 days, so its disk is probably failing; it last "
                + last
            : last);
  }

  private static String sanitized(String text) {
    return Text.bytes(Text.shown(text), TEXT_BYTES);
  }
}
