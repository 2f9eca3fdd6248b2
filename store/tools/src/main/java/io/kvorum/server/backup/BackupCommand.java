package io.kvorum.server.backup;

import com.google.gson.JsonObject;
import io.kvorum.client.ConnectionFlag;
import io.kvorum.client.ConnectionSettings;
import io.kvorum.mvcc.FailPoint;
import io.kvorum.server.backup.repository.BackupException;
import io.kvorum.server.backup.repository.BackupManifest;
import io.kvorum.server.backup.repository.ObjectReference;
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
import java.util.Locale;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code kvorum backup}: ships a backup of a running cluster to a folder or object storage; run again with the same id after an interruption, it goes on. */
@Command(
    name = "backup",
    sortOptions = false,
    description = {
      "Takes a backup of a running cluster. A full backup uploads the data files that the destination does not have yet. An incremental backup (delta) uploads only the Raft log entries since the newest backup.",
      "It reads from the most up-to-date follower, and needs the root role. It reads ETCDCTL_ENDPOINTS and the other variables, unless the flags describe another cluster or have their own credentials.",
      "To resume an interrupted backup, run the command again with the same --id. See also: backup list, backup delete."
    })
public final class BackupCommand extends RepositoryCommand {
  private static final DateTimeFormatter ID = DateTimeFormatter.ofPattern("yyyyMMdd'T'HHmmss'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);
  private static final double MILLIS = 1e3;

  /** The operator uses the variables, because older releases ignore them but would refuse the options. */
  private static final String SHARED = "KVORUM_ALLOW_SHARED_REPOSITORY";

  private static final String COMPRESS = "KVORUM_BACKUP_COMPRESS";

  private ConnectionOptions source;
  @Option(names = "--type", paramLabel = "TYPE", defaultValue = "full", description = "full, or delta for an incremental backup (default: ${DEFAULT-VALUE})")
  private String type;

  @Option(names = "--id", paramLabel = "NAME", description = "name of the backup (default: UTC time and type)")
  private String id;

  @Option(names = "--scratch", paramLabel = "DIR", description = "directory for temporary files, with space for 256 MiB or the largest data file (default: the system's temporary directory)")
  private Path scratch = Path.of(System.getProperty("java.io.tmpdir"));

  @Option(
      names = "--allow-shared-repository",
      description = "take the backup even if the destination holds only other clusters' backups (or set " + SHARED + "=true)")
  private boolean shared;

  @Option(
      names = "--compress",
      description = "compress this and all later backups in the destination with zstd; versions before 0.4.0 cannot use such a destination (or set " + COMPRESS + "=true)")
  private boolean compress;

  private final FailPoint failPoint;

  /**
   * @param out the result
   * @param err progress
   * @param environment where credentials come from
   * @param failPoint told what became durable
   */
  public BackupCommand(PrintStream out, PrintStream err, Map<String, String> environment, FailPoint failPoint) {
    super("backup", out, err, environment);
    this.failPoint = failPoint;
  }

  @Spec
  void addConnectionFlags(CommandSpec command) {
    source =
        new ConnectionOptions(
            command, flag -> flag == ConnectionFlag.AUTH_JWT_TOKEN ? new String[] {flag.option(), "--token"} : flag.options(), Map.of(ConnectionFlag.COMMAND_TIMEOUT, "10s"));
  }

  @Override
  protected JsonObject run() throws IOException {
    BackupManifest.Type wanted = type();
    ConnectionSettings connection = source.given().withVariablesOfSameCluster(environment, ConnectionFlag::option, note -> err.println("backup: " + note));
    if (!connection.namesCluster()) {
      throw new IllegalArgumentException("--endpoints is missing; give it, or set ETCDCTL_ENDPOINTS");
    }
    Sources sources = new Sources(source.clusterToCopy(connection), connection.limits(), err);
    String name = id == null ? ID.format(Instant.now()) + "-" + wanted.word() : id;
    if (!name.matches("[A-Za-z0-9_-][A-Za-z0-9._-]{0,127}")) {
      throw new IllegalArgumentException("--id must be 1 to 128 characters of A-Z a-z 0-9 . _ - and must not start with a dot");
    }
    if (id == null) {
      err.println("backup: taking backup " + name + "; if it is interrupted, run it again with --id " + name);
    }
    boolean compressed = compress || Boolean.parseBoolean(environment.get(COMPRESS));
    ObjectStore objects = destination.openForWriting(environment, failPoint);
    try (Repository repository = Repository.openOrCreate(objects, destination.key(), compressed, destination.settings(failPoint));
        ScratchDirectory temporary = ScratchDirectory.create(scratch, "backup", err)) {
      boolean allowed = shared || Boolean.parseBoolean(environment.get(SHARED));
      BackupRun.Settings settings = new BackupRun.Settings(wanted, name, allowed, compressed, temporary.directory(), err, failPoint);
      PublishedBackup backup = new BackupRun(settings, repository, objects, sources).run();
      tell(backup);
      JsonObject json = json(backup);
      extendLocks(repository, name, json);
      return json;
    }
  }

  /** A failure is only a warning, because the backup is published and can be restored. */
  private void extendLocks(Repository repository, String name, JsonObject json) throws IOException {
    try {
      repository.extendLocks(name).ifPresent(
          until -> {
            tell("locked until %s", until);
            json.addProperty("lockedUntil", until.toString());
          });
    } catch (BackupException failed) {
      String warning = "the backup is complete, but files that it needs may not be locked: " + failed.getMessage();
      err.println("backup: warning: " + warning);
      json.addProperty("lockWarning", warning);
    }
  }

  private BackupManifest.Type type() {
    for (BackupManifest.Type candidate : BackupManifest.Type.values()) {
      if (candidate.word().equals(type)) {
        return candidate;
      }
    }
    throw new IllegalArgumentException("--type must be full or delta");
  }

  private void tell(PublishedBackup backup) {
    BackupManifest manifest = backup.manifest();
    tell("backup %s (%s) of member %s: %s", backup.id(), manifest.type().word(), manifest.source().memberName(), backup.uri());
    tell(
        "revisions %d to %d, %d bytes, %d of them new, content hash (HashKV) %d", manifest.span().fromRevision(), manifest.span().toRevision(), manifest.bytes(),
        manifest.newBytes(), manifest.contentHash().hash());
    if (manifest.hasCompressedObjects()) {
      tell("compressed to %d bytes", compressedBytes(manifest));
    }
  }

  private static long compressedBytes(BackupManifest manifest) {
    return manifest.objects().stream().mapToLong(ObjectReference::objectBytes).sum();
  }

  static JsonObject json(PublishedBackup backup) {
    BackupManifest manifest = backup.manifest();
    JsonObject json = new JsonObject();
    json.addProperty("id", backup.id());
    json.addProperty("type", manifest.type().word());
    json.addProperty("uri", backup.uri());
    json.addProperty("sha256", backup.sha256());
    json.addProperty("sizeBytes", manifest.bytes());
    json.addProperty("newBytes", manifest.newBytes());
    if (manifest.hasCompressedObjects()) {
      json.addProperty("compressedBytes", compressedBytes(manifest));
    }
    json.addProperty("fromRevision", manifest.span().fromRevision());
    json.addProperty("toRevision", manifest.span().toRevision());
    json.addProperty("fromTime", manifest.span().fromTime().toString());
    json.addProperty("toTime", manifest.span().toTime().toString());
    json.addProperty("clusterID", manifest.source().clusterId());
    manifest.source().history().ifPresent(history -> json.addProperty("historyID", history.id()));
    json.addProperty("version", manifest.source().kvorumVersion());
    json.addProperty("contentHash", manifest.contentHash().hash());
    json.addProperty("contentHashRevision", manifest.contentHash().revision());
    json.addProperty("contentHashCompactRevision", manifest.contentHash().compactRevision());
    manifest.previous().ifPresent(
        previous -> {
          json.addProperty("previous", previous.id());
          json.addProperty("previousSha256", previous.sha256());
        });
    json.addProperty("member", manifest.source().memberName());
    json.addProperty("seconds", (manifest.completedAt().toEpochMilli() - manifest.startedAt().toEpochMilli()) / MILLIS);
    return json;
  }
}
