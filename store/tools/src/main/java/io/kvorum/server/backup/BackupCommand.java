package io.kvorum.server.backup;

import com.google.gson.JsonObject;
import io.kvorum.files.FailPoint;
import io.kvorum.server.backup.repository.BackupManifest;
import io.kvorum.server.backup.repository.ObjectReference;
import io.kvorum.server.backup.repository.PublishedBackup;
import io.kvorum.server.backup.repository.Repository;
import java.io.IOException;
import java.io.PrintStream;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code kvorum backup}: ships a backup of a running cluster to a folder or object storage; run again with the same id after an interruption, it goes on. */
@Command(
    name = "backup",
    description = {
      "Takes a backup of a running cluster. A full backup uploads the data files that the destination does not have yet. An incremental backup (delta) uploads only the Raft log entries since the newest backup, and becomes a full backup if files of its chain are missing.",
      "It reads from the most up-to-date follower, and needs the root role. It reads ETCDCTL_ENDPOINTS and the other variables, unless the flags describe another cluster or have their own credentials.",
      "To resume an interrupted backup, run the command again with the same --id. See also: backup run, backup list, backup prune, backup delete."
    })
public final class BackupCommand extends ClusterBackupCommand {
  private static final double MILLIS = 1e3;

  @Option(names = "--type", paramLabel = "TYPE", defaultValue = "full", description = "full, or delta for an incremental backup (default: ${DEFAULT-VALUE})")
  private String type;

  @Option(names = "--id", paramLabel = "NAME", description = "name of the backup (default: UTC time and type)")
  private String id;

  /**
   * @param out the result
   * @param err progress
   * @param environment where credentials come from
   * @param failPoint told what became durable
   */
  public BackupCommand(PrintStream out, PrintStream err, Map<String, String> environment, FailPoint failPoint) {
    super("backup", out, err, environment, failPoint);
  }

  @Override
  protected JsonObject run() throws IOException {
    BackupManifest.Type wanted = type();
    if (id != null && !id.matches("[A-Za-z0-9_-][A-Za-z0-9._-]{0,127}")) {
      throw new IllegalArgumentException("--id must be 1 to 128 characters of A-Z a-z 0-9 . _ - and must not start with a dot");
    }
    String grace = environment.get(FullVolumeCleanup.GRACE);
    FollowUp followUp = grace == null ? (_, _, _) -> {} : new FullVolumeCleanup(RetentionOptions.duration(FullVolumeCleanup.GRACE, grace), err);
    return take(wanted, Optional.empty(), repository -> id == null ? unusedId(repository, wanted) : id, followUp);
  }

  /** A backup of the same second, or of a clock that was ahead, would otherwise count as this one. */
  private String unusedId(Repository repository, BackupManifest.Type wanted) throws IOException {
    Instant time = now();
    while (repository.hasBackup(generatedId(time, wanted.word()))) {
      time = time.plusSeconds(1);
    }
    String name = generatedId(time, wanted.word());
    err.println("backup: taking backup " + name + "; if it is interrupted, run it again with --id " + name);
    return name;
  }

  private BackupManifest.Type type() {
    for (BackupManifest.Type candidate : BackupManifest.Type.values()) {
      if (candidate.word().equals(type)) {
        return candidate;
      }
    }
    throw new IllegalArgumentException("--type must be full or delta");
  }

  static long compressedBytes(BackupManifest manifest) {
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
    json.addProperty("version", manifest.source().release());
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
