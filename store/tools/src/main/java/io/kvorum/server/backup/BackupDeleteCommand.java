package io.kvorum.server.backup;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import io.kvorum.files.FailPoint;
import io.kvorum.server.backup.repository.ContentCorruptException;
import io.kvorum.server.backup.repository.PublishedBackup;
import io.kvorum.server.backup.repository.Repository;
import java.io.IOException;
import java.io.PrintStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code kvorum backup delete}. */
@Command(name = "delete", description = "Deletes a backup. It also deletes the files that no backup refers to, once they are older than the grace period.")
public final class BackupDeleteCommand extends RepositoryCommand {
  @Option(names = "--id", paramLabel = "NAME", required = true, description = "name of the backup to delete")
  private String id;

  @Option(names = "--cascade", description = "also delete the backups that depend on it; without this option, a backup that others depend on is not deleted")
  private boolean cascade;

  @Option(names = "--grace", paramLabel = "DURATION", defaultValue = "24h", description = "how long to keep files that no backup refers to, because a running or interrupted backup may still need them (default: ${DEFAULT-VALUE})")
  private String grace;

  private final FailPoint failPoint;

  /** @param environment where credentials come from */
  public BackupDeleteCommand(PrintStream out, PrintStream err, Map<String, String> environment, FailPoint failPoint) {
    super("backup delete", out, err, environment);
    this.failPoint = failPoint;
  }

  @Override
  protected JsonObject run() throws IOException {
    Duration period = RetentionOptions.duration("--grace", grace);
    try (Repository repository = Repository.manage(destination.openForWriting(environment, failPoint), destination.settings(failPoint))) {
      List<String> deleted = new ArrayList<>(delete(repository, period));
      Repository.Collected collected = collect(repository, period);
      boolean deferred = !deleted.contains(id) && repository.hasBackup(id);
      if (deferred) {
        tell("the storage still locks backup %s; a later backup delete in this destination removes it once the lock has ended", id);
      } else if (!deleted.contains(id)) {
        deleted.add(id);
      }
      tell("deleted %s", deleted.isEmpty() ? "no backup" : String.join(", ", deleted));
      JsonObject json = new JsonObject();
      json.addProperty("id", id);
      JsonArray ids = new JsonArray();
      deleted.forEach(ids::add);
      json.add("deleted", ids);
      json.addProperty("deferred", deferred);
      RetentionOptions.report(collected, "deleted ", line -> tell("%s", line), json);
      return json;
    }
  }

  /** The operator limits a cascade to its own deltas. It uses a variable, because older releases would refuse an option. */
  private List<String> delete(Repository repository, Duration period) throws IOException {
    String prefix = environment.get("KVORUM_BACKUP_CASCADE_PREFIX");
    if (!cascade || prefix == null) {
      return repository.delete(id, cascade, period);
    }
    Stream<PublishedBackup> own = repository.backups().backups().stream().filter(backup -> Stream.of(prefix.split(",")).anyMatch(backup.id()::startsWith) || backup.isClosing());
    return repository.deleteChain(id, own.map(PublishedBackup::id).collect(Collectors.toSet()), period);
  }

  /** The backup is already deleted, so another unreadable manifest only postpones the garbage collection. */
  private Repository.Collected collect(Repository repository, Duration period) throws IOException {
    try {
      return repository.collect(period);
    } catch (ContentCorruptException unreadable) {
      err.println("backup delete: warning: " + unreadable.getMessage());
      return new Repository.Collected(0, 0, 0, 0, now());
    }
  }
}
