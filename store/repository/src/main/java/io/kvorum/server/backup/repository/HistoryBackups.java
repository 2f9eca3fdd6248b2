package io.kvorum.server.backup.repository;

import io.kvorum.server.backup.repository.BackupManifest.History;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The backups of one history of one cluster. A backup without a history id belongs to the history
 * that another backup of its chain names. The remaining ones form one group per cluster id.
 *
 * @param backups in order of completion, never empty
 */
public record HistoryBackups(
    String clusterId, Optional<History> history, List<PublishedBackup> backups) {

  public HistoryBackups {
    backups = List.copyOf(backups);
  }

  private record Key(String clusterId, Optional<History> history) {}

  /** Groups backups that are in order of completion. The group that began first comes first. */
  public static List<HistoryBackups> group(List<PublishedBackup> backups) {
    Map<String, String> fullOf = fullBackupIds(backups);
    Map<String, History> historyOfChain = new HashMap<>();
    for (PublishedBackup backup : backups) {
      Optional<History> named = backup.manifest().source().history();
      named.ifPresent(history -> historyOfChain.putIfAbsent(fullOf.get(backup.id()), history));
    }
    Map<Key, List<PublishedBackup>> groups = new LinkedHashMap<>();
    for (PublishedBackup backup : backups) {
      Key key =
          new Key(
              backup.manifest().source().clusterId(),
              Optional.ofNullable(historyOfChain.get(fullOf.get(backup.id()))));
      groups.computeIfAbsent(key, _ -> new ArrayList<>()).add(backup);
    }
    return groups.entrySet().stream()
        .map(e -> new HistoryBackups(e.getKey().clusterId(), e.getKey().history(), e.getValue()))
        .toList();
  }

  /** Returns the group of one of the backups. */
  public static HistoryBackups containing(List<PublishedBackup> backups, PublishedBackup backup) {
    return group(backups).stream()
        .filter(group -> group.backups().contains(backup))
        .findFirst()
        .orElseThrow();
  }

  /** Maps each backup to the first one of its chain that exists. */
  private static Map<String, String> fullBackupIds(List<PublishedBackup> backups) {
    Map<String, PublishedBackup> byId = new HashMap<>();
    backups.forEach(backup -> byId.put(backup.id(), backup));
    Map<String, String> fullOf = new HashMap<>();
    for (PublishedBackup backup : backups) {
      List<String> path = new ArrayList<>();
      PublishedBackup at = backup;
      // The limit on the path's size ends the loop if manifests refer to each other in a cycle.
      while (at != null && !fullOf.containsKey(at.id()) && path.size() < backups.size()) {
        path.add(at.id());
        at = at.manifest().previous().map(previous -> byId.get(previous.id())).orElse(null);
      }
      String full = at == null ? path.getLast() : fullOf.getOrDefault(at.id(), at.id());
      path.forEach(id -> fullOf.put(id, full));
    }
    return fullOf;
  }

  /** Returns the history id, or the empty string. */
  public String historyId() {
    return history.map(History::id).orElse("");
  }

  /** Returns the origin that a cluster gets when it is restored from these backups. */
  public long origin() {
    return Long.parseUnsignedLong(history.map(History::origin).orElse(clusterId), 16);
  }

  /** Returns whether nothing tells these backups apart from those of the given source. */
  public boolean mayBeOf(String otherClusterId, String otherHistoryId) {
    return clusterId.equals(otherClusterId)
        && (history.isEmpty() || otherHistoryId.isEmpty() || historyId().equals(otherHistoryId));
  }

  /**
   * Returns whether these are backups of the given source, or of a cluster that it descends from
   * through restores, forced new clusters or an upgrade.
   */
  boolean isRelatedTo(String otherClusterId, Optional<History> other) {
    if (other.isEmpty()) {
      return clusterId.equals(otherClusterId);
    }
    long otherOrigin = Long.parseUnsignedLong(other.get().origin(), 16);
    // A cluster that was founded with a history id is not the one of backups without an id, even
    // if the same URLs and token gave it the same cluster id.
    boolean founded = other.get().id().equals(other.get().origin());
    return otherOrigin == origin()
        || otherOrigin == Long.parseUnsignedLong(clusterId, 16)
        || (!founded && mayBeOf(otherClusterId, other.get().id()));
  }

  /** Returns whether this history is the earlier one's cluster after restores or upgrades. */
  boolean descendsFrom(HistoryBackups earlier) {
    return origin() == earlier.origin()
        || origin() == Long.parseUnsignedLong(earlier.clusterId, 16);
  }

  /** Returns whether both are different histories that were running at the same time. */
  boolean overlapsInTime(HistoryBackups other) {
    return !mayBeOf(other.clusterId, other.historyId())
        && from().isBefore(other.to())
        && other.from().isBefore(to());
  }

  private Instant from() {
    return backups.stream()
        .map(backup -> backup.manifest().span().fromTime())
        .min(Comparator.naturalOrder())
        .orElseThrow();
  }

  private Instant to() {
    return backups.stream()
        .map(backup -> backup.manifest().span().toTime())
        .max(Comparator.naturalOrder())
        .orElseThrow();
  }

  /** Returns the ids as messages show them. */
  public String name() {
    return "cluster " + clusterId + history.map(known -> ", history " + known.id()).orElse("");
  }
}
