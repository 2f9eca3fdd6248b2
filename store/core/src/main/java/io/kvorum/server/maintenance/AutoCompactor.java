package io.kvorum.server.maintenance;

import io.grpc.StatusRuntimeException;
import io.kvorum.protocol.etcdserverpb.CompactionRequest;
import io.kvorum.protocol.internal.LogRequest;
import io.kvorum.raft.RaftStatus;
import io.kvorum.server.kernel.Kernel;
import io.kvorum.server.kernel.Proposals;
import io.kvorum.server.logging.Log;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.stream.LongStream;

/**
 * Compacts the history that is older than the retention.
 *
 * <ol>
 *   <li>Every member samples its revision. A sample ages only by the monotonic clock of a running member, so no wall clock can make it look older than it is.
 *   <li>The samples survive restarts. They are dropped when revisions change their meaning: in another history, and on a standby.
 *   <li>The leader compacts to the newest sample that is a retention old, before the history exceeds the retention by etcd's period.
 *   <li>A leader that is new or was down underestimates ages. A follower therefore compacts too, but later than a leader would.
 * </ol>
 */
public final class AutoCompactor {
  private static final Log LOG = Log.of(AutoCompactor.class);
  private static final int SAMPLES_A_PERIOD = 20;
  private static final int SAMPLES_A_RETENTION_MAX = 500;

  private final Kernel kernel;
  private final long retention;
  private final long period;
  private final LongSupplier nanoTime;
  private final DutyProgress progress;

  /** The revisions that are not compacted yet, oldest first. */
  private final List<Sample> samples = new ArrayList<>();
  private long history;

  private record Sample(long nanos, long revision) {}

  /**
   * @param retention in nanoseconds, above 0
   * @param nanoTime monotonic
   */
  public AutoCompactor(Kernel kernel, long retention, LongSupplier nanoTime, DutyProgress progress) {
    this.kernel = kernel;
    this.retention = retention;
    this.period = Math.min(retention, TimeUnit.HOURS.toNanos(1));
    this.nanoTime = nanoTime;
    this.progress = progress;
    long[] saved = progress.get(DutyProgress.REVISION_AGES);
    for (int i = 0; i < saved.length; i += 3) {
      history = saved[i];
      samples.add(new Sample(nanoTime.getAsLong() - saved[i + 1], saved[i + 2]));
    }
    progress.track(DutyProgress.REVISION_AGES, this::encode);
  }

  private synchronized long[] encode() {
    return samples.stream().flatMapToLong(sample -> LongStream.of(history, age(sample), sample.revision)).toArray();
  }

  /** How often {@link #run} is to be called. */
  public long intervalMillis() {
    return Math.ceilDiv(period / SAMPLES_A_PERIOD, 1_000_000);
  }

  /** Blocks until a due compaction is applied. The member must have replayed its WAL. */
  public void run(long historyNow, boolean standby) throws IOException {
    sample(historyNow, standby ? 0 : kernel.store().revision());
    compact(kernel, dueRevision(), "periodic");
    progress.save();
  }

  private synchronized void sample(long historyNow, long revision) {
    long compacted = Math.max(0, kernel.store().compactRevision());
    samples.removeIf(sample -> history != historyNow || sample.revision > revision || sample.revision <= compacted);
    history = historyNow;
    // Of the samples that are old enough, only the oldest and the newest matter.
    while (samples.size() > 2 && (age(samples.get(2)) >= retention || samples.size() > 2 * SAMPLES_A_RETENTION_MAX)) {
      samples.remove(1);
    }
    if (samples.isEmpty() ? revision > compacted : revision > samples.getLast().revision && age(samples.getLast()) >= retention / SAMPLES_A_RETENTION_MAX) {
      samples.add(new Sample(nanoTime.getAsLong(), revision));
    }
  }

  /** Returns 0 if no compaction is due. */
  private synchronized long dueRevision() {
    RaftStatus status = kernel.raft().get();
    // As in etcd, the first compaction comes after one retention. The later ones leave room for the time between samples.
    long leaderExcess = kernel.store().compactRevision() <= 0 ? 0 : period / 10 * 8;
    long excess = status.isLeader() ? leaderExcess : Math.max(period / 10 * 9, retention / 20);
    if (status.leader() == 0 || samples.isEmpty() || age(samples.getFirst()) - retention < excess) {
      return 0;
    }
    return samples.stream().filter(sample -> age(sample) >= retention).toList().getLast().revision;
  }

  private long age(Sample sample) {
    return nanoTime.getAsLong() - sample.nanos;
  }

  /** Compacts all but so many revisions, and blocks until that is applied. */
  public static void keepRevisions(Kernel kernel, long count) {
    compact(kernel, kernel.store().revision() - count, "revision");
  }

  private static void compact(Kernel kernel, long revision, String mode) {
    if (revision <= Math.max(0, kernel.store().compactRevision())) {
      return;
    }
    LOG.info("starting auto " + mode + " compaction", "revision", revision);
    LogRequest.Builder request = LogRequest.newBuilder().setCompaction(CompactionRequest.newBuilder().setRevision(revision));
    RaftStatus status = kernel.raft().get();
    Proposals log = kernel.proposals();
    try {
      CorruptionCheck.await(status.isLeader() ? done -> log.proposeAsLeader(status.term(), request, done) : done -> log.propose(request, done));
    } catch (StatusRuntimeException refused) {
      if (kernel.store().compactRevision() < revision) {
        throw refused;
      }
    }
    LOG.info("completed auto " + mode + " compaction", "revision", revision);
  }
}
