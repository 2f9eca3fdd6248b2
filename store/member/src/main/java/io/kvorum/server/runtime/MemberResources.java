package io.kvorum.server.runtime;

import io.kvorum.mvcc.MvccOptions;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.WorkStep;
import io.kvorum.raft.log.LogOptions;
import io.kvorum.raft.log.SegmentedLog;
import io.kvorum.server.base.MemoryShares;
import io.kvorum.server.base.ProcessLimits;
import io.kvorum.server.cluster.Genesis;
import io.kvorum.server.config.ServerConfig;
import io.kvorum.server.duty.DutyClock;
import io.kvorum.server.kernel.WorkProgress;
import io.kvorum.server.logging.Log;
import io.kvorum.server.maintenance.RepairLog;
import io.kvorum.server.runtime.directory.DataDirectory;
import io.kvorum.server.runtime.directory.ForceGuard;
import io.kvorum.server.runtime.directory.SetAsideTrimmer;
import io.kvorum.server.runtime.directory.StartException;
import io.kvorum.server.runtime.directory.StoreDamagedException;
import io.kvorum.server.runtime.directory.StoreIdentity;
import io.kvorum.server.runtime.directory.StoreOpener;
import io.kvorum.server.runtime.directory.StoreRepairs;
import io.kvorum.server.runtime.directory.WalBudget;
import io.kvorum.server.runtime.directory.WalDamage;
import io.kvorum.server.share.HeapBudget;
import io.kvorum.server.share.Ledger;
import java.io.IOException;
import java.util.Optional;
import java.util.Random;

/** The files and threads that a member opens before it is composed. */
record MemberResources(
    DataDirectory directory,
    Threads threads,
    MvccStore store,
    SegmentedLog log,
    DiskMeter disk,
    HaltingFailPoint failPoint,
    Telemetry telemetry,
    Ledger ledger,
    WorkProgress progress,
    RepairLog repairs,
    StoreRepairs storeRepairs) {
  private static final Log LOG = Log.of(Member.class);

  /** Opens all of them, or none. Damage that ended the last run is repaired meanwhile. */
  static MemberResources open(
      ServerConfig config,
      DataDirectory directory,
      Genesis genesis,
      PeerNetwork network,
      WorkProgress progress,
      RepairLog repairs,
      Optional<StoreDamagedException> earlier,
      DutyClock clock)
      throws StartException, IOException {
    HaltingFailPoint failPoint = HaltingFailPoint.of(System.getenv(HaltingFailPoint.VARIABLE));
    DiskMeter disk = new DiskMeter(System::currentTimeMillis, progress);
    Threads threads = Threads.create(ProcessLimits.ofProcess().cores(), clock);
    MvccStore store = null;
    SegmentedLog log = null;
    try {
      StoreRepairs storeRepairs =
          new StoreRepairs(
              repairs,
              new StoreIdentity(directory, genesis, new Random()),
              new SetAsideTrimmer(directory));
      var storeOptions =
          new MvccOptions(MvccOptions.DEFAULT.reserveBytes(), false, failPoint, progress);
      store =
          new StoreOpener(config, directory, genesis, network.channels(), repairs, storeRepairs)
              .open(storeOptions.repairingWith(storeRepairs).guardedBy(directory.guard()), earlier);
      store.observe(disk);
      progress.begin(WorkStep.APPLY, 0);
      LogOptions logOptions =
          LogOptions.defaults()
              .withRetention(config.maintenance().maxLogFiles(), config.maintenance().keepEntries())
              .withFailPoint(failPoint)
              .withObserver(disk);
      boolean forced =
          ForceGuard.of(config.cluster(), genesis.memberId(), store.checkpoint()).isFirstUse();
      var stateCopy = WalDamage.stateCopy(directory.member(), forced);
      log = WalBudget.open(directory, logOptions, store, stateCopy);
      Ledger ledger = new Ledger(new HeapBudget(MemoryShares.ofProcess().combinedBytes()));
      Telemetry telemetry = Telemetry.open(config, ledger, threads.duties());
      return new MemberResources(
          directory,
          threads,
          store,
          log,
          disk,
          failPoint,
          telemetry,
          ledger,
          progress,
          repairs,
          storeRepairs);
    } catch (Throwable failure) {
      closeQuietly(log, store, threads);
      throw failure;
    }
  }

  /** Closes them after a failed start. Later the Raft node closes the log. */
  void abandon() {
    closeQuietly(telemetry, log, store, threads);
  }

  /** Closes each part that is not null, and only logs a failure. */
  static void closeQuietly(AutoCloseable... parts) {
    for (AutoCloseable part : parts) {
      try {
        if (part != null) {
          part.close();
        }
      } catch (Exception e) {
        LOG.warn(
            "cannot close a part of this member cleanly",
            "part",
            part.getClass().getSimpleName(),
            "error",
            String.valueOf(e.getMessage()));
      }
    }
  }
}
