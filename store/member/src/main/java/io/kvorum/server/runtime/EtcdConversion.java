package io.kvorum.server.runtime;

import io.kvorum.bbolt.BoltFormatException;
import io.kvorum.files.FailPoint;
import io.kvorum.mvcc.MvccOptions;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.VolumeBudget;
import io.kvorum.mvcc.WorkStep;
import io.kvorum.mvcc.store.VersionedStore;
import io.kvorum.raft.log.LogOptions;
import io.kvorum.raft.log.SegmentedLog;
import io.kvorum.server.apply.Alarms;
import io.kvorum.server.apply.Machine;
import io.kvorum.server.apply.WaitingCalls;
import io.kvorum.server.auth.AuthState;
import io.kvorum.server.cluster.Genesis;
import io.kvorum.server.cluster.MemberIds;
import io.kvorum.server.cluster.Members;
import io.kvorum.server.config.ServerConfig;
import io.kvorum.server.kernel.WorkProgress;
import io.kvorum.server.kernel.WorkProgress.Activity;
import io.kvorum.server.lease.Lessor;
import io.kvorum.server.logging.Log;
import io.kvorum.server.migrate.EtcdImport;
import io.kvorum.server.migrate.EtcdLogImport;
import io.kvorum.server.migrate.EtcdMemberState;
import io.kvorum.server.migrate.EtcdV2Keys;
import io.kvorum.server.migrate.EtcdWal;
import io.kvorum.server.migrate.EtcdWalDirectory;
import io.kvorum.server.migrate.Progress;
import io.kvorum.server.migrate.RefusedFileException;
import io.kvorum.server.migrate.SnapshotFile;
import io.kvorum.server.runtime.directory.ConversionFiles;
import io.kvorum.server.runtime.directory.DataDirectory;
import io.kvorum.server.runtime.directory.StartException;
import io.kvorum.server.runtime.directory.WalBudget;
import io.kvorum.server.runtime.directory.WalLocation;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.ToLongFunction;

/**
 * Converts the data directory of a stopped etcd member into that of the same Kvorum member. The
 * Raft state is kept as it is, so an ordinary election settles which entries are committed.
 *
 * <ol>
 *   <li>etcd's WAL is locked, which fails while etcd runs on it.
 *   <li>The WAL is verified, and the database is checked against it. There must be no v2 keys.
 *   <li>The output of {@code etcdutl snapshot restore} must have the members that the flags expect.
 *   <li>No other member may still run etcd, and there must be space for a second copy.
 *   <li>The database becomes a checkpoint at the index that it has applied.
 *   <li>The later entries become the log. They are also applied on trial, which is not stored.
 *   <li>The new files replace etcd's ({@link ConversionFiles}).
 * </ol>
 *
 * <p>A refusal in any step but the last leaves the directory as it was.
 */
public final class EtcdConversion {
  private static final Log LOG = Log.of(EtcdConversion.class);

  /** Refuses the start if the member could not run, or if etcd responds at one of the URLs. */
  @FunctionalInterface
  interface PeerCheck {
    void requireStartable(List<String> peerUrls) throws StartException;
  }

  private final ServerConfig config;
  private final ConversionFiles files;
  private final PeerCheck peers;
  private final ToLongFunction<Path> freeBytes;
  private final FailPoint failPoint;
  private final WorkProgress progress;

  EtcdConversion(
      ServerConfig config,
      PeerCheck peers,
      ToLongFunction<Path> freeBytes,
      FailPoint failPoint,
      WorkProgress progress)
      throws IOException {
    this.progress = progress;
    this.config = config;
    this.files = new ConversionFiles(config.dataDir(), WalLocation.of(config), failPoint);
    this.peers = peers;
    this.freeBytes = freeBytes;
    this.failPoint = failPoint;
  }

  /** Converts the directory, or finishes an interrupted conversion. Other directories are left. */
  void runIfNeeded() throws IOException, StartException, DataDirectory.RefusedException {
    if (files.isInterrupted()) {
      LOG.info("finishing an interrupted conversion", "data-dir", config.dataDir().toString());
      files.finish();
    } else if (files.holdsOnlyEtcd()) {
      progress.enter(Activity.CONVERTING);
      convert();
      progress.leave(Activity.CONVERTING);
    }
    if (Files.exists(files.member().resolve(ConversionFiles.UNVERIFIED))) {
      LOG.warn(
          "converted the data directory of etcd; to go back, stop all members, run the command on"
              + " each, and start etcd, which will lack the writes that Kvorum has accepted",
          "etcd-files",
          files.setAside(),
          "command",
          files.rollbackCommand());
    }
  }

  private void convert() throws IOException, StartException, DataDirectory.RefusedException {
    try (EtcdWalDirectory locked = EtcdWalDirectory.lock(files.etcdWal())) {
      files.requireMovable();
      try {
        files.discard();
        files.commit(stage(EtcdWal.read(locked)));
      } catch (IOException | RuntimeException failed) {
        if (!files.isInterrupted()) {
          files.discard();
        }
        throw failed;
      }
      files.finish();
    } catch (AccessDeniedException denied) {
      throw denied;
    } catch (IOException | RuntimeException failed) {
      throw refusal(failed);
    }
  }

