package io.kvorum.server.backup;

import com.google.gson.JsonObject;
import io.kvorum.mvcc.FailPoint;
import io.kvorum.server.backup.BackupMetricsFile.Gauge;
import io.kvorum.server.backup.repository.BackupException;
import io.kvorum.server.backup.repository.BackupException.Reason;
import io.kvorum.server.backup.repository.BackupManifest;
import io.kvorum.server.backup.repository.ChainSelector;
import io.kvorum.server.backup.repository.PrunePlan;
import io.kvorum.server.backup.repository.Pruning;
import io.kvorum.server.backup.repository.PublishedBackup;
import io.kvorum.server.backup.repository.Repository;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * {@code kvorum backup run}: one run of a timer. It decides from the repository alone, so runs may
 * be missed, and those of several hosts may overlap. A step that fails ends the run.
 *
 * <ol>
 *   <li>The metrics say that the run has not succeeded, which stays true if it hangs or is killed.
 *   <li>It takes a delta, or a full backup if one is due or the chain cannot be continued.
 *   <li>It verifies the new backup, unless a backup of its chain was verified recently.
 *   <li>It prunes the backups of this cluster.
 * </ol>
 */
@Command(
    name = "run",
    sortOptions = false,
    description =
        "Does what a backup schedule needs now: it takes a full backup or a delta, verifies it if"
            + " that is due, and prunes old backups. Call it every few minutes from a timer.")
public final class BackupRunCommand extends ClusterBackupCommand {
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

  public BackupRunCommand(
      PrintStream out, PrintStream err, Map<String, String> environment, FailPoint failPoint) {
    super("backup run", out, err, environment, failPoint);
  }

  @Override
  protected JsonObject run() throws IOException {
    Instant now = Instant.now();
    report(Map.of(Gauge.LAST_RUN, now.getEpochSecond(), Gauge.RUN_SUCCESS, 0L));
    FullSchedule schedule = new FullSchedule(RetentionOptions.duration("--full-every", fullEvery));
    Duration verifyAfter = RetentionOptions.duration("--verify-every", verifyEvery);
    PrunePlan plan = retention.plan(schedule::periodStart);
    Duration grace = retention.grace();
    // The timers of several hosts may fire in the same second.
    String name =
        generatedId(now, "run-" + HexFormat.of().toHexDigits((short) new SecureRandom().nextInt()));
    JsonObject json =
        take(
            BackupManifest.Type.DELTA,
            Optional.of(schedule),
            name,
            (repository, backup, result) -> {
              report(Map.of(Gauge.LAST_SUCCESS, backup.manifest().completedAt().getEpochSecond()));
              result.addProperty(
                  "verified",
                  !verifyAfter.isZero() && verifyIfDue(repository, backup, verifyAfter));
              Pruning.Result pruned =
                  new Pruning(repository, plan, Instant.now())
                      .run(all -> ChainSelector.clusterOf(all, backup), grace, false);
              result.add(
                  "pruned", RetentionOptions.report(pruned, false, line -> tell("%s", line)));
              report(Map.of(Gauge.BROKEN, (long) pruned.broken(), Gauge.RUN_SUCCESS, 1L));
            });
    if (metricsFailure.isPresent()) {
      throw new IOException(
          "backup %s is complete, but the metrics file %s cannot be written; check that its directory exists and is writable"
              .formatted(name, metricsFile),
          metricsFailure.get());
    }
    return json;
  }

  /** Returns whether it has verified the backup. */
  private boolean verifyIfDue(Repository repository, PublishedBackup backup, Duration after)
      throws IOException {
    Selection selection = Selection.of(repository, backup.id(), false, null, 0, null, err);
    Optional<Instant> last =
        repository.verifiedAt(selection.chain().backups()).values().stream()
            .max(Comparator.naturalOrder());
    if (last.isPresent() && last.get().plus(after).isAfter(Instant.now())) {
      report(Map.of(Gauge.LAST_VERIFIED, last.get().getEpochSecond()));
      return false;
    }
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
    report(Map.of(Gauge.LAST_VERIFIED, Instant.now().getEpochSecond()));
    return true;
  }

  /** A metrics file that cannot be written must not prevent the backup. */
  private void report(Map<Gauge, Long> changes) {
    if (metricsFile == null) {
      return;
    }
    try {
      BackupMetricsFile.update(metricsFile, changes);
      metricsFailure = Optional.empty();
    } catch (IOException failed) {
      if (metricsFailure.isEmpty()) {
        err.println("backup run: warning: cannot write " + metricsFile + ": " + failed);
      }
      metricsFailure = Optional.of(failed);
    }
  }
}
