package io.kvorum.server.backup.repository;

import io.kvorum.server.backup.repository.BackupException.Reason;
import io.kvorum.server.backup.repository.BackupManifest.History;
import java.util.List;
import java.util.Optional;

/**
 * Keeps a cluster from starting to write into another cluster's repository. An empty cluster that
 * took the place of a lost one would otherwise put its backups in front of the real ones.
 *
 * <p>A repository that already has a backup of the cluster, or of one that it descends from, stays
 * open to it, whatever else it holds. So clusters that share a repository keep their backups.
 */
public final class RepositoryGuard {
  private RepositoryGuard() {}

  /**
   * Checks that a cluster may add a full backup.
   *
   * @param backups from old to new
   * @param history empty for a member of a release without history ids
   * @throws BackupException {@code FOREIGN_REPOSITORY}
   */
  public static void requireOwn(
      List<PublishedBackup> backups, String clusterId, Optional<History> history)
      throws BackupException {
    List<HistoryBackups> groups = HistoryBackups.group(backups);
    if (groups.isEmpty()
        || groups.stream().anyMatch(group -> group.isRelatedTo(clusterId, history))) {
      return;
    }
    PublishedBackup newest = backups.getLast();
    throw new BackupException(
        Reason.FOREIGN_REPOSITORY,
        ("no backup was taken, because the destination holds backups of another cluster: its"
                + " newest one, %s, is of %s, and this is cluster %s%s. Restore that backup if this"
                + " cluster should have its data. Otherwise choose another destination, or add"
                + " --allow-shared-repository")
            .formatted(
                newest.id(),
                HistoryBackups.containing(backups, newest).name(),
                clusterId,
                history.map(known -> ", history " + known.id()).orElse("")));
  }
}
