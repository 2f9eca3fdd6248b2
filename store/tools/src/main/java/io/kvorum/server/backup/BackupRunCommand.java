package io.kvorum.server.backup;

import com.google.gson.JsonObject;
import io.kvorum.client.retention.RetentionPolicy;
import io.kvorum.files.FailPoint;
import io.kvorum.files.FileErrors;
import io.kvorum.protocol.v1.DescribeResponse;
import io.kvorum.server.backup.BackupMetricsFile.Gauge;
import io.kvorum.server.backup.repository.BackupException;
import io.kvorum.server.backup.repository.BackupException.Reason;
import io.kvorum.server.backup.repository.BackupManifest;
import io.kvorum.server.backup.repository.Chain;
import io.kvorum.server.backup.repository.ChainSelector;
import io.kvorum.server.backup.repository.Defect;
import io.kvorum.server.backup.repository.FileErrorText;
import io.kvorum.server.backup.repository.HistoryBackups;
import io.kvorum.server.backup.repository.PrunePlan;
import io.kvorum.server.backup.repository.Pruning;
import io.kvorum.server.backup.repository.PublishedBackup;
import io.kvorum.server.backup.repository.Repository;
import io.kvorum.server.cluster.MemberIds;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * {@code kvorum backup run}: one run of a timer. It chooses its backup from the repository alone,
 * so runs may be missed, and those of several hosts may overlap.
 *
 * <ol>
 *   <li>The metrics say that the run has not succeeded, which stays true if it hangs or is killed.
 *   <li>It takes a delta, or a full backup if one is due or the chain cannot be continued.
 *   <li>It verifies the new backup, unless a backup of its chain was verified recently.
 *   <li>It prunes the backups of this cluster. In a large repository, most deltas leave that out.
 * </ol>
 *
 * <p>A step that fails ends the run, unless the destination's disk is full. Then the run gives up
 * its upload, prunes first, and tries once more if that has freed space.
 */
@Command(
    name = "run",
    description =
        "Does what a backup schedule needs now: it takes a full backup or a delta, verifies it if"
            + " that is due, and prunes old backups. Call it every few minutes from a timer.")
public final class BackupRunCommand extends ClusterBackupCommand {
  /** Pruning reads the whole repository. Up to so many backups, every run can afford that. */
  private static final int SMALL_REPOSITORY = 1_000;

  private static final FullSchedule PRUNING = new FullSchedule(Duration.ofHours(12));

  @Option(
      names = "--full-every",
      paramLabel = "DURATION",
      defaultValue = "24h",
      description =
          "take one full backup in each such period, counted from midnight UTC (default:"
              + " ${DEFAULT-VALUE})")
  private String fullEvery;

  @Option(
      names = "--verify-every",
      paramLabel = "DURATION",
      defaultValue = "6h",
      description =
          "verify each full backup, and its chain again after this time, by restoring it into"
              + " --scratch; 0 turns this off (default: ${DEFAULT-VALUE})")
  private String verifyEvery;

  @Mixin private RetentionOptions retention;

  @Option(
      names = "--metrics-file",
      paramLabel = "FILE",
      description =
          "write metrics for node_exporter's textfile collector to this file, even if the command"
              + " fails")
  private Path metricsFile;

  private Optional<IOException> metricsFailure = Optional.empty();
  private Map<Gauge, Long> metrics = Map.of();
  private Map<Gauge, Long> previousRun = Map.of();

  public BackupRunCommand(
      PrintStream out, PrintStream err, Map<String, String> environment, FailPoint failPoint) {
    super("backup run", out, err, environment, failPoint);
  }

  public BackupRunCommand(
      PrintStream out,
      PrintStream err,
      Map<String, String> environment,
      FailPoint failPoint,
      InstantSource clock) {
    this(out, err, environment, failPoint);
    destination = new DestinationOptions(clock, UnaryOperator.identity());
  }

  /** Sets the metrics of a run that has not succeeded, also of one whose options were refused. */
  public void reportStart() {
    report(Map.of(Gauge.LAST_RUN, now().getEpochSecond(), Gauge.RUN_SUCCESS, 0L));
  }

