package io.kvorum.server.backup;

import com.google.gson.JsonObject;
import io.kvorum.client.ConnectionFlag;
import io.kvorum.client.ConnectionSettings;
import io.kvorum.files.FailPoint;
import io.kvorum.files.FileErrors;
import io.kvorum.server.backup.repository.BackupException;
import io.kvorum.server.backup.repository.BackupManifest;
import io.kvorum.server.backup.repository.HistoryBackups;
import io.kvorum.server.backup.repository.Hole;
import io.kvorum.server.backup.repository.ObjectStore;
import io.kvorum.server.backup.repository.PublishedBackup;
import io.kvorum.server.backup.repository.Repository;
import io.kvorum.server.base.ScratchDirectory;
import io.kvorum.server.cli.ConnectionOptions;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** The options and steps that {@code backup} and {@code backup run} have in common. */
abstract class ClusterBackupCommand extends RepositoryCommand {
  private static final DateTimeFormatter ID =
      DateTimeFormatter.ofPattern("yyyyMMdd'T'HHmmss'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);

  /** The operator of 0.8 sets these variables instead of the options. */
  private static final String SHARED = "KVORUM_ALLOW_SHARED_REPOSITORY";

  private static final String COMPRESS = "KVORUM_BACKUP_COMPRESS";

  private static final String CLOSE_CHAIN = "KVORUM_BACKUP_CLOSE_CHAIN";

  private ConnectionOptions source;

  @Option(
      names = "--scratch",
      paramLabel = "DIR",
      description =
          "directory for temporary files, with space for 256 MiB or the largest data file, and for"
              + " all data files if the backup is verified (default: the system's temporary"
              + " directory)")
  private Path scratch = Path.of(System.getProperty("java.io.tmpdir"));

  @Option(
      names = "--allow-shared-repository",
      description =
          "take the backup even if the destination holds only other clusters' backups (or set "
              + SHARED
              + "=true)")
  private boolean shared;

  @Option(
      names = "--compress",
      description =
          "compress this and all later backups in the destination with zstd; versions before 0.4.0"
              + " cannot use such a destination (or set "
              + COMPRESS
              + "=true)")
  private boolean compress;

  private final FailPoint failPoint;

  /** What a command does after its backup is published. */
  @FunctionalInterface
  interface FollowUp {
    void run(Repository repository, PublishedBackup backup, JsonObject result) throws IOException;

    /** Handles a failure of the backup or of {@link #run}, and returns only to try both again. */
    default void recover(Repository repository, Sources sources, IOException failure)
        throws IOException {
      throw failure;
    }
  }

  /** Chooses the id of the backup. An id that the repository has resumes that backup. */
  @FunctionalInterface
  interface Naming {
    String choose(Repository repository) throws IOException;
  }

  ClusterBackupCommand(
      String name,
      PrintStream out,
      PrintStream err,
      Map<String, String> environment,
      FailPoint failPoint) {
    super(name, out, err, environment);
    this.failPoint = failPoint;
  }

  @Spec
  void addConnectionFlags(CommandSpec command) {
    source =
        new ConnectionOptions(
            command,
            flag ->
                flag == ConnectionFlag.AUTH_JWT_TOKEN
                    ? new String[] {flag.option(), "--token"}
                    : flag.options(),
            Map.of(ConnectionFlag.COMMAND_TIMEOUT, "10s"));
  }

  /** Retention tells such ids from those that users have chosen. */
  static String generatedId(Instant time, String suffix) {
    return ID.format(time) + "-" + suffix;
  }

  final Path scratch() {
    return scratch;
  }

  /** Takes a backup, and returns the command's result. */
  final JsonObject take(
      BackupManifest.Type wanted, Optional<FullSchedule> schedule, Naming ids, FollowUp followUp)
      throws IOException {
    ConnectionSettings connection =
        source
            .given()
            .withVariablesOfSameCluster(
                environment, ConnectionFlag::option, note -> err.println("backup: " + note));
    if (!connection.namesCluster()) {
      throw new IllegalArgumentException(
          "--endpoints is missing; give it, or set ETCDCTL_ENDPOINTS");
    }
    Sources sources = new Sources(source.clusterToCopy(connection), connection.limits(), err);
    boolean compressed = compress || Boolean.parseBoolean(environment.get(COMPRESS));
    boolean allowed = shared || Boolean.parseBoolean(environment.get(SHARED));
    ObjectStore objects = destination.openForWriting(environment, failPoint);
    try (Repository repository =
        Repository.openOrCreate(
            objects, destination.key(), compressed, destination.settings(failPoint))) {
      String name = ids.choose(repository);
      Predicate<HistoryBackups> closesChain = this::isContinuous;
      while (true) {
        BackupRun run = null;
        try {
          PublishedBackup backup;
          try (ScratchDirectory temporary = ScratchDirectory.create(scratch, "backup", err)) {
            BackupRun.Settings settings =
                new BackupRun.Settings(
                    wanted,
                    schedule,
                    name,
                    allowed,
                    compressed,
                    closesChain,
                    temporary.directory(),
                    err,
                    failPoint);
            run = new BackupRun(settings, repository, objects, sources);
            backup = run.run();
          }
          tell(backup);
          JsonObject json = BackupCommand.json(backup);
          extendLocks(repository, name, json);
          describeChain(repository, backup, json);
          exitWithIf(json.has("hole"), ResultOptions.GAP);
          exitWithIf(run.foundBroken(), ResultOptions.DIFFERS);
          followUp.run(repository, backup, json);
          return json;
        } catch (IOException failed) {
          try {
            followUp.recover(repository, sources, failed);
          } catch (IOException lasting) {
            if (run == null || !run.failedInClosingDelta() || !FileErrors.isDiskFull(failed)) {
              throw lasting;
            }
            // That delta grows with every write, so no later full backup would succeed either.
            err.println("backup: the closing delta does not fit; trying again without it");
            closesChain = _ -> false;
          }
        }
      }
    }
  }

  private boolean isContinuous(HistoryBackups history) {
    String wanted = environment.get(CLOSE_CHAIN);
    return wanted == null ? history.isContinuous() : Boolean.parseBoolean(wanted);
  }

  /** Reads the repository, so that a repeated command gives the same result. */
  private void describeChain(Repository repository, PublishedBackup backup, JsonObject json)
      throws IOException {
    if (backup.manifest().previous().isPresent()) {
      json.addProperty("full", repository.chain(backup).full().id());
      return;
    }
    for (HistoryBackups history : HistoryBackups.group(repository.backups().backups())) {
      Hole hole = Hole.in(history).get(backup.id());
      if (hole != null && isContinuous(history)) {
        hole.addTo(json);
        err.println("backup: warning: " + hole.text());
      } else if (history.backups().contains(backup)) {
        history.chains().stream()
            .takeWhile(chain -> !chain.contains(backup))
            .map(List::getLast)
            .reduce((_, newer) -> newer)
            .filter(PublishedBackup::isClosing)
            .ifPresent(delta -> json.addProperty("closingDelta", delta.id()));
      }
    }
  }

  /** A failure is only a warning, because the backup is published and can be restored. */
  private void extendLocks(Repository repository, String name, JsonObject json) throws IOException {
    try {
      repository
          .extendLocks(name)
          .ifPresent(until -> {
            tell("locked until %s", until);
            json.addProperty("lockedUntil", until.toString());
          });
    } catch (BackupException failed) {
      String warning =
          "the backup is complete, but files that it needs may not be locked: "
              + failed.getMessage();
      err.println("backup: warning: " + warning);
      json.addProperty("lockWarning", warning);
    }
  }

  private void tell(PublishedBackup backup) {
    BackupManifest manifest = backup.manifest();
    tell(
        "backup %s (%s) of member %s: %s",
        backup.id(), manifest.type().word(), manifest.source().memberName(), backup.uri());
    tell(
        "revisions %d to %d, %d bytes, %d of them new, content hash (HashKV) %d",
        manifest.span().fromRevision(),
        manifest.span().toRevision(),
        manifest.bytes(),
        manifest.newBytes(),
        manifest.contentHash().hash());
    if (manifest.hasCompressedObjects()) {
      tell("compressed to %d bytes", BackupCommand.compressedBytes(manifest));
    }
  }
}
