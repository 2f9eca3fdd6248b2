package io.kvorum.server.offline;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.kvorum.client.PasswordFile;
import io.kvorum.client.PointInTime;
import io.kvorum.client.TextFile;
import io.kvorum.files.CheckedFiles;
import io.kvorum.protocol.internal.MachineState;
import io.kvorum.server.auth.RootPassword;
import io.kvorum.server.backup.DiskFullErrors;
import io.kvorum.server.backup.ForkCheck;
import io.kvorum.server.backup.InputAdvice;
import io.kvorum.server.backup.RepositoryCommand;
import io.kvorum.server.backup.Restoring;
import io.kvorum.server.backup.Selection;
import io.kvorum.server.backup.TimeCheck;
import io.kvorum.server.backup.repository.Repository;
import io.kvorum.server.backup.repository.Target;
import io.kvorum.server.cluster.BootstrapException;
import io.kvorum.server.cluster.Genesis;
import io.kvorum.server.cluster.MemberIds;
import io.kvorum.server.config.ServerConfig;
import io.kvorum.server.kernel.WorkProgress.Activity;
import io.kvorum.server.runtime.ProgressPorts;
import io.kvorum.server.runtime.directory.DataDirectory;
import io.kvorum.server.runtime.directory.Directories;
import io.kvorum.server.runtime.directory.StagedDirectory;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * {@code kvorum restore}: makes a new member's data directory from backups, with a new identity. Run it for each member with the same arguments but its own name, or once, and let the others
 * join. Run again where it has been carried out with the same arguments already, it does nothing.
 */
@Command(
    name = "restore",
    description = {
      "Creates a new member's data directory from a backup. For point-in-time recovery, add --revision or --time.",
      "Run it for each member of the new cluster with the same arguments except --name and --initial-advertise-peer-urls, or run it for one member and let the others join."
    })
public final class RestoreCommand extends RepositoryCommand {
  private static final String NOTE = "restored";

  /** An init container sets this, because it repeats its command while newer backups appear. */
  private static final String ONCE = "KVORUM_RESTORE_ONCE";

  @Option(names = "--id", paramLabel = "NAME", description = "the backup to restore; the backups that it depends on are read too")
  private String id;

  @Option(names = "--latest", description = "restore the newest backup; --revision and --time imply this flag, and choose the newest backups that contain that state")
  private boolean latest;

  @Option(names = "--cluster", paramLabel = "ID", description = "cluster id or history id, as backup list shows it; needed without --id if the destination holds several clusters' backups")
  private String cluster;

  @Option(names = "--revision", paramLabel = "REVISION", defaultValue = "0", description = "restore the state as of this revision")
  private long revision;

  @Option(names = "--time", paramLabel = "TIME", description = "restore the state as of this time on the leader's clock: " + PointInTime.FORMS)
  private String time;

  @Mixin private RevisionOptions revisions;

  @Mixin private NewMemberOptions member;

  @Option(names = "--root-password-file", paramLabel = "FILE", description = "file with a new password for the user root, if the backup has this user (default: keep the password)")
  private Path rootPasswordFile;

  @Option(names = "--wal-dir", paramLabel = "DIR", description = "the new member's WAL directory, which must be empty")
  private Path walDir;

  /** @param environment where credentials come from */
  public RestoreCommand(PrintStream out, PrintStream err, Map<String, String> environment) {
    super("restore", out, err, environment);
  }

  @Override
  public InputAdvice advice() {
    return new InputAdvice(InputAdvice.Wanted.REPOSITORY, member.flags());
  }

  @Override
  protected JsonObject run() throws IOException {
    MachineState due = revisions.due(true);
    id = destination.backupId(id, latest);
    ServerConfig config = member.config();
    walDir = walDir == null ? config.walDir() : walDir;
    try {
      Genesis genesis = NewMemberOptions.genesis(config);
      JsonObject done = done(config.dataDir(), asked(genesis, due));
      return done != null ? done : restore(config.dataDir(), genesis, due);
    } catch (BootstrapException wrong) {
      throw new IllegalArgumentException(wrong.getMessage());
    } catch (DataDirectory.RefusedException refused) {
      throw new IOException(refused.getMessage() + "; nothing was restored");
    }
  }

  /** What is asked for, to tell whether it has been done. */
  private String asked(Genesis genesis, MachineState due) {
    return String.join(
        " ", MemberIds.hex(genesis.clusterId()), MemberIds.hex(genesis.memberId()), id != null ? id : cluster == null ? "latest" : "latest/" + cluster, Long.toString(revision), time == null ? "-" : time,
        Long.toString(due.getDueBump()), Boolean.toString(due.getDueCompaction()));
  }

