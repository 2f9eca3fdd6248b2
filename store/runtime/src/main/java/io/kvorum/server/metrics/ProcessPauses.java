package io.kvorum.server.metrics;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.File;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Measures how much CPU limits and the garbage collector stop this process. Not thread-safe. */
public final class ProcessPauses {
  private static final int INTERVALS = 10;

  private final Path root;
  private final Deque<Sample> samples = new ArrayDeque<>();
  private final File cgroupFile;
  private final List<File> statFiles = new ArrayList<>();
  private String cgroups = "";

  /** The share of the scheduler's periods that were throttled, and of the time spent collecting. */
  public record Shares(double throttled, double gc) {}

  private record Sample(long nanos, long gcNanos, Map<File, String> cpuStats) {}

  /** Reads {@code proc} and {@code sys} below the root. */
  public ProcessPauses(Path root) {
    this.root = root;
    this.cgroupFile = root.resolve("proc/self/cgroup").toFile();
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
      String now = group.getValue();
      String before = first.cpuStats.getOrDefault(group.getKey(), now);
      double periods = field(now, "nr_periods ") - field(before, "nr_periods ");
      double stopped = field(now, "nr_throttled ") - field(before, "nr_throttled ");
      throttled = Math.max(throttled, stopped / Math.max(1, periods));
    }
    return new Shares(throttled, (double) (gcNanos - first.gcNanos) / (nowNanos - first.nanos));
  }

  private Map<File, String> cpuStats() {
    String now = read(cgroupFile);
    if (!now.equals(cgroups)) {
      cgroups = now;
      findStatFiles();
    }
    Map<File, String> stats = new HashMap<>();
    for (File file : statFiles) {
      stats.put(file, read(file));
    }
    return stats;
  }

  /** Any ancestor may have the limit, and a container may see its own cgroup as the top one. */
  private void findStatFiles() {
    statFiles.clear();
    // A name that is not ASCII may be no valid path in this locale.
    for (String line : cgroups.lines().filter(US_ASCII.newEncoder()::canEncode).toList()) {
      String[] parts = line.split(":", 3);
      if (parts[1].isEmpty() || List.of(parts[1].split(",")).contains("cpu")) {
        Path top = root.resolve(parts[1].isEmpty() ? "sys/fs/cgroup" : "sys/fs/cgroup/cpu");
        for (Path at = Path.of(top + parts[2]); at.startsWith(top); at = at.getParent()) {
          statFiles.add(at.resolve("cpu.stat").toFile());
        }
      }
    }
  }

  private static double field(String stat, String name) {
    int at = stat.indexOf(name);
    return at < 0 ? 0 : Long.parseLong(stat, at + name.length(), stat.indexOf('\n', at), 10);
  }

  /** Samples are too rare for the JIT compiler, so this takes the JDK's shortest path. */
  private static String read(File file) {
    try (var in = file.exists() ? new FileInputStream(file) : InputStream.nullInputStream()) {
      return new String(in.readAllBytes(), ISO_8859_1);
    } catch (IOException unreadable) {
      return "";
    }
  }
}
