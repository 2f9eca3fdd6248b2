package io.kvorum.server.metrics;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Measures how much CPU limits and the garbage collector stop this process. Not thread-safe. */
public final class ProcessPauses {
  private static final int INTERVALS = 10;

  private final Path root;
  private final Deque<Sample> samples = new ArrayDeque<>();

  /** The share of the scheduler's periods that were throttled, and of the time spent collecting. */
  public record Shares(double throttled, double gc) {}

  private record Sample(long nanos, long gcNanos, Map<Path, List<String>> cpuStats) {}

  /** Reads {@code proc} and {@code sys} below the root. */
  public ProcessPauses(Path root) {
    this.root = root;
  }

  /** Returns the sum of all pauses. The cycles of a concurrent collector do not stop a process. */
  public static long gcNanos() {
    return ManagementFactory.getGarbageCollectorMXBeans().stream()
        .filter(collector -> !collector.getName().endsWith("Cycles"))
        .mapToLong(collector -> collector.getCollectionTime() * 1_000_000)
        .sum();
  }

  /** Returns the shares since the tenth last sample, and zeros until there is one. */
  public Shares sample(long nowNanos, long gcNanos) {
    samples.addLast(new Sample(nowNanos, gcNanos, cpuStats()));
    if (samples.size() <= INTERVALS) {
      return new Shares(0, 0);
    }
    Sample first = samples.removeFirst();
    double throttled = 0;
    for (var group : samples.getLast().cpuStats.entrySet()) {
      List<String> now = group.getValue();
      List<String> before = first.cpuStats.getOrDefault(group.getKey(), now);
      double periods = field(now, "nr_periods ") - field(before, "nr_periods ");
      double stopped = field(now, "nr_throttled ") - field(before, "nr_throttled ");
      throttled = Math.max(throttled, stopped / Math.max(1, periods));
    }
    return new Shares(throttled, (double) (gcNanos - first.gcNanos) / (nowNanos - first.nanos));
  }

  /** Any ancestor may have the limit, and a container may see its own cgroup as the top one. */
  private Map<Path, List<String>> cpuStats() {
    Map<Path, List<String>> stats = new HashMap<>();
    for (String line : lines(root.resolve("proc/self/cgroup"))) {
      String[] parts = line.split(":", 3);
      if (parts[1].isEmpty() || List.of(parts[1].split(",")).contains("cpu")) {
        Path top = root.resolve(parts[1].isEmpty() ? "sys/fs/cgroup" : "sys/fs/cgroup/cpu");
        for (Path at = Path.of(top + parts[2]); at.startsWith(top); at = at.getParent()) {
          stats.put(at, lines(at.resolve("cpu.stat")));
        }
      }
    }
    return stats;
  }

  private static double field(List<String> stat, String name) {
    var found = stat.stream().filter(line -> line.startsWith(name));
    return found.mapToDouble(line -> Double.parseDouble(line.substring(name.length()))).sum();
  }

  /** A name that is not ASCII may be no valid path in this locale, so it counts as unreadable. */
  private static List<String> lines(Path file) {
    try {
      return Files.readAllLines(file, StandardCharsets.US_ASCII);
    } catch (IOException unreadable) {
      return List.of();
    }
  }
}
