package io.kvorum.server.backup.repository;

import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Orders backups from old to new. Within one history, the timeline and the log decide. Clocks
 * decide only between histories, without a history id, and between chains of an idle cluster.
 */
final class BackupOrder {
  static final Comparator<PublishedBackup> BY_CLOCK =
      Comparator.comparing((PublishedBackup backup) -> backup.manifest().completedAt())
          .thenComparing(PublishedBackup::id);

  /** Where a backup is in its chain, whose first existing backup is the root. */
  private record Link(PublishedBackup root, int depth) {}

  private final Map<String, Link> links = new HashMap<>();

  BackupOrder(List<PublishedBackup> backups) {
    Map<String, PublishedBackup> unvisited = new HashMap<>();
    backups.forEach(backup -> unvisited.put(backup.id(), backup));
    for (PublishedBackup backup : backups) {
      Deque<PublishedBackup> path = new ArrayDeque<>();
      String id = backup.id();
      while (unvisited.containsKey(id)) {
        path.addFirst(unvisited.remove(id));
        id = path.getFirst().manifest().previous().map(BackupManifest.Previous::id).orElse("");
      }
      Link link = links.get(id);
      for (PublishedBackup next : path) {
        link = link == null ? new Link(next, 0) : new Link(link.root(), link.depth() + 1);
        links.put(next.id(), link);
      }
    }
  }

  PublishedBackup root(PublishedBackup backup) {
    return links.get(backup.id()).root();
  }

  /** Compares backups of one history. */
  Comparator<PublishedBackup> byLog() {
    return Comparator.comparingInt(
            (PublishedBackup backup) -> root(backup).manifest().source().timeline())
        .thenComparingLong(backup -> backup.manifest().span().term())
        .thenComparingLong(backup -> backup.manifest().span().toIndex())
        .thenComparingLong(backup -> root(backup).manifest().span().toIndex())
        .thenComparing(this::root, BY_CLOCK)
        .thenComparingInt(backup -> links.get(backup.id()).depth())
        .thenComparing(BY_CLOCK);
  }

  /** Groups ordered backups by their chains, and keeps their order. */
  static List<List<PublishedBackup>> chains(List<PublishedBackup> backups) {
    BackupOrder order = new BackupOrder(backups);
    return List.copyOf(
        backups.stream()
            .collect(Collectors.groupingBy(order::root, LinkedHashMap::new, Collectors.toList()))
            .values());
  }

  /** Merges histories by time, where no backup counts as later than its successors. */
  static List<PublishedBackup> merge(List<HistoryBackups> histories) {
    Map<String, Instant> times = new HashMap<>();
    for (HistoryBackups history : histories) {
      Instant time = Instant.MAX;
      for (PublishedBackup backup : history.backups().reversed()) {
        Instant own = backup.manifest().completedAt();
        time = own.isBefore(time) ? own : time;
        times.put(backup.id(), time);
      }
    }
    return histories.stream()
        .flatMap(history -> history.backups().stream())
        .sorted(Comparator.comparing(backup -> times.get(backup.id())))
        .toList();
  }
}
