package io.kvorum.server.maintenance;

import io.kvorum.server.logging.Log;
import io.kvorum.server.metrics.MetricSource;
import io.kvorum.server.metrics.MetricsText;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.function.LongSupplier;

/**
 * Reports the damage that a member finds in its own files, and the repairs of that damage. A part
 * and a file name together identify one damage. This class is thread-safe.
 */
public final class RepairLog implements MetricSource {
  private static final Log LOG = Log.of(RepairLog.class);
  private static final long WAITING_LOG_INTERVAL_MILLIS = 30_000;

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

  private final LongSupplier currentTimeMillis;
  private final Map<Key, Long> nextLogMillis = new HashMap<>();
  private final long[] repairs = new long[Part.values().length];
  private long fetchedBytesTotal;

  private RepairLog(LongSupplier currentTimeMillis) {
    this.currentTimeMillis = currentTimeMillis;
  }

  /** Returns a log that keeps no history on disk. */
  public static RepairLog inMemory() {
    return new RepairLog(System::currentTimeMillis);
  }

  /** Reports damage. Nothing happens if this file's damage is already known and unrepaired. */
  public synchronized void found(Part part, String file, String what) {
    if (nextLogMillis.putIfAbsent(new Key(part, file), 0L) == null) {
      LOG.warn(
          "found damaged data; repairing it", "part", part.label(), "file", file, "damage", what);
    }
  }

  /** Reports that a repair cannot go on now. It may be called at each retry. */
  public synchronized void waiting(Part part, String file, String reason) {
    Key key = new Key(part, file);
    long now = currentTimeMillis.getAsLong();
    if (now >= nextLogMillis.getOrDefault(key, 0L)) {
      nextLogMillis.put(key, now + WAITING_LOG_INTERVAL_MILLIS);
      LOG.warn(
          "the repair of damaged data is waiting",
          "part",
          part.label(),
          "file",
          file,
          "reason",
          reason);
    }
  }

  /** Reports a finished repair. An earlier call of {@link #found} is not required. */
  public synchronized void repaired(Part part, String file, String how, long fetchedBytes) {
    nextLogMillis.remove(new Key(part, file));
    repairs[part.ordinal()]++;
    fetchedBytesTotal += fetchedBytes;
    LOG.warn(
        "repaired damaged data",
        "part",
        part.label(),
        "file",
        file,
        "how",
        how,
        "fetched-bytes",
        fetchedBytes);
  }

  @Override
  public synchronized void collect(MetricsText out) {
    for (Part part : Part.values()) {
      out.counter(
          "kvorum_repairs_total",
          "Damaged files that this member has repaired since it started.",
          MetricsText.labels("part", part.label()),
          repairs[part.ordinal()]);
    }
    out.counter(
        "kvorum_repair_fetched_bytes_total",
        "Bytes that this member has fetched from its peers for repairs.",
        fetchedBytesTotal);
    out.gauge(
        "kvorum_unrepaired_files",
        "Files of this member that are damaged and not repaired yet.",
        nextLogMillis.size());
  }
}
