package io.kvorum.server.maintenance;

import io.kvorum.files.WriteGuard;
import io.kvorum.protocol.v1.Repair;
import io.kvorum.protocol.v1.Repairs;
import io.kvorum.server.logging.Log;
import io.kvorum.server.metrics.MetricSource;
import io.kvorum.server.metrics.MetricsText;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Reports the damage that a member finds in its own files, and the repairs of that damage. A part
 * and a file name together identify one damage. This class is thread-safe.
 */
public final class RepairLog implements MetricSource {
  private static final Log LOG = Log.of(RepairLog.class);
  private static final long WAITING_LOG_INTERVAL_MILLIS = 30_000;
  private static final int UNREPAIRED_SHOWN_MAX = 16;
  private static final int TEXT_CODE_POINTS_MAX = 300;
  private static final Set<Part> DATABASE_FILES =
      Set.of(Part.SEGMENT, Part.SIDE_FILE, Part.MANIFEST);

  /** The part of the data directory that is damaged. */
  public enum Part {
    SEGMENT,
    SIDE_FILE,
    MANIFEST,
    WAL,
    DATABASE,
    IDENTITY;

    /** Returns the name that logs and metrics use. */
    public String label() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  private record Key(Part part, String file) {}

  private static final class Damage {
    private final Repair.Builder repair;
    private long loggedMillis;
    private long retriedMillis;

    Damage(Key key, long foundMillis) {
      repair =
          Repair.newBuilder()
              .setPart(key.part.label())
              .setFile(shortened(key.file))
              .setFoundMillis(foundMillis);
    }

    boolean isWaiting() {
      return !repair.getWaitingReason().isEmpty();
    }
  }

  private final LongSupplier currentTimeMillis;
  private final Consumer<Repairs> save;

  /** Orders the saves, so that a slow disk does not block those who only read. */
  private final Object saving = new Object();

  // The monitor of this object guards the fields below.
  private final RepairHistory history;

  /** Has at most one entry for each file of the member, oldest first. */
  private final Map<Key, Damage> unrepaired = new LinkedHashMap<>();

  private final Map<Part, Long> repairsByPart = new EnumMap<>(Part.class);
  private long fetchedBytesTotal;

  private RepairLog(Repairs stored, Consumer<Repairs> save, LongSupplier currentTimeMillis) {
    this.history = new RepairHistory(stored);
    this.save = save;
    this.currentTimeMillis = currentTimeMillis;
  }

  /** Returns a log that keeps its history in this file, as far as the disk allows. */
  public static RepairLog open(Path historyFile, WriteGuard guard, LongSupplier currentTimeMillis) {
    RepairHistoryFile file = new RepairHistoryFile(historyFile, guard);
    try {
      return new RepairLog(file.read(), file::write, currentTimeMillis);
    } catch (IOException unknown) {
      LOG.warn(
          "cannot read the history of repairs; it stays as it is, and new repairs are kept only in"
              + " memory",
          "file",
          historyFile.toString(),
          "error",
          unknown.toString());
      return new RepairLog(Repairs.getDefaultInstance(), _ -> {}, currentTimeMillis);
    }
  }

  /** Returns a log that keeps no history on disk. */
  public static RepairLog inMemory() {
    return new RepairLog(Repairs.getDefaultInstance(), _ -> {}, System::currentTimeMillis);
  }

  /** Reports damage. Nothing happens if this file's damage is already known and unrepaired. */
  public void found(Part part, String file, String what) {
    synchronized (this) {
      if (unrepaired.containsKey(new Key(part, file))) {
        return;
      }
      damageOf(part, file).repair.setDamage(shortened(what));
    }
    LOG.warn(
        "found damaged data; repairing it", "part", part.label(), "file", file, "damage", what);
  }

  /** Reports that a repair cannot go on now. It may be called at each retry. */
  public void waiting(Part part, String file, String reason) {
    synchronized (this) {
      long now = currentTimeMillis.getAsLong();
      Damage damage = damageOf(part, file);
      boolean logged =
          damage.isWaiting() && Math.abs(now - damage.loggedMillis) < WAITING_LOG_INTERVAL_MILLIS;
      damage.repair.setWaitingReason(shortened(reason));
      damage.retriedMillis = now;
      if (logged) {
        return;
      }
      damage.loggedMillis = now;
    }
    LOG.warn(
        "the repair of damaged data is waiting",
        "part",
        part.label(),
        "file",
        file,
        "reason",
        reason);
  }

