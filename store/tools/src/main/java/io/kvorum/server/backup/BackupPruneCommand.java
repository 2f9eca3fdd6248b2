package io.kvorum.server.backup;

import com.google.gson.JsonObject;
import io.kvorum.files.FailPoint;
import io.kvorum.server.backup.repository.ChainSelector;
import io.kvorum.server.backup.repository.PrunePlan;
import io.kvorum.server.backup.repository.Pruning;
import io.kvorum.server.backup.repository.Repository;
import java.io.IOException;
import java.io.PrintStream;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code kvorum backup prune}. */
@Command(
    name = "prune",
    description =
        "Deletes old backups. A full backup and its deltas are kept or deleted together, and the"
            + " newest restorable backup is always kept. It needs no encryption key.")
public final class BackupPruneCommand extends RepositoryCommand {
  @Mixin private RetentionOptions retention;

  @Option(names = "--dry-run", description = "print what would be deleted, and change nothing")
  private boolean dryRun;

  @Option(
      names = "--full-every",
      paramLabel = "DURATION",
      description =
          "count all full backups within such a period as one, as backup run does (default: each"
              + " one counts)")
  private String fullEvery;

  @Option(
      names = "--cluster",
      paramLabel = "ID",
      description =
          "cluster id or history id, as backup list shows it; needed if the destination holds"
              + " several clusters' backups")
  private String cluster;

  @Option(
      names = "--forget-missing",
      description = "also delete the files that are kept because their manifests are missing")
  private boolean forgetMissing;

  private final FailPoint failPoint;

  public BackupPruneCommand(
      PrintStream out, PrintStream err, Map<String, String> environment, FailPoint failPoint) {
    super("backup prune", out, err, environment);
    this.failPoint = failPoint;
  }

  @Override
  protected JsonObject run() throws IOException {
    PrunePlan plan =
        retention.plan(
            fullEvery == null
                ? UnaryOperator.identity()
                : new FullSchedule(RetentionOptions.duration("--full-every", fullEvery))
                    ::periodStart);
    Duration grace = retention.grace();
    try (Repository repository =
        Repository.manage(
            destination.openForWriting(environment, failPoint), destination.settings(failPoint))) {
      if (forgetMissing) {
        repository.forgetMissingManifests();
      }
      Pruning.Result result =
          new Pruning(repository, plan, now())
              .run(
                  all -> ChainSelector.oneCluster(all, Optional.ofNullable(cluster), ""),
                  grace,
                  dryRun);
      return RetentionOptions.report(result, dryRun, line -> tell("%s", line));
    }
  }
}
