package io.kvorum.server.backup;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import io.kvorum.mvcc.FailPoint;
import io.kvorum.server.backup.repository.BackupManifest;
import io.kvorum.server.backup.repository.Defect;
import io.kvorum.server.backup.repository.EncryptionKey;
import io.kvorum.server.backup.repository.ObjectStore;
import io.kvorum.server.backup.repository.PublishedBackup;
import io.kvorum.server.backup.repository.Repository;
import java.io.IOException;
import java.io.PrintStream;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine.Command;

/** {@code kvorum backup list}. */
@Command(name = "list", description = "Lists the backups in a destination, oldest first, and marks those whose files are missing or damaged. The encryption key is optional; with it, the command also verifies that the manifests are authentic.")
public final class BackupListCommand extends RepositoryCommand {
  /** @param environment where credentials come from */
  public BackupListCommand(PrintStream out, PrintStream err, Map<String, String> environment) {
    super("backup list", out, err, environment);
  }

  @Override
  protected JsonObject run() throws IOException {
    ObjectStore objects = destination.open(environment, FailPoint.NONE);
    Optional<EncryptionKey> key = destination.key();
    try (Repository repository =
        key.isPresent() ? Repository.open(objects, key, destination.settings(FailPoint.NONE)) : Repository.manage(objects, destination.settings(FailPoint.NONE))) {
      Repository.Listing listing = repository.backups();
      listing.warnings().forEach(warning -> err.println("backup list: " + warning));
      List<String> deferred = repository.deferredDeletions();
      Map<String, Defect> broken = repository.broken(listing.backups());
      if (result.forPeople() && !listing.backups().isEmpty()) {
        // Scripts take each line of standard output for a backup.
        err.printf("%-" + listing.backups().getFirst().id().length() + "s  TYPE  %-30s  RESTORABLE REVISIONS AND TIMES, SIZE, SOURCE%n", "ID", "COMPLETED");
      }
      JsonArray backups = new JsonArray();
      for (PublishedBackup backup : listing.backups()) {
        JsonObject entry = BackupCommand.json(backup);
        backups.add(entry);
        Optional<String> problem = Optional.ofNullable(broken.get(backup.id())).map(Defect::text);
        problem.ifPresent(why -> entry.addProperty("broken", why));
        tell(backup.manifest(), problem);
        if (deferred.contains(backup.id())) {
          entry.addProperty("deferred", true);
          tell("  is deleted after its lock has ended");
        }
      }
      JsonObject json = new JsonObject();
      json.add("backups", backups);
      json.addProperty("brokenBackups", broken.size());
      json.addProperty("unreadableManifests", listing.damaged().size());
      if (!broken.isEmpty()) {
        err.println("backup list: warning: " + broken.size() + " of " + RetentionOptions.count(backups.size(), "backup") + " cannot be restored; take a new backup" + BackupRun.adviceIfMissing(broken.values()));
      }
      // Tells the operator that `kvorum backup` of this image refuses another cluster's repository. It comes last, because Kubernetes keeps the end of a long result.
      json.addProperty("guardsRepository", true);
      return json;
    }
  }

  private void tell(BackupManifest manifest, Optional<String> problem) {
    String previous = manifest.previous().map(before -> "  follows " + before.id()).orElse("");
    String history = manifest.source().history().map(known -> "  history " + known.id()).orElse("");
    tell(
        "%s  %s  %s  revisions %d to %d, %s to %s  %d bytes, %d new  cluster %s%s%s%s", manifest.id(), manifest.type().word(), manifest.completedAt(), manifest.span().fromRevision(),
        manifest.span().toRevision(), manifest.span().fromTime(), manifest.span().toTime(), manifest.bytes(), manifest.newBytes(), manifest.source().clusterId(), history, previous,
        problem.map(why -> "  BROKEN: " + why).orElse(""));
  }
}
