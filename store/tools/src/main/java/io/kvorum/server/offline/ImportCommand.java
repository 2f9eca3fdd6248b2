package io.kvorum.server.offline;

import io.kvorum.client.PasswordFile;
import io.kvorum.mvcc.WorkListener;
import io.kvorum.mvcc.WorkStep;
import io.kvorum.protocol.internal.MachineState;
import io.kvorum.server.auth.RootPassword;
import io.kvorum.server.backup.BucketOptions;
import io.kvorum.server.backup.DiskFullErrors;
import io.kvorum.server.backup.InputAdvice;
import io.kvorum.server.backup.repository.BackupException;
import io.kvorum.server.backup.repository.ObjectStore;
import io.kvorum.server.backup.repository.cloud.Destination;
import io.kvorum.server.cli.OutputOptions;
import io.kvorum.server.cluster.BootstrapException;
import io.kvorum.server.cluster.Genesis;
import io.kvorum.server.cluster.GenesisFile;
import io.kvorum.server.cluster.MemberIds;
import io.kvorum.server.cluster.Members;
import io.kvorum.server.config.ServerConfig;
import io.kvorum.server.kernel.WorkProgress.Activity;
import io.kvorum.server.migrate.EtcdImport;
import io.kvorum.server.migrate.EtcdV2Keys;
import io.kvorum.server.migrate.EtcdWal;
import io.kvorum.server.migrate.EtcdWalDirectory;
import io.kvorum.server.migrate.RefusedFileException;
import io.kvorum.server.migrate.SnapshotFile;
import io.kvorum.server.runtime.ProgressPorts;
import io.kvorum.server.runtime.directory.DataDirectory;
import io.kvorum.server.runtime.directory.StagedDirectory;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * {@code kvorum import}: makes a new member's data directory from an etcd snapshot, as {@code etcdutl snapshot restore} does for etcd. Run it for each member of the new cluster, with
 * the same file.
 */
@Command(
    name = "import",
    description = "Creates a new member's data directory from an etcd snapshot, with its history, leases, users and roles. Run it for each member, with the same file.")
public final class ImportCommand implements Callable<Integer> {
  @Parameters(paramLabel = "FILE", description = "a snapshot from \"etcdctl snapshot save\": a path, file:///path, s3://bucket/key, gs://bucket/key or azblob://container/key")
  private String file;

  @Mixin private NewMemberOptions member;

  @Option(names = "--skip-hash-check", description = "accept a file whose integrity hash is wrong or missing, such as member/snap/db of a cleanly stopped etcd")
  private boolean skipHashCheck;

  @Mixin private RevisionOptions revisions;

  @Option(names = "--root-password-file", paramLabel = "FILE", description = "file with a new password for the user root, if the snapshot has this user (default: keep the password)")
  private Path rootPasswordFile;

  @Option(names = "--skip-existing", description = "succeed without a change if the data directory already belongs to this member of this cluster")
  private boolean skipExisting;

  @Option(names = "--drop-v2-keys", description = "import member/snap/db although its data directory has keys of etcd's v2 API, which are not imported")
  private boolean dropV2Keys;

  @Mixin private BucketOptions bucket;

  @Mixin private OutputOptions output;

  private final PrintStream out;
  private final PrintStream err;
  private final Map<String, String> environment;

  /** @param environment where the credentials of a bucket come from */
  public ImportCommand(PrintStream out, PrintStream err, Map<String, String> environment) {
    this.out = out;
    this.err = err;
    this.environment = environment;
  }

