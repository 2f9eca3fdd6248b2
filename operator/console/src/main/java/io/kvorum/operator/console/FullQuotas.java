package io.kvorum.operator.console;

import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Finds the full prefix quotas of one cluster in its members' metrics. Thread-safe.
 *
 * <p>A limit on bytes refuses writes before the usage reaches it. So a quota is full in each of
 * these cases:
 *
 * <ol>
 *   <li>The usage has reached a limit.
 *   <li>The usage is at least 90% of the limit on bytes, and the quota has refused a write.
 *   <li>The quota has refused a write in the last five minutes, and has not gained room since.
 * </ol>
 */
final class FullQuotas {
  private static final double NEARLY_FULL = 0.9;
  private static final Duration RECENT = Duration.ofMinutes(5);
  private static final Pattern SERIES =
      Pattern.compile("kvorum_prefix_(\\w+)\\{prefix=\"(.*)\"} (\\S+)");

  private record Source(String member, String prefix) {}

  /**
   * One member's report of one quota.
   *
   * @param keys the fraction of the limit that is used, or 0 without a limit; likewise bytes
   */
  private record Reading(double keys, double bytes, double rejections, Instant refusedAt) {
    boolean isFull(Instant now) {
      return keys >= 1
          || bytes >= (rejections > 0 ? NEARLY_FULL : 1)
          || refusedAt.plus(RECENT).isAfter(now);
    }
  }

  private Map<Source, Reading> readings = Map.of();
  private Set<String> members = Set.of();
  private volatile List<String> prefixes = List.of();

  /** Returns the sorted prefixes whose quotas were full in the last sample. */
  List<String> prefixes() {
    return prefixes;
  }

  /** Takes a sample: the text of {@code /metrics} of each member that responded. */
  synchronized void update(Instant now, Map<String, String> metrics) {
    Map<Source, Reading> next = new HashMap<>();
    parse(metrics).forEach((source, values) -> next.put(source, read(source, values, now)));
    readings = next;
    members = Set.copyOf(metrics.keySet());
    prefixes =
        next.entrySet().stream()
            .filter(entry -> entry.getValue().isFull(now))
            .map(entry -> entry.getKey().prefix())
            .distinct()
            .sorted()
            .toList();
  }

  private Reading read(Source source, Map<String, Double> values, Instant now) {
    double keys = fraction(values, "keys", "quota_keys");
    double bytes = fraction(values, "live_bytes", "quota_bytes");
    double rejections = values.getOrDefault("quota_rejections_total", 0.0);
    // The rejections in a member's first sample may be old, unlike those of a new quota.
    double old = members.contains(source.member()) ? 0 : rejections;
    Reading before = readings.getOrDefault(source, new Reading(0, 0, old, Instant.MIN));
    Instant refusedAt = Instant.MIN;
    if (keys >= before.keys && bytes >= before.bytes) {
      refusedAt = rejections > before.rejections ? now : before.refusedAt;
    }
    return new Reading(keys, bytes, rejections, refusedAt);
  }

  private static double fraction(Map<String, Double> values, String used, String limit) {
    return values.getOrDefault(used, 0.0) / values.getOrDefault(limit, Double.POSITIVE_INFINITY);
  }

  private static Map<Source, Map<String, Double>> parse(Map<String, String> metrics) {
    Map<Source, Map<String, Double>> values = new HashMap<>();
    metrics.forEach((member, text) -> {
      for (Matcher series : text.lines().map(SERIES::matcher).filter(Matcher::matches).toList()) {
        String prefix = series.group(2).replaceAll("\\\\(.)", "$1");
        values
            .computeIfAbsent(new Source(member, prefix), _ -> new HashMap<>())
            .put(series.group(1), Double.parseDouble(series.group(3)));
      }
    });
    return values;
  }
}
