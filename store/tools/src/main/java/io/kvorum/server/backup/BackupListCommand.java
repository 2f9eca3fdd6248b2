package io.kvorum.server.backup;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import io.kvorum.files.FailPoint;
import io.kvorum.server.backup.repository.BackupManifest;
import io.kvorum.server.backup.repository.Defect;
import io.kvorum.server.backup.repository.EncryptionKey;
import io.kvorum.server.backup.repository.HistoryBackups;
import io.kvorum.server.backup.repository.Hole;
import io.kvorum.server.backup.repository.ObjectStore;
import io.kvorum.server.backup.repository.PublishedBackup;
import io.kvorum.server.backup.repository.Repository;
import java.io.IOException;
import java.io.PrintStream;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code kvorum backup list}. */
@Command(name = "list", description = "Lists the backups in a destination, oldest first, and marks those whose files are missing or damaged. The exit code is then 4, and 3 for a hole between chains. The encryption key is optional; with it, the command also verifies that the manifests are authentic.")
public final class BackupListCommand extends RepositoryCommand {
  /** The operator uses the variable, because older releases would refuse the option. */
  private static final String CHAINS = "KVORUM_BACKUP_LIST_CHAINS";

  private static final int RECENT = 32;

  @Option(names = "--chains", description = "list only the first and last backup of each chain, and the " + RECENT + " newest backups (or set " + CHAINS + "=true)")
  private boolean chains;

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
      Map<String, Hole> holes = new HashMap<>();
      Set<String> misdated = new HashSet<>();
      Map<String, String> fullOf = new HashMap<>();
      Set<PublishedBackup> outline = new HashSet<>(listing.backups().reversed().stream().limit(RECENT).toList());
      for (HistoryBackups history : HistoryBackups.group(listing.backups())) {
        holes.putAll(history.isContinuous() ? Hole.in(history) : Map.of());
        BackupTimes.findMisdated(history, misdated);
        for (List<PublishedBackup> chain : history.chains()) {
          outline.addAll(List.of(chain.getFirst(), chain.getLast()));
          chain.stream().skip(1).filter(_ -> chain.getFirst().manifest().previous().isEmpty()).forEach(delta -> fullOf.put(delta.id(), chain.getFirst().id()));
        }
      }
      List<String> prefixes = Stream.of(environment.getOrDefault("KVORUM_BACKUP_LIST_INCLUDE", "").split(",")).filter(prefix -> !prefix.isEmpty()).toList();
      boolean all = !chains && !Boolean.parseBoolean(environment.get(CHAINS));
      for (PublishedBackup backup : listing.backups().stream().filter(each -> all || outline.contains(each) || prefixes.stream().anyMatch(each.id()::startsWith)).toList()) {
        JsonObject entry = BackupCommand.json(backup);
        backups.add(entry);
        Optional<String> problem = Optional.ofNullable(broken.get(backup.id())).map(Defect::text);
        problem.ifPresent(why -> entry.addProperty("broken", why));
        Optional.ofNullable(fullOf.get(backup.id())).ifPresent(full -> entry.addProperty("full", full));
        Optional<Hole> hole = Optional.ofNullable(holes.get(backup.id()));
        hole.ifPresent(found -> found.addTo(entry));
        Optional.of(backup.id()).filter(misdated::contains).ifPresent(_ -> entry.addProperty("wrongClock", true));
        tell(backup.manifest(), hole, misdated.contains(backup.id()), problem);
        if (deferred.contains(backup.id())) {
          entry.addProperty("deferred", true);
          tell("  is deleted after its lock has ended");
        }
      }
      JsonObject json = new JsonObject();
      json.add("backups", backups);
      json.addProperty("omittedDeltas", listing.backups().size() - backups.size());
      json.addProperty("brokenBackups", broken.size());
      json.addProperty("unreadableManifests", listing.damaged().size());
      exitWithIf(!holes.isEmpty(), ResultOptions.GAP);
      exitWithIf(!broken.isEmpty() || !listing.damaged().isEmpty(), ResultOptions.DIFFERS);
      if (!broken.isEmpty()) {
        err.println("backup list: warning: " + broken.size() + " of " + RetentionOptions.count(listing.backups().size(), "backup") + " cannot be restored; take a new backup" + BackupRun.adviceIfMissing(broken.values()));
      }
      // Tells the operator that `kvorum backup` of this image refuses another cluster's repository. It comes last, because Kubernetes keeps the end of a long result.
      json.addProperty("guardsRepository", true);
      return json;
    }
  }

  private void tell(BackupManifest manifest, Optional<Hole> hole, boolean misdated, Optional<String> problem) {
    String previous = manifest.previous().map(before -> "  follows " + before.id()).orElse("");
    String history = manifest.source().history().map(known -> "  history " + known.id()).orElse("");
    tell(
        "%s  %s  %s  revisions %d to %d, %s to %s  %d bytes, %d new  cluster %s%s%s%s", manifest.id(), manifest.type().word(), manifest.completedAt(), manifest.span().fromRevision(),
        manifest.span().toRevision(), manifest.span().fromTime(), manifest.span().toTime(), manifest.bytes(), manifest.newBytes(), manifest.source().clusterId(), history, previous,
        hole.map(found -> "  HOLE: " + found.text()).orElse("") + (misdated ? "  WRONG CLOCK: some of these times may need --revision" : "") + problem.map(why -> "  BROKEN: " + why).orElse(""));
  }
}