  @Override
  public Integer call() throws IOException, DataDirectory.RefusedException, BootstrapException {
    ServerConfig config;
    MachineState due;
    try {
      due = revisions.due(false);
      config = member.config();
    } catch (IllegalArgumentException refused) {
      err.println("import: " + refused.getMessage());
      return 1;
    }
    Genesis genesis = NewMemberOptions.genesis(config);
    Genesis existing = skipExisting ? new GenesisFile(config.dataDir().resolve("member")).read() : null;
    if (existing != null && existing.clusterId() == genesis.clusterId() && existing.memberId() == genesis.memberId()) {
      err.println("import: " + config.dataDir() + " already belongs to this member; nothing was done");
      out.print(output.isJson() ? "{\"skipped\":true}\n" : "");
      return 0;
    }
    boolean remote = file.startsWith("s3://") || file.startsWith("gs://") || file.startsWith("azblob://");
    Path local = file.startsWith("file://") ? Destination.localPath(file).orElse(Path.of(file)) : Path.of(file);
    InputAdvice advice = new InputAdvice(InputAdvice.Wanted.SNAPSHOT, member.flags());
    Optional<String> wrong = remote ? Optional.empty() : advice.about(local);
    if (wrong.isPresent()) {
      err.println("import: " + wrong.get());
      return 1;
    }
    MachineState.Builder state = due.toBuilder();
    new Members(genesis).save(state);
    EtcdImport.AuthChange authChange = authChange(genesis);
    try (ProgressPorts ports = ProgressPorts.ofCommand(Activity.RESTORING, environment);
        StagedDirectory staged = StagedDirectory.create(config.dataDir())) {
      EtcdImport work = new EtcdImport(err, System::nanoTime, skipHashCheck, authChange, ports.progress());
      Path copy = staged.received().resolve("snapshot.db");
      if (remote) {
        download(copy, config.dataDir(), ports.progress());
      }
      EtcdImport.Result result;
      try (SnapshotFile source = SnapshotFile.open(remote ? copy : local)) {
        if (!source.hasDigest()) {
          err.println("import: warning: " + file + " has no digest; if etcd was running or was killed, its last writes may be missing");
          if (!remote && !dropV2Keys) {
            requireNoV2Keys(local.toAbsolutePath().getParent());
          }
        }
        try {
          result = work.run(source, state.build(), staged.store());
        } catch (IOException failed) {
          throw DiskFullErrors.explain(failed, config.dataDir(), "the import", DiskFullErrors.restoredBytes(source.size()), "--data-dir");
        }
      }
      Files.deleteIfExists(copy);
      staged.finish(genesis.withInitialState(InitialState.digest(staged.store(), result.hash())));
      tell(result, config, genesis);
      err.println("import: " + RevisionOptions.describe(due));
      return 0;
    } catch (RefusedFileException | BackupException | IllegalArgumentException refused) {
      boolean examine = remote && !(refused instanceof BackupException);
      Optional<String> found = examine ? bucketAdvice(advice) : Optional.empty();
      err.println("import: " + found.orElse(refused.getMessage() + "; nothing was imported"));
      return 1;
    }
  }

  /** It costs requests, so it is asked for only after a failure. */
  private Optional<String> bucketAdvice(InputAdvice advice) {
    try {
      return advice.about(file, bucket.with(environment), bucket.flags());
    } catch (IllegalArgumentException wrongOptions) {
      return Optional.empty();
    }
  }

  /** A damaged WAL is a reason to import the database alone, so it causes only a warning. */
  private void requireNoV2Keys(Path snap) throws RefusedFileException {
    if (!snap.endsWith("member/snap")) {
      return;
    }
    EtcdV2Keys keys;
    try (EtcdWalDirectory wal = EtcdWalDirectory.lock(snap.resolveSibling("wal"))) {
      keys = EtcdV2Keys.read(snap, EtcdWal.read(wal));
    } catch (IOException unreadable) {
      err.println("import: warning: cannot check for keys of etcd's v2 API, which are not imported: " + unreadable.getMessage());
      return;
    }
    keys.requireNone();
  }

  private EtcdImport.AuthChange authChange(Genesis genesis) throws IOException {
    if (rootPasswordFile == null) {
      return auth -> auth;
    }
    String password = new PasswordFile(rootPasswordFile).read();
    return auth -> RootPassword.set(auth, password, genesis.clusterId());
  }

  /** The snapshot is read out of order, so it needs a local copy. */
  private void download(Path copy, Path dataDir, WorkListener work) throws IOException {
    int slash = file.lastIndexOf('/');
    String name = file.substring(slash + 1);
    try (ObjectStore store = Destination.parse(file.substring(0, slash), bucket.with(environment))) {
      long size = store.find(name).orElseThrow(() -> new RefusedFileException(file + " does not exist")).bytes();
      err.println("import: downloading " + file);
      try (InputStream in = store.open(name)) {
        Files.createDirectories(copy.getParent());
        work.begin(WorkStep.DOWNLOAD, size);
        try (OutputStream local = Files.newOutputStream(copy)) {
          byte[] buffer = new byte[256 << 10];
          for (int length = in.read(buffer); length >= 0; length = in.read(buffer)) {
            local.write(buffer, 0, length);
            work.advance(WorkStep.DOWNLOAD, length);
          }
        }
      } catch (IOException failed) {
        throw DiskFullErrors.explain(failed, dataDir, "the import", size + DiskFullErrors.restoredBytes(size), "--data-dir");
      }
    }
  }

  private void tell(EtcdImport.Result result, ServerConfig config, Genesis genesis) {
    String memberId = MemberIds.hex(genesis.memberId());
    String clusterId = MemberIds.hex(genesis.clusterId());
    long hash = Integer.toUnsignedLong(result.hash());
    String text =
        "imported %s into %s: member %s of cluster %s%n".formatted(file, config.dataDir(), memberId, clusterId)
            + "%d keys, %d puts and %d deletions of history, %d leases%n".formatted(result.keys(), result.puts(), result.deletions(), result.leases())
            + "%d users and %d roles, authentication %s%n".formatted(result.users(), result.roles(), result.authEnabled() ? "on" : "off")
            + "revision %d, %s, content hash (HashKV) %d".formatted(result.revision(), result.compactRevision() < 0 ? "never compacted" : "compacted at " + result.compactRevision(), hash);
    out.println(output.either(text, Map.of("memberID", memberId, "clusterID", clusterId, "keys", result.keys(), "revision", result.revision(), "contentHash", hash)));
  }
}
