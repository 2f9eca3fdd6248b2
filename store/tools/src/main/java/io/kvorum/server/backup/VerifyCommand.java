package io.kvorum.server.backup;

import com.google.gson.JsonObject;
import io.kvorum.server.backup.repository.BackupException;
import io.kvorum.server.backup.repository.BackupException.Reason;
import io.kvorum.server.backup.repository.BackupManifest;
import io.kvorum.server.backup.repository.Chain;
import io.kvorum.server.backup.repository.ObjectReference;
import io.kvorum.server.backup.repository.Repository;
import io.kvorum.server.base.ScratchDirectory;
import io.kvorum.server.migrate.Progress;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code kvorum verify}: proves a backup by restoring it into a scratch folder and comparing the content hash with what the live member told. */
@Command(
    name = "verify",
    description = "Restores a backup into a temporary directory and compares its content hash with the one that the member computed during the backup. The exit code is 4 if they differ or a file is damaged.")
public final class VerifyCommand extends RepositoryCommand {
  private static final double NANOS = 1e9;

  @Option(names = "--id", paramLabel = "NAME", description = "name of the backup; the backups that it depends on are checked too")
  private String id;

  @Option(names = "--latest", description = "verify the backup that restore --latest would choose")
  private boolean latest;

  @Option(names = "--cluster", paramLabel = "ID", description = "cluster id or history id, as backup list shows it; needed with --latest if the destination holds several clusters' backups")
  private String cluster;

  @Option(names = "--checksums-only", description = "only read all files and compare their checksums, without restoring")
  private boolean checksumsOnly;

  @Option(names = "--scratch", paramLabel = "DIR", description = "directory for temporary files, with space for a member's data files (default: the system's temporary directory)")
  private Path scratch = Path.of(System.getProperty("java.io.tmpdir"));

  /** @param environment where credentials come from */
  public VerifyCommand(PrintStream out, PrintStream err, Map<String, String> environment) {
    super("verify", out, err, environment);
  }

  @Override
  protected JsonObject run() throws IOException {
    long began = System.nanoTime();
    try (Repository repository = destination.read(environment)) {
      Selection selection = Selection.of(repository, destination.backupId(id, latest), latest, cluster, 0, null, err);
      String verified = selection.chain().last().id();
      JsonObject json = new JsonObject();
      json.addProperty("id", verified);
      json.addProperty("unreadableManifests", selection.unreadableManifests());
      if (checksumsOnly) {
        long bytes = read(repository, selection.chain());
        json.addProperty("bytes", bytes);
        tell("all %d bytes of backup %s and of the backups that it depends on have the right checksums", bytes, verified);
        if (!selection.chain().isOneHistory()) {
          err.println("verify: warning: the chain has deltas without a history id; only verify without --checksums-only proves that they belong together");
        }
      } else {
        tell("%s", restore(repository, selection, scratch, err, json));
      }
      try {
        repository.forgetDamage(selection.chain());
      } catch (BackupException readOnly) {
        err.println("verify: warning: the backup is intact, but backup list still marks it as broken: " + readOnly.getMessage());
      }
      json.addProperty("seconds", (System.nanoTime() - began) / NANOS);
      return json;
    }
  }

  /** Verifies by restoring, adds the result to the JSON object, and returns it as a line for people. */
  static String restore(Repository repository, Selection selection, Path scratch, PrintStream err, JsonObject json) throws IOException {
    String verified = selection.chain().last().id();
    try (ScratchDirectory temporary = ScratchDirectory.create(scratch, "verify", err)) {
      Path directory = temporary.directory();
      Restoring.Restored restored = new Restoring(repository, selection.chain(), selection.target(), err).run(directory.resolve("store"), directory.resolve("received"));
      BackupManifest.ContentHash expected = selection.chain().last().manifest().contentHash();
      if (!restored.compared()) {
        throw new BackupException(Reason.HASH_MISMATCH, "the log of backup " + verified + " ends too early, at index " + restored.index());
      }
      json.addProperty("restoredRevision", restored.revision());
      json.addProperty("contentHash", Integer.toUnsignedLong(restored.hash().hash()));
      json.addProperty("expectedContentHash", expected.hash());
      json.addProperty("hashMatched", true);
      return "backup %s was restored to revision %d; its content hash (HashKV) %d equals the member's".formatted(verified, restored.revision(), expected.hash());
    } catch (IOException failed) {
      throw DiskFullErrors.explain(failed, scratch, selection.chain(), "--scratch");
    }
  }

  private long read(Repository repository, Chain chain) throws IOException {
    List<ObjectReference> objects = chain.backups().stream().flatMap(backup -> backup.manifest().objects().stream()).toList();
    long bytes = objects.stream().mapToLong(ObjectReference::bytes).sum();
    Progress progress = Progress.unattended(err, "checking", bytes, System::nanoTime);
    repository.readInParallel(objects, object -> read(repository, object, progress));
    progress.end();
    return bytes;
  }

  private static void read(Repository repository, ObjectReference object, Progress progress) throws IOException {
    byte[] buffer = new byte[256 << 10];
    try (InputStream in = Restoring.open(repository, object)) {
      for (int length = in.read(buffer); length >= 0; length = in.read(buffer)) {
        progress.advance(length);
      }
    }
  }
}