  @Override
  protected JsonObject run() throws IOException {
    Instant now = now();
    report(Map.of());
    previousRun = metrics;
    reportStart();
    FullSchedule schedule = new FullSchedule(RetentionOptions.duration("--full-every", fullEvery));
    Duration verifyAfter = RetentionOptions.duration("--verify-every", verifyEvery);
    PrunePlan plan = retention.plan(schedule::periodStart);
    Duration grace = retention.grace();
    // The timers of several hosts may fire in the same second. Closing deltas have the number 0.
    String name =
        generatedId(
            now,
            "run-" + HexFormat.of().toHexDigits((short) new SecureRandom().nextInt(1, 1 << 16)));
    JsonObject json =
        take(
            BackupManifest.Type.DELTA,
            Optional.of(schedule),
            _ -> name,
            new Steps(verifyAfter, plan, grace));
    if (metricsFailure.isPresent()) {
      throw new IOException(
          "backup %s is complete, but the metrics file %s cannot be written; check that its directory exists and is writable"
              .formatted(name, metricsFile),
          metricsFailure.get());
    }
    return json;
  }

  /** What follows the backup, or its failure. */
  private final class Steps implements FollowUp {
    private final Duration verifyAfter;
    private final PrunePlan plan;
    private final Duration grace;
    private boolean retried;

    /** Until the cluster is known, only a destination with a single one has a clear scope. */
    private Pruning.Scope scope = all -> ChainSelector.oneCluster(all, Optional.empty(), "");

    Steps(Duration verifyAfter, PrunePlan plan, Duration grace) {
      this.verifyAfter = verifyAfter;
      this.plan = plan;
      this.grace = grace;
    }

    @Override
    public void run(Repository repository, PublishedBackup backup, JsonObject result)
        throws IOException {
      scope = all -> ChainSelector.clusterOf(all, backup);
      Chain chain = repository.chain(backup);
      if (!retried
          && chain.backups().size() == 1
          && metrics.getOrDefault(Gauge.LAST_SUCCESS, 0L) > 0
          && repository.backups().backups().size() == 1) {
        err.println(
            "backup run: warning: the backups of earlier runs are gone; check whether the"
                + " destination was emptied or is not mounted");
        report(Map.of(Gauge.LAST_FOUND_EMPTY, now().getEpochSecond()));
      }
      result.addProperty(
          "verified", !verifyAfter.isZero() && verifyIfDue(repository, chain, verifyAfter));
      report(Map.of(Gauge.LAST_SUCCESS, backup.manifest().completedAt().getEpochSecond()));
      plan.requireClockOfCluster(backup.manifest());
      if (repository.listedBackups() > SMALL_REPOSITORY && !isPruningDue(chain)) {
        int broken = metrics.getOrDefault(Gauge.BROKEN, 0L).intValue();
        exitWithIf(broken > 0, ResultOptions.DIFFERS);
        var nothing = new Repository.Collected(0, 0, 0, 0, now());
        var skipped =
            new Pruning.Result(
                List.of(), List.of(), repository.listedBackups() + 1, 0, broken, nothing);
        result.add("pruned", RetentionOptions.report(skipped, false, _ -> {}));
        result.addProperty("pruningSkipped", true);
        report(Map.of(Gauge.RUN_SUCCESS, 1L));
        return;
      }
      Pruning.Result pruned = new Pruning(repository, plan, now()).run(scope, grace, false);
      result.add("pruned", RetentionOptions.report(pruned, false, line -> tell("%s", line)));
      exitWithIf(pruned.broken() > 0, ResultOptions.DIFFERS);
      report(Map.of(Gauge.BROKEN, (long) pruned.broken(), Gauge.RUN_SUCCESS, 1L));
    }

    @Override
    public void recover(Repository repository, Sources sources, IOException failure)
        throws IOException {
      boolean ofDestination =
          failure instanceof BackupException known
              && known.reason() == Reason.DESTINATION_UNAVAILABLE;
      try {
        if (!FileErrors.isDiskFull(failure)
            || !(ofDestination || destination.sharesDiskWith(scratch()))) {
          throw failure;
        }
        makeRoom(repository, sources, failure);
      } finally {
        countBroken(repository);
      }
    }

