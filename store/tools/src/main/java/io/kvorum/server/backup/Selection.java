package io.kvorum.server.backup;

import io.kvorum.client.PointInTime;
import io.kvorum.server.backup.repository.BackupException;
import io.kvorum.server.backup.repository.BackupException.Reason;
import io.kvorum.server.backup.repository.Chain;
import io.kvorum.server.backup.repository.ChainSelector;
import io.kvorum.server.backup.repository.HistoryBackups;
import io.kvorum.server.backup.repository.PublishedBackup;
import io.kvorum.server.backup.repository.Repository;
import io.kvorum.server.backup.repository.Target;
import java.io.IOException;
import java.io.PrintStream;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Which state is to be restored, and from which chain.
 *
 * @param history all backups of the chain's history
 * @param unreadableManifests how many backups could not be considered
 */
public record Selection(Chain chain, Target target, HistoryBackups history, int unreadableManifests) {
  /**
   * Reads the options.
   *
   * @param id a backup, null for the newest that reaches the target
   * @param latest implied by a revision or a time without an id
   * @param cluster a cluster id or a history id, null for none
   * @param revision 0 for none
   * @param time a {@link PointInTime}, null for none
   * @throws IllegalArgumentException when they do not fit together, or leave a choice between clusters
   * @throws BackupException {@code NOT_FOUND} with what is covered, {@code DELTA_GAP}, {@code CONTENT_CORRUPT} when the latest backup may be one that cannot be read,
   *     {@code HASH_MISMATCH} when the manifests show that the chain mixes two histories
   */
  public static Selection of(Repository repository, String id, boolean latest, String cluster, long revision, String time, PrintStream err) throws IOException {
    if (id != null && latest || id == null && !latest && revision == 0 && time == null) {
      throw new IllegalArgumentException("give either --id or --latest");
    }
    if (revision != 0 && time != null || revision < 0) {
      throw new IllegalArgumentException("give at most one of --revision, which must be positive, and --time");
    }
    Target target = revision != 0 ? new Target.AtRevision(revision) : time != null ? new Target.AtTime(PointInTime.parse("--time", time, PointInTime.systemClock())) : new Target.Latest();
    boolean newest = id == null && target instanceof Target.Latest;
    Map<String, Instant> published = newest ? repository.publishedTimes() : Map.of();
    Repository.Listing listing = repository.backups();
    listing.warnings().forEach(warning -> err.println("warning: " + warning));
    if (id != null && listing.damaged().containsKey(id)) {
      repository.backup(id);
    }
    List<PublishedBackup> backups = listing.backups();
    Chain chain = id == null ? ChainSelector.choose(backups, Optional.ofNullable(cluster), target) : Chain.endingAt(backups, id);
    if (newest) {
      repository.requireNoNewer(chain.last(), Optional.ofNullable(cluster), published, listing);
    }
    HistoryBackups history = HistoryBackups.containing(backups, chain.last());
    if (cluster != null && !ChainSelector.isNamed(history, cluster)) {
      throw new BackupException(Reason.NOT_FOUND, "backup " + id + " is of " + history.name() + ", not of " + cluster);
    }
    if (!chain.covers(target)) {
      throw new BackupException(Reason.NOT_FOUND, "backup " + id + " and the backups that it depends on do not contain " + target + "; covered: " + covered(chain));
    }
    Optional<PublishedBackup> foreign = chain.firstForeignDelta();
    if (foreign.isPresent()) {
      throw Restoring.mixed(foreign.get(), "it has more revisions than log entries");
    }
    PublishedBackup byClock = history.backups().stream().max(Comparator.comparing(backup -> backup.manifest().completedAt())).orElseThrow();
    if (newest && !chain.backups().contains(byClock) && byClock.manifest().startedAt().isAfter(chain.last().manifest().completedAt())) {
      err.println("warning: backup " + chain.last().id() + " is the newest by its log, but backup " + byClock.id() + " has a later time; if no clock was wrong, check backup list and choose with --id");
    }
    return new Selection(chain, target, history, listing.damaged().size());
  }

  private static String covered(Chain chain) {
    var from = chain.full().manifest().span();
    var to = chain.last().manifest().span();
    return "revisions " + from.fromRevision() + " to " + to.toRevision() + ", " + from.fromTime() + " to " + to.toTime();
  }
}