  /** The result of the run that did just this; null when there was none. */
  private JsonObject done(Path dataDir, String asked) throws IOException {
    Path note = dataDir.resolve("member").resolve(NOTE);
    if (!CheckedFiles.exists(note)) {
      return null;
    }
    String[] lines = TextFile.read(note).split("\n", 2);
    if (lines.length < 2 || !lines[0].equals(asked)) {
      return null;
    }
    JsonObject result = JsonParser.parseString(lines[1]).getAsJsonObject();
    if (id == null && revision == 0 && time == null && !Boolean.parseBoolean(environment.get(ONCE))) {
      requireStillLatest(dataDir, result.get("id").getAsString());
    }
    err.println("restore: " + dataDir + " was already restored with these options; nothing was done");
    return result;
  }

  private void requireStillLatest(Path dataDir, String restored) throws IOException {
    try (Repository repository = destination.read(environment)) {
      String newest = Selection.of(repository, id, latest, cluster, revision, time, err).chain().last().id();
      if (!newest.equals(restored)) {
        throw new IOException(dataDir + " was restored from backup " + restored + ", but the latest is now " + newest + "; nothing was changed. To get the latest, move that directory away and repeat"
            + " the command. To keep it, set " + ONCE + "=true");
      }
    }
  }

  private JsonObject restore(Path dataDir, Genesis genesis, MachineState due) throws IOException, DataDirectory.RefusedException {
    if (walDir != null && CheckedFiles.isDirectory(walDir) && Directories.hasVisibleFiles(walDir)) {
      throw new DataDirectory.RefusedException("--wal-dir " + walDir + " is not empty");
    }
    try (Repository repository = destination.read(environment)) {
      Selection selection = Selection.of(repository, id, latest, cluster, revision, time, err);
      if (selection.target() instanceof Target.AtTime at && !at.time().toString().equals(time)) {
        err.println("restore: give --time " + at.time() + " for the other members, so that all restore the same state");
      }
      err.println("restore: reading backup " + selection.chain().last().id() + " of " + selection.history().name());
      try (ProgressPorts ports = ProgressPorts.ofCommand(Activity.RESTORING, environment);
          StagedDirectory staged = StagedDirectory.create(dataDir)) {
        TimeCheck.Result checked = TimeCheck.run(repository, selection, id != null, staged.received(), err, ports.progress());
        selection = checked.selection();
        Restoring.Restored restored = new Restoring(repository, selection.chain(), selection.target(), err, ports.progress()).run(staged.store(), staged.received());
        if (id == null) {
          ForkCheck.run(repository, selection, restored.index(), err);
        }
        Restoring.found(staged.store(), withRootPassword(restored, genesis), genesis, selection.history().origin(), due);
        JsonObject json = json(selection.chain().last().id(), restored, genesis);
        json.addProperty("unreadableManifests", selection.unreadableManifests());
        checked.warning().ifPresent(warning -> json.addProperty("timeWarning", warning));
        staged.note(NOTE, asked(genesis, due) + "\n" + json);
        staged.finish(genesis.withInitialState(InitialState.digest(staged.store(), restored.hash().hash())));
        tell(dataDir, json, due);
        checked.warning().ifPresent(warning -> err.println("restore: warning: " + warning));
        return json;
      } catch (IOException failed) {
        throw DiskFullErrors.explain(failed, dataDir, selection.chain(), "--data-dir");
      }
    }
  }

  private Restoring.Restored withRootPassword(Restoring.Restored restored, Genesis genesis) throws IOException {
    if (rootPasswordFile == null) {
      return restored;
    }
    String password = new PasswordFile(rootPasswordFile).read();
    MachineState state = restored.state();
    MachineState changed = state.toBuilder().setAuth(RootPassword.set(state.getAuth(), password, genesis.clusterId())).build();
    return new Restoring.Restored(restored.revision(), restored.hash(), restored.index(), restored.compared(), changed);
  }

  private static JsonObject json(String backup, Restoring.Restored restored, Genesis genesis) {
    JsonObject json = new JsonObject();
    json.addProperty("id", backup);
    json.addProperty("restoredRevision", restored.revision());
    json.addProperty("contentHash", Integer.toUnsignedLong(restored.hash().hash()));
    json.addProperty("contentHashRevision", restored.hash().hashRevision());
    json.addProperty("contentHashCompared", restored.compared());
    json.addProperty("clusterID", MemberIds.hex(genesis.clusterId()));
    json.addProperty("memberID", MemberIds.hex(genesis.memberId()));
    return json;
  }

  private void tell(Path dataDir, JsonObject json, MachineState due) {
    err.printf(
        "restored revision %s of backup %s into %s: member %s of cluster %s; %s%n", json.get("restoredRevision"), json.get("id").getAsString(), dataDir,
        json.get("memberID").getAsString(), json.get("clusterID").getAsString(), RevisionOptions.describe(due));
  }
}