  /**
   * Reports a finished repair, and fsyncs the history. An earlier call of {@link #found} is not
   * required.
   */
  public void repaired(Part part, String file, String how, long fetchedBytes) {
    synchronized (saving) {
      Repairs recent = finish(part, file, how, fetchedBytes);
      // Whoever has seen the line may restart the member, and must still find the repair.
      save.accept(recent);
      LOG.warn(
          "repaired damaged data",
          "part",
          part.label(),
          "file",
          file,
          "how",
          how,
          "fetched-bytes",
          fetchedBytes,
          "incidents-in-7-days",
          recent.getIncidentMillisCount());
    }
  }

  private synchronized Repairs finish(Part part, String file, String how, long fetchedBytes) {
    Repair.Builder repair = damageOf(part, file).repair;
    unrepaired.remove(new Key(part, file));
    if (part == Part.DATABASE) {
      // The damaged files have been replaced with all others.
      unrepaired.keySet().removeIf(key -> DATABASE_FILES.contains(key.part));
    }
    repairsByPart.merge(part, 1L, Long::sum);
    fetchedBytesTotal += fetchedBytes;
    long now = currentTimeMillis.getAsLong();
    history.add(
        repair.clearWaitingReason().setHow(shortened(how)).setFetchedBytes(fetchedBytes).build(),
        now);
    return history.recent(now);
  }

  private Damage damageOf(Part part, String file) {
    return unrepaired.computeIfAbsent(
        new Key(part, file), key -> new Damage(key, currentTimeMillis.getAsLong()));
  }

  private static String shortened(String text) {
    // The text is often the message of an exception, which may be null.
    String whole = String.valueOf(text);
    return whole.codePointCount(0, whole.length()) <= TEXT_CODE_POINTS_MAX
        ? whole
        : whole.substring(0, whole.offsetByCodePoints(0, TEXT_CODE_POINTS_MAX)) + "...";
  }

  /** Returns the unrepaired damage and the recent history. */
  public synchronized Repairs report() {
    Repairs.Builder report = history.recent(currentTimeMillis.getAsLong()).toBuilder();
    unrepaired.values().stream()
        .limit(UNREPAIRED_SHOWN_MAX)
        .forEach(damage -> report.addUnrepaired(damage.repair.build()));
    return report.build();
  }

  /** Returns one sentence for each repair that is waiting. */
  public synchronized List<String> problems() {
    return unrepaired.values().stream()
        .filter(Damage::isWaiting)
        .limit(UNREPAIRED_SHOWN_MAX)
        .map(damage ->
            "the repair of "
                + damage.repair.getFile()
                + " is waiting: "
                + damage.repair.getWaitingReason())
        .toList();
  }

  /** Returns the oldest damage whose repair is waiting, or else the oldest that is unrepaired. */
  public synchronized Optional<Repair> mostUrgent() {
    return unrepaired.values().stream()
        .filter(Damage::isWaiting)
        .findFirst()
        .or(() -> unrepaired.values().stream().findFirst())
        .map(damage -> damage.repair.build());
  }

  /** Whether a waiting repair has been tried again within this time. */
  public synchronized boolean hasRetriedWithin(Duration time) {
    long now = currentTimeMillis.getAsLong();
    return unrepaired.values().stream()
        .anyMatch(damage -> damage.isWaiting() && now - damage.retriedMillis < time.toMillis());
  }

  @Override
  public synchronized void collect(MetricsText out) {
    for (Part part : Part.values()) {
      out.counter(
          "kvorum_repairs_total",
          "Damaged files that this member has repaired since it started.",
          MetricsText.labels("part", part.label()),
          repairsByPart.getOrDefault(part, 0L));
    }
    out.counter(
        "kvorum_repair_fetched_bytes_total",
        "Bytes that this member has fetched from its peers for repairs.",
        fetchedBytesTotal);
    out.gauge(
        "kvorum_unrepaired_files",
        "Files of this member that are damaged and not repaired yet.",
        unrepaired.size());
    out.gauge(
        "kvorum_repair_incidents",
        "Separate incidents of damage that this member has repaired in the last 7 days, across"
            + " restarts.",
        history.recent(currentTimeMillis.getAsLong()).getIncidentMillisCount());
  }
}