  private StartException refusal(Exception cause) throws IOException {
    boolean explained =
        cause instanceof RefusedFileException || cause instanceof BoltFormatException;
    return new StartException(
        "cannot convert the data directory of etcd",
        config.dataDir()
            + ": "
            + (explained ? cause.getMessage() : cause.toString())
            + (files.isInterrupted()
                ? ". The next start continues the conversion"
                : ". Nothing was changed (docs/migration.md)"));
  }

  private Genesis stage(EtcdWal wal) throws IOException, StartException {
    // This comes first, because other refusals recommend a snapshot, which lacks these keys too.
    if (!config.cluster().dropV2Keys()) {
      EtcdV2Keys.read(files.snap(), wal).requireNone();
    }
    EtcdMemberState state = EtcdMemberState.read(files.snap(), wal);
    var contacts = List.copyOf(Members.viewOf(state.cluster()).members().values());
    Genesis genesis = new Genesis(wal.clusterId(), wal.memberId(), List.of(), contacts);
    if (wal.isFreshlyRestored()) {
      RestoredMembership.check(config, genesis);
      ForcedCluster.refuseAfterRestore(config, genesis);
      genesis = genesis.withInitialState(Genesis.RESTORED_BY_ETCDUTL);
    }
    peers.requireStartable(
        contacts.stream()
            .filter(member -> member.id() != wal.memberId())
            .flatMap(member -> member.peerUrls().stream())
            .toList());
    requireSpace(files.member(), state.databaseBytes(), freeBytes);
    requireSpace(files.etcdWal(), 0, freeBytes);
    LOG.info(
        "converting the data directory of etcd",
        "data-dir",
        config.dataDir().toString(),
        "storage-version",
        state.version(),
        "cluster-id",
        MemberIds.hex(wal.clusterId()),
        "local-member-id",
        MemberIds.hex(wal.memberId()),
        "applied-index",
        state.index(),
        "commit-index",
        wal.hardState().commit(),
        "last-index",
        wal.lastIndex(),
        "term",
        wal.hardState().term());
    files.stage();
    importStore(state);
    failPoint.reached("convert.step");
    importLog(wal, state, genesis);
    // A member that began without its reserve would reject every write.
    requireSpace(files.member(), 0, freeBytes);
    state.requireUnchanged();
    return genesis;
  }

  /** Refuses a volume that has no space for this much data and for a member's reserve. */
  public static void requireSpace(Path directory, long dataBytes, ToLongFunction<Path> freeBytes)
      throws RefusedFileException {
    VolumeBudget volume = VolumeBudget.of(directory);
    long needed = dataBytes + volume.reserveBytes();
    long free = freeBytes.applyAsLong(directory);
    if (volume.totalBytes() > 0 && free < needed) {
      throw new RefusedFileException(
          "too little disk space: %s has %s free, but needs %s, because etcd's files are kept; free some space, or shrink the database with etcdutl defrag"
              .formatted(directory, Progress.size(free), Progress.size(needed)));
    }
  }

  private void importStore(EtcdMemberState state) throws IOException {
    EtcdImport work =
        new EtcdImport(new LoggedProgress(), System::nanoTime, true, auth -> auth, progress);
    try (SnapshotFile database = SnapshotFile.open(state.database())) {
      EtcdImport.Result result =
          work.run(database, state.cluster(), files.stagedStore(), state.index(), state.term());
      LOG.info(
          "imported the database of etcd",
          "revision",
          result.revision(),
          "compact-revision",
          result.compactRevision(),
          "hash",
          Integer.toUnsignedLong(result.hash()),
          "keys",
          result.keys(),
          "leases",
          result.leases(),
          "users",
          result.users());
    }
  }

  private void importLog(EtcdWal wal, EtcdMemberState state, Genesis genesis) throws IOException {
    try (MvccStore store =
            VersionedStore.open(files.stagedStore(), MvccOptions.DEFAULT.reportingTo(progress));
        SegmentedLog log =
            WalBudget.open(files.stagedLog(), LogOptions.defaults(), files.stagedStore(), store)) {
      Members members = new Members(genesis);
      var trial =
          new Machine.Parts(
              store, new Lessor(System::nanoTime), members, new Alarms(), new AuthState());
      Machine machine = new Machine(trial, WaitingCalls.NONE, List.of());
      progress.begin(WorkStep.APPLY, 0);
      new EtcdLogImport(
              wal, state, config.cluster().maxLearners(), config.limits().minLeaseTtlSeconds())
          .run(
              log,
              trial,
              entry -> {
                Replay.apply(machine, members, entry);
                machine.endBatch(entry.index());
              });
    }
  }

  /** Logs the lines that an import would print on a terminal. */
  private static final class LoggedProgress extends PrintStream {
    LoggedProgress() {
      super(OutputStream.nullOutputStream());
    }

    @Override
    public void println(String line) {
      LOG.info("converting the database of etcd", "progress", line);
    }
  }
}
