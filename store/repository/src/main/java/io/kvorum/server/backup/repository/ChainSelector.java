package io.kvorum.server.backup.repository;

import io.kvorum.server.backup.repository.BackupException.Reason;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Chooses the chain to restore when the user names no backup. It never chooses between clusters.
 *
 * <p>Several histories count as one cluster if each descends from the one before it, and no two of
 * them ran at the same time. That is the case for a cluster that was restored and then continued to
 * back up to the same destination. Even then, a revision that two of them contain is ambiguous.
 */
public final class ChainSelector {
  /** Keeps a message within the size of a command's result. */
  private static final int LISTED_MAX = 8;

  private static final String OR_BY_ID = ", or name a backup with --id";

  private ChainSelector() {}

  /**
   * Returns the best chain that reaches the target.
   *
   * @param backups from old to new
   * @param cluster a cluster id or a history id that limits the choice
   * @throws IllegalArgumentException if the user has to choose
   * @throws BackupException {@code NOT_FOUND}
   */
  public static Chain choose(List<PublishedBackup> backups, Optional<String> cluster, Target target)
      throws BackupException {
    List<HistoryBackups> candidates = oneCluster(HistoryBackups.group(backups), cluster, OR_BY_ID);
    Chain best =
        Chain.reaching(
            candidates.stream().flatMap(group -> group.backups().stream()).toList(), target);
    if (target instanceof Target.AtRevision) {
      String clusterId = best.full().manifest().source().clusterId();
      List<HistoryBackups> containing =
          candidates.stream()
              .filter(group -> !Chain.covering(group.backups(), target).isEmpty())
              .toList();
      if (containing.stream().anyMatch(group -> !group.clusterId().equals(clusterId))
          || containing.stream().filter(group -> group.history().isPresent()).count() > 1) {
        throw ambiguous("several histories contain " + target, containing, OR_BY_ID);
      }
    }
    return best;
  }

  /**
   * Returns the histories of the only cluster, or of the one that the user names.
   *
   * @param alternative ends the advice to use {@code --cluster}
   * @throws IllegalArgumentException if the user has to choose
   * @throws BackupException {@code NOT_FOUND}
   */
  public static List<HistoryBackups> oneCluster(
      List<HistoryBackups> all, Optional<String> cluster, String alternative)
      throws BackupException {
    List<HistoryBackups> candidates =
        all.stream().filter(group -> cluster.isEmpty() || isNamed(group, cluster.get())).toList();
    if (candidates.isEmpty() && !all.isEmpty()) {
      throw new BackupException(
          Reason.NOT_FOUND,
          "there is no backup of " + cluster.orElseThrow() + "; there are backups of " + list(all));
    }
    if (!isOneCluster(candidates)) {
      throw ambiguous("the destination holds backups of several clusters", candidates, alternative);
    }
    return candidates;
  }

  /** Returns the history of a backup, with the earlier ones if no other cluster can claim them. */
  public static List<HistoryBackups> clusterOf(List<HistoryBackups> all, PublishedBackup backup) {
    List<HistoryBackups> own =
        all.stream().filter(group -> group.backups().contains(backup)).toList();
    List<HistoryBackups> related =
        all.stream().filter(group -> own.stream().anyMatch(it -> it.descendsFrom(group))).toList();
    return isOneCluster(related) ? related : own;
  }

  /** Returns whether the id, with or without leading zeros, is the group's cluster or history. */
  public static boolean isNamed(HistoryBackups group, String id) {
    String wanted = withoutLeadingZeros(id.toLowerCase(Locale.ROOT));
    return !wanted.isEmpty()
        && (wanted.equals(withoutLeadingZeros(group.clusterId()))
            || wanted.equals(withoutLeadingZeros(group.historyId())));
  }

  private static String withoutLeadingZeros(String id) {
    return id.replaceFirst("^0+", "");
  }

  private static boolean isOneCluster(List<HistoryBackups> groups) {
    for (int i = 1; i < groups.size(); i++) {
      HistoryBackups group = groups.get(i);
      List<HistoryBackups> earlier = groups.subList(0, i);
      if (earlier.stream().noneMatch(group::descendsFrom)
          || earlier.stream().anyMatch(group::overlapsInTime)) {
        return false;
      }
    }
    return true;
  }

  private static IllegalArgumentException ambiguous(
      String why, List<HistoryBackups> groups, String alternative) {
    return new IllegalArgumentException(
        why
            + "; choose one with --cluster and a cluster or history id"
            + alternative
            + ": "
            + list(groups));
  }

  private static String list(List<HistoryBackups> groups) {
    return groups.reversed().stream()
            .limit(LISTED_MAX)
            .map(group -> group.name() + " (newest backup " + group.backups().getLast().id() + ")")
            .collect(Collectors.joining("; "))
        + (groups.size() > LISTED_MAX ? "; see backup list for more" : "");
  }
}
