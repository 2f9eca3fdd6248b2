package io.kvorum.server.maintenance;

import io.kvorum.protocol.v1.Repair;
import io.kvorum.protocol.v1.Repairs;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Keeps a member's recent repairs, and groups them into incidents. It is not thread-safe.
 *
 * <p>One fault can damage many files, which the member then finds one after another. All damage
 * that is found within an hour of the first is therefore one incident. A new incident begins
 * earlier only if something that was repaired before a restart is damaged again after it.
 */
final class RepairHistory {
  /** Scrubs are a day apart, so a failing disk can take several days to show repeated damage. */
  static final Duration KEPT = Duration.ofDays(7);

  static final Duration INCIDENT = Duration.ofHours(1);
  static final int REPAIRS_MAX = 64;
  static final int INCIDENTS_MAX = 256;

  private final List<Repair> repairs;
  private final List<Long> incidentMillis;

  /** What earlier processes have repaired in the latest incident. */
  private final Set<String> repairedBeforeStart = new HashSet<>();

  RepairHistory(Repairs stored) {
    repairs = new ArrayList<>(stored.getFinishedList());
    incidentMillis = new ArrayList<>(stored.getIncidentMillisList());
    for (Repair repair : repairs) {
      if (!incidentMillis.isEmpty() && repair.getRepairedMillis() >= incidentMillis.getLast()) {
        repairedBeforeStart.add(subject(repair));
      }
    }
  }

  /** A repair deletes the damaged WAL files, so new damage is in a file with another number. */
  private static String subject(Repair repair) {
    boolean wal = repair.getPart().equals(RepairLog.Part.WAL.label());
    String file = wal ? repair.getFile().replaceFirst("^[0-9a-f]+", "") : repair.getFile();
    return repair.getPart() + " " + file;
  }

  /** Adds a repair that has just finished. */
  void add(Repair repair, long nowMillis) {
    if (beginsIncident(repair, nowMillis)) {
      repairedBeforeStart.clear();
      append(incidentMillis, repair.getFoundMillis(), INCIDENTS_MAX);
    }
    // The operator recognizes new repairs by this time.
    long after = repairs.isEmpty() ? 0 : repairs.getLast().getRepairedMillis() + 1;
    append(
        repairs,
        repair.toBuilder().setRepairedMillis(Math.max(nowMillis, after)).build(),
        REPAIRS_MAX);
  }

  private boolean beginsIncident(Repair repair, long nowMillis) {
    if (incidentMillis.isEmpty() || repairedBeforeStart.contains(subject(repair))) {
      return true;
    }
    long began = incidentMillis.getLast();
    boolean clockWasSetBack = began - nowMillis >= INCIDENT.toMillis();
    return clockWasSetBack || repair.getFoundMillis() - began >= INCIDENT.toMillis();
  }

  private static <T> void append(List<T> list, T element, int sizeMax) {
    list.add(element);
    list.subList(0, Math.max(0, list.size() - sizeMax)).clear();
  }

  /** Returns the repairs and incidents of the last {@link #KEPT}. */
  Repairs recent(long nowMillis) {
    Repairs.Builder recent = Repairs.newBuilder();
    repairs.stream()
        .filter(repair -> nowMillis - repair.getRepairedMillis() < KEPT.toMillis())
        .forEach(recent::addFinished);
    incidentMillis.stream()
        .filter(began -> Math.abs(nowMillis - began) < KEPT.toMillis())
        .forEach(recent::addIncidentMillis);
    return recent.build();
  }
}
