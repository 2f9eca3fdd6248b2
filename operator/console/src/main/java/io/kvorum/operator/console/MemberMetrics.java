package io.kvorum.operator.console;

import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The few metrics of one member that the graphs need. Pure.
 *
 * @param totals the counters, which only grow while the member runs
 * @param gauges the current values
 */
record MemberMetrics(
    Totals totals, Map<Gauge, Double> gauges, Latencies fsyncs, Latencies roundTrips) {
  private static final String DURATION = "etcd_server_request_duration_seconds";
  private static final String FSYNC = "etcd_disk_wal_fsync_duration_seconds";
  private static final String ROUND_TRIP = "etcd_network_peer_round_trip_time_seconds";

  /** The gauges, with their metric names. */
  enum Gauge {
    DATABASE_BYTES("etcd_mvcc_db_total_size_in_bytes"),
    IN_USE_BYTES("etcd_mvcc_db_total_size_in_use_in_bytes"),
    KEYS("etcd_debugging_mvcc_keys_total"),
    LEASES("kvorum_leases"),
    WATCHERS("etcd_debugging_mvcc_watcher_total"),
    THROTTLED("kvorum_cpu_throttled_ratio"),
    GC("kvorum_gc_pause_ratio"),
    START_SECONDS("process_start_time_seconds");

    private final String metric;

    Gauge(String metric) {
      this.metric = metric;
    }
  }

  /** The counters of one member, or their growth, or a sum of several. */
  record Totals(
      Latencies reads, Latencies writes, double errors, double receivedBytes, double sentBytes) {
    static final Totals ZERO = new Totals(Latencies.NONE, Latencies.NONE, 0, 0, 0);

    /** Adds other totals, which are multiplied by a factor first. */
    Totals plus(Totals other, double factor) {
      return new Totals(
          reads.plus(other.reads, factor),
          writes.plus(other.writes, factor),
          errors + factor * other.errors,
          receivedBytes + factor * other.receivedBytes,
          sentBytes + factor * other.sentBytes);
    }
  }

  /**
   * A histogram of request durations.
   *
   * @param buckets the number of requests that took at most so many seconds, up to infinity
   * @param seconds the sum of all durations
   */
  record Latencies(NavigableMap<Double, Double> buckets, double seconds) {
    static final Latencies NONE = new Latencies(new TreeMap<>(), 0);

    double count() {
      return buckets.isEmpty() ? 0 : buckets.lastEntry().getValue();
    }

    Latencies plus(Latencies other, double factor) {
      NavigableMap<Double, Double> sum = new TreeMap<>(buckets);
      other.buckets.forEach((bound, count) -> sum.merge(bound, factor * count, Double::sum));
      return new Latencies(sum, seconds + factor * other.seconds);
    }

    /** Returns NaN if there were no requests. */
    double meanSeconds() {
      return count() > 0 ? seconds / count() : Double.NaN;
    }

    /** Interpolates within a bucket, as Prometheus does. Returns NaN if there were no requests. */
    double quantileSeconds(double quantile) {
      double rank = quantile * count();
      double lower = 0;
      double below = 0;
      for (Map.Entry<Double, Double> bucket : buckets.entrySet()) {
        if (rank > 0 && bucket.getValue() >= rank) {
          return bucket.getKey().isInfinite()
              ? lower
              : lower + (bucket.getKey() - lower) * (rank - below) / (bucket.getValue() - below);
        }
        lower = bucket.getKey();
        below = bucket.getValue();
      }
      return Double.NaN;
    }
  }

  /**
   * Parses the text of a member's {@code /metrics}.
   *
   * @throws NumberFormatException if one of the wanted metrics is malformed
   */
  static MemberMetrics parse(String text) {
    Map<String, Double> plain = new HashMap<>();
    Latencies reads = Latencies.NONE;
    Latencies writes = Latencies.NONE;
    Latencies fsyncs = Latencies.NONE;
    Latencies roundTrips = Latencies.NONE;
    double errors = 0;
    for (String line : text.lines().toList()) {
      if (line.startsWith(DURATION)) {
        switch (label(line, "type")) {
          case "Range", "ReadonlyTxn" -> reads = reads.plus(latencies(line), 1);
          case "Put", "Txn", "DeleteRange", "PutWithLease" ->
              writes = writes.plus(latencies(line), 1);
          default -> {}
        }
      } else if (line.startsWith(FSYNC)) {
        fsyncs = fsyncs.plus(latencies(line), 1);
      } else if (line.startsWith(ROUND_TRIP)) {
        roundTrips = roundTrips.plus(latencies(line), 1);
      } else if (line.startsWith("grpc_server_handled_total{")) {
        boolean failed =
            label(line, "grpc_service").equals("etcdserverpb.KV")
                && !label(line, "grpc_code").equals("OK");
        errors += failed ? value(line) : 0;
      } else if (!line.startsWith("#") && line.indexOf('{') < 0 && line.indexOf(' ') > 0) {
        plain.put(line.substring(0, line.indexOf(' ')), value(line));
      }
    }
    Map<Gauge, Double> gauges = new HashMap<>();
    for (Gauge gauge : Gauge.values()) {
      Optional.ofNullable(plain.get(gauge.metric)).ifPresent(value -> gauges.put(gauge, value));
    }
    return new MemberMetrics(
        new Totals(
            reads,
            writes,
            errors,
            plain.getOrDefault("etcd_network_client_grpc_received_bytes_total", 0.0),
            plain.getOrDefault("etcd_network_client_grpc_sent_bytes_total", 0.0)),
        Map.copyOf(gauges),
        fsyncs,
        roundTrips);
  }

  /** Returns the growth since an earlier reading, or empty if the member restarted in between. */
  Optional<Totals> since(MemberMetrics earlier) {
    Totals growth = totals.plus(earlier.totals, -1);
    boolean restarted =
        Math.abs(startSeconds() - earlier.startSeconds()) >= 1
            || growth.reads.count() < 0
            || growth.writes.count() < 0
            || growth.errors < 0
            || growth.receivedBytes < 0
            || growth.sentBytes < 0;
    return restarted ? Optional.empty() : Optional.of(growth);
  }

  private double startSeconds() {
    return gauges.getOrDefault(Gauge.START_SECONDS, 0.0);
  }

  private static Latencies latencies(String line) {
    NavigableMap<Double, Double> bucket = new TreeMap<>();
    if (line.contains("_bucket{")) {
      bucket.put(number(label(line, "le")), value(line));
    }
    return new Latencies(bucket, line.contains("_seconds_sum") ? value(line) : 0);
  }

  /** The labels that are read here have fixed values without escapes. */
  private static String label(String line, String name) {
    int start = Math.max(line.indexOf("{" + name + "=\""), line.indexOf("," + name + "=\""));
    int from = start + name.length() + 3;
    int end = start < 0 ? -1 : line.indexOf('"', from);
    return end < 0 ? "" : line.substring(from, end);
  }

  private static double value(String line) {
    return number(line.substring(line.lastIndexOf(' ') + 1));
  }

  private static double number(String text) {
    return Double.parseDouble(text.replace("Inf", "Infinity"));
  }
}
