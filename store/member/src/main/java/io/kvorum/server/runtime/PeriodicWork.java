package io.kvorum.server.runtime;

import io.kvorum.server.config.ServerConfig;
import io.kvorum.server.duty.Duties;
import io.kvorum.server.kernel.Kernel;
import io.kvorum.server.logging.Log;
import io.kvorum.server.maintenance.AutoCompactor;
import io.kvorum.server.maintenance.CorruptionCheck;
import io.kvorum.server.maintenance.DutyProgress;
import io.kvorum.server.maintenance.LeaderSchedule;
import java.time.Duration;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/** The duties that depend on a member's options. They keep their progress when the options change. */
final class PeriodicWork {
  private static final Log LOG = Log.of(PeriodicWork.class);
  private static final String COMPACTION = "compaction";
  private static final long BY_REVISIONS_MILLIS = 300_000;

  private final MemberContext member;
  private final CorruptionCheck corruption;
  private final BooleanSupplier standby;
  private final DutyProgress progress;
  private final Duties duties;
  private final LeaderSchedule onLeader;
  private Optional<ServerConfig.Maintenance> known = Optional.empty();

  /** @param standby whether the cluster is a standby, which compacts only where its source does */
  PeriodicWork(MemberContext member, CorruptionCheck corruption, BooleanSupplier standby, DutyProgress progress) {
    this.member = member;
    this.corruption = corruption;
    this.standby = standby;
    this.progress = progress;
    this.duties = member.threads().duties();
    this.onLeader = new LeaderSchedule(duties, member.threads().programs(), progress, () -> member.node().status().isLeader());
  }

  void start() {
    member.current().listen(this::adjust);
    adjust();
  }

  private synchronized void adjust() {
    ServerConfig config = member.current().get();
    ServerConfig.Maintenance options = config.maintenance();
    if (known.equals(Optional.of(options))) {
      return;
    }
    known = Optional.of(options);
    compaction(options.autoCompactionRevisions(), options.autoCompactionRetention());
    checks("corruption", DutyProgress.CORRUPTION_CHECK, corruption::periodic, options.corruptCheckTime());
    if (config.featureGates().get("CompactHashCheck")) {
      checks("compact hash", DutyProgress.COMPACTION_HASH_CHECK, corruption::compaction, options.compactHashCheckTime());
    }
  }

  private void compaction(boolean byRevisions, long retention) {
    Kernel own = member.audited();
    if (retention <= 0) {
      duties.cancel(COMPACTION);
    } else if (byRevisions) {
      Runnable run = () -> AutoCompactor.keepRevisions(own, standby.getAsBoolean() ? Long.MAX_VALUE : retention);
      onLeader.every(COMPACTION, DutyProgress.REVISION_COMPACTION, BY_REVISIONS_MILLIS, run);
    } else {
      AutoCompactor compactor = new AutoCompactor(own, retention, duties.clock()::nanoTime, progress);
      Duties.Task run = () -> compactor.run(member.replica().members().historyOfFiles().id(), standby.getAsBoolean());
      duties.every(COMPACTION, member.threads().programs(), 0, compactor.intervalMillis(), run);
    }
  }

  private void checks(String what, long key, Runnable check, Duration interval) {
    String name = what.replace(' ', '-') + "-check";
    if (interval.isPositive()) {
      LOG.info("enabled " + what + " checking", "interval-ms", interval.toMillis());
      onLeader.every(name, key, interval.toMillis(), check);
    } else {
      duties.cancel(name);
    }
  }
}
