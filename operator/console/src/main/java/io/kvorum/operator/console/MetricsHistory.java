package io.kvorum.operator.console;

import io.kvorum.operator.console.MemberMetrics.Gauge;
import io.kvorum.operator.console.MemberMetrics.Latencies;
import io.kvorum.operator.console.MemberMetrics.Totals;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.DoubleStream;

/** The last hour of one cluster's metrics, in at most 360 points. Thread-safe. */
final class MetricsHistory {
  static final Duration INTERVAL = Duration.ofSeconds(10);
  static final Duration SPAN = Duration.ofHours(1);

  private static final long POINTS_MAX = SPAN.dividedBy(INTERVAL);
  private static final double P99 = 0.99;

  private final Deque<Point> points = new ArrayDeque<>();
  private Map<String, MemberMetrics> previous = Map.of();
  private Instant previousAt = Instant.EPOCH;
  private List<String> problems = List.of();

  /**
   * The response for the graphs.
   *
   * @param problems why members are missing from the newest point
   */
  record Graphs(long now, long intervalSeconds, List<String> problems, List<Point> points) {}

  /**
   * The whole cluster at one time, in seconds since 1970. Rates are per second, and a value that is
   * not known is null.
   */
  record Point(
      long time,
      Double reads,
      Double writes,
      Double errors,
      Double readMeanSeconds,
      Double readP99Seconds,
      Double writeMeanSeconds,
      Double writeP99Seconds,
      Double receivedBytes,
      Double sentBytes,
      Double databaseBytes,
      Double inUseBytes,
      Double keys,
      Double leases,
      Double fsyncP99Seconds,
      Double roundTripP99Seconds,
      Double throttledShare,
      Double gcShare,
      Double watchers) {}

  /**
   * Adds a point. Rates count the members that were also in the previous reading.
   *
   * @param members the metrics of those that responded, by name
   */
  synchronized void add(Instant at, Map<String, MemberMetrics> members, List<String> problems) {
    Optional<Totals> growth =
        members.entrySet().stream()
            .filter(member -> previous.containsKey(member.getKey()))
            .flatMap(member -> member.getValue().since(previous.get(member.getKey())).stream())
            .reduce((sum, one) -> sum.plus(one, 1));
    Totals sum = growth.orElse(Totals.ZERO);
    double seconds =
        growth.isPresent() && at.isAfter(previousAt)
            ? Duration.between(previousAt, at).toMillis() / 1e3
            : Double.NaN;
    // The page needs ascending times, also after the clock was set back.
    points.removeIf(point -> point.time() >= at.getEpochSecond());
    points.addLast(
        new Point(
            at.getEpochSecond(),
            known(sum.reads().count() / seconds),
            known(sum.writes().count() / seconds),
            known(sum.errors() / seconds),
            known(sum.reads().meanSeconds()),
            known(sum.reads().quantileSeconds(P99)),
            known(sum.writes().meanSeconds()),
            known(sum.writes().quantileSeconds(P99)),
            known(sum.receivedBytes() / seconds),
            known(sum.sentBytes() / seconds),
            largest(members, Gauge.DATABASE_BYTES),
            largest(members, Gauge.IN_USE_BYTES),
            largest(members, Gauge.KEYS),
            largest(members, Gauge.LEASES),
            slowest(members, MemberMetrics::fsyncs),
            slowest(members, MemberMetrics::roundTrips),
            largest(members, Gauge.THROTTLED),
            largest(members, Gauge.GC),
            members.isEmpty() ? null : known(values(members, Gauge.WATCHERS).sum())));
    while (points.size() > POINTS_MAX) {
      points.removeFirst();
    }
    this.previous = Map.copyOf(members);
    this.previousAt = at;
    this.problems = List.copyOf(problems);
  }

  synchronized Graphs graphs(Instant now) {
    long oldest = now.minus(SPAN).getEpochSecond();
    return new Graphs(
        now.getEpochSecond(),
        INTERVAL.toSeconds(),
        problems,
        points.stream().filter(point -> point.time() >= oldest).toList());
  }

  /** Returns the highest p99 of any member since the previous reading. */
  private Double slowest(Map<String, MemberMetrics> now, Function<MemberMetrics, Latencies> of) {
    return now.keySet().stream()
        .filter(m -> previous.containsKey(m) && now.get(m).since(previous.get(m)).isPresent())
        .map(m -> of.apply(now.get(m)).plus(of.apply(previous.get(m)), -1).quantileSeconds(P99))
        .filter(Double::isFinite)
        .max(Double::compare)
        .orElse(null);
  }

  private static Double largest(Map<String, MemberMetrics> members, Gauge gauge) {
    return known(values(members, gauge).max().orElse(Double.NaN));
  }

  private static DoubleStream values(Map<String, MemberMetrics> members, Gauge gauge) {
    return members.values().stream()
        .map(member -> member.gauges().get(gauge))
        .filter(Objects::nonNull)
        .mapToDouble(Double::doubleValue);
  }

  private static Double known(double value) {
    return Double.isFinite(value) ? value : null;
  }
}