    /** Prunes with the usual grace period, because another host may be taking a backup. */
    private void makeRoom(Repository repository, Sources sources, IOException full)
        throws IOException {
      int abandoned = repository.abandonUploads();
      DescribeResponse member;
      try (Source source = sources.best("")) {
        member = source.describe();
      }
      String cluster = MemberIds.hex(member.getHeader().getClusterId());
      scope =
          all ->
              all.stream()
                  .filter(group -> group.mayBeOf(cluster, member.getHistoryId()))
                  .reduce((_, newer) -> newer)
                  .map(own -> ChainSelector.clusterOf(all, own.backups().getLast()))
                  .orElse(List.of());
      Pruning.Result pruned;
      try {
        pruned = new Pruning(repository, plan, now()).run(scope, grace, false);
      } catch (BackupException refused) {
        throw new BackupException(
            refused.reason(),
            full.getMessage() + ". Pruning has failed too: " + refused.getMessage(),
            full);
      }
      RetentionOptions.report(pruned, false, line -> tell("%s", line));
      if (!retried && pruned.collected().objects() + pruned.collected().partial() > abandoned) {
        retried = true;
        err.println("backup run: the disk was full; trying again after pruning");
        return;
      }
      boolean enough = pruned.collected().waitingBytes() > 0;
      PrunePlan least =
          new PrunePlan(new RetentionPolicy(1, Optional.empty()), time -> time, false);
      if (!enough
          && new Pruning(repository, least, now())
                  .run(scope, Duration.ZERO, true)
                  .collected()
                  .objects()
              == 0) {
        throw new BackupException(
            Reason.DESTINATION_UNAVAILABLE,
            full.getMessage()
                + ". Pruning cannot help, because this cluster has no older chain here. Enlarge the"
                + " disk, or see which other backups it holds with: "
                + repository.command("list"),
            full);
      }
      String rules = enough ? retention.flags() + " --full-every=" + fullEvery : " --keep-last=1";
      List<HistoryBackups> all = HistoryBackups.group(repository.backups().backups());
      List<HistoryBackups> own = scope.choose(all);
      if (!own.isEmpty() && own.size() < all.size()) {
        rules +=
            " --cluster="
                + (own.getLast().historyId().isEmpty() ? cluster : own.getLast().historyId());
      }
      throw new BackupException(
          Reason.DESTINATION_UNAVAILABLE,
          "%s. Files of pruned backups stay for the grace period. To delete them now%s, make sure that no backup is running, and run: %s"
              .formatted(
                  full.getMessage(),
                  enough
                      ? ""
                      : ", together with all chains but the newest (raise --keep-last to keep"
                          + " more)",
                  repository.command("prune" + rules + " --grace=0")),
          full);
    }

    private void countBroken(Repository repository) {
      try {
        Repository.Listing listing = repository.backups();
        Map<String, Defect> broken = repository.broken(listing.backups());
        long count =
            scope.choose(HistoryBackups.group(listing.backups())).stream()
                .flatMap(history -> history.backups().stream())
                .filter(backup -> broken.containsKey(backup.id()))
                .count();
        report(Map.of(Gauge.BROKEN, count + listing.damaged().size()));
      } catch (IOException | IllegalArgumentException unknown) {
        // The earlier count stays, and the run reports its own failure.
      }
    }
  }

  /** Each host prunes in each period, and again after a failure, so that its alerts stay true. */
  private boolean isPruningDue(Chain chain) {
    if (chain.backups().size() == 1 || previousRun.getOrDefault(Gauge.RUN_SUCCESS, 1L) == 0) {
      return true;
    }
    Instant previous = chain.backups().reversed().get(1).manifest().startedAt();
    long seconds = previousRun.getOrDefault(Gauge.LAST_RUN, previous.getEpochSecond());
    return PRUNING.isDue(Instant.EPOCH.plusMillis(seconds * 1_000), now());
  }

  /** Returns whether it has verified the backup. */
  private boolean verifyIfDue(Repository repository, Chain chain, Duration after)
      throws IOException {
    PublishedBackup backup = chain.last();
    Optional<Instant> last =
        repository.verifiedAt(chain.backups()).values().stream()
            .filter(time -> time.isBefore(now().plus(PrunePlan.CLOCK_SKEW_MAX)))
            .max(Comparator.naturalOrder());
    if (last.isPresent() && last.get().plus(after).isAfter(now())) {
      report(Map.of(Gauge.LAST_VERIFIED, last.get().getEpochSecond()));
      return false;
    }
    Selection selection = Selection.of(repository, backup.id(), false, null, 0, null, err);
    try {
      tell("%s", VerifyCommand.restore(repository, selection, scratch(), err, new JsonObject()));
    } catch (BackupException failed) {
      // The repository has noted a damaged file by itself. Either way, the next run starts a chain.
      if (failed.reason() == Reason.HASH_MISMATCH) {
        repository.noteVerification(backup, false);
      }
      throw failed;
    }
    repository.noteVerification(backup, true);
    report(Map.of(Gauge.LAST_VERIFIED, now().getEpochSecond()));
    return true;
  }

  /** A metrics file that cannot be written must not prevent the backup. */
  private void report(Map<Gauge, Long> changes) {
    if (metricsFile == null) {
      return;
    }
    try {
      metrics = BackupMetricsFile.update(metricsFile, changes);
      metricsFailure = Optional.empty();
    } catch (IOException failed) {
      if (metricsFailure.isEmpty()) {
        err.println(
            "backup run: warning: cannot write "
                + metricsFile
                + ": "
                + FileErrorText.reason(failed));
      }
      metricsFailure = Optional.of(failed);
    }
  }
}
