package io.kvorum.server.backup.repository;

import io.kvorum.server.backup.repository.BackupManifest.History;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The backups of one history of one cluster. A backup without a history id belongs to the history
 * that another backup of its chain names. The remaining ones form one group per cluster id.
 *
 * @param backups in their {@link BackupOrder}, never empty
 */
public record HistoryBackups(
    String clusterId, Optional<History> history, List<PublishedBackup> backups) {

  public HistoryBackups {
    backups = List.copyOf(backups);
  }

  private record Key(String clusterId, Optional<History> history) {}

  /** Groups backups that are ordered from old to new. The group that began first comes first. */
  public static List<HistoryBackups> group(List<PublishedBackup> backups) {
    BackupOrder order = new BackupOrder(backups);
    Map<String, History> historyOfChain = new HashMap<>();
    for (PublishedBackup backup : backups) {
      Optional<History> named = backup.manifest().source().history();
      named.ifPresent(history -> historyOfChain.putIfAbsent(order.root(backup).id(), history));
    }
    Map<Key, List<PublishedBackup>> groups = new LinkedHashMap<>();
    for (PublishedBackup backup : backups) {
      Key key =
          new Key(
              backup.manifest().source().clusterId(),
              Optional.ofNullable(historyOfChain.get(order.root(backup).id())));
      groups.computeIfAbsent(key, _ -> new ArrayList<>()).add(backup);
    }
    groups.forEach((key, group) ->
        group.sort(key.history().isPresent() ? order.byLog() : BackupOrder.BY_CLOCK));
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

  /** Returns the backups of each chain, with the chains in the order of their full backups. */
  public List<List<PublishedBackup>> chains() {
    return BackupOrder.chains(backups);
  }

  /** Returns whether deltas or runs of the timer show that the user wants chains to join. */
  public boolean isContinuous() {
    return backups.stream()
        .filter(backup -> !backup.isClosing())
        .anyMatch(backup -> backup.manifest().previous().isPresent() || backup.isOfTimer());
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
    return backups.getFirst().manifest().span().fromTime();
  }

  private Instant to() {
    return backups.getLast().manifest().span().toTime();
  }

  /** Returns the ids as messages show them. */
  public String name() {
    return "cluster " + clusterId + history.map(known -> ", history " + known.id()).orElse("");
  }
}
