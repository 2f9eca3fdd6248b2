package io.kvorum.server.lease;

import io.kvorum.client.EtcdError;
import io.kvorum.protocol.etcdserverpb.LeaseCheckpoint;
import io.kvorum.protocol.etcdserverpb.LeaseCheckpointRequest;
import io.kvorum.protocol.etcdserverpb.LeaseCheckpointResponse;
import io.kvorum.protocol.internal.LogRequest;
import io.kvorum.server.base.Completion;
import io.kvorum.server.duty.Duties;
import io.kvorum.server.kernel.Kernel;
import io.kvorum.server.metrics.MetricSource;
import io.kvorum.server.metrics.MetricsText;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;

/**
 * The leader's part of leases: makes this member the primary lessor, ends leases whose time is over, and checkpoints what is left of long ones.
 *
 * <p>Every {@value #CHECK_MILLIS} ms while this member leads, and within {@value #POLL_MILLIS} ms after a deadline:
 *
 * <ol>
 *   <li>Confirm leadership by a linearizable read; it also proves that an entry of this term is applied. Nothing below happens without it, so a member that
 *       was paused or cut off revokes nothing and renews nothing that its successor may have ended. At most one confirmation is under way.
 *   <li>On the first confirmation of a term, promote the lessor: all deadlines begin again, an election timeout later than usual.
 *   <li>Take the leases whose deadline has passed, mark them so that no renewal can win any more, and propose their revocation,
 *       {@value Revocations#KEYS_IN_FLIGHT} keys at a time; what fails is tried again.
 *   <li>Propose one checkpoint of at most {@value #CHECKPOINTS_PER_CHECK} leases that have more than {@value #CHECKPOINT_SECONDS} s and were neither renewed nor checkpointed for
 *       that long.
 * </ol>
 *
 * <p>Revocations and checkpoints are appended in the term in which they were decided, or not at all. A successor is promoted only after it has applied every
 * entry of earlier terms that can still commit, so none of them can end a lease that it has renewed.
 *
 * <p>All state here belongs to the executor's one thread. Crash points: a revocation that was proposed and not answered is found again by its deadline, here or
 * on the next leader; a lost checkpoint only makes a lease live longer.
 */
public final class LeaseKeeper implements MetricSource, AutoCloseable {
  private static final System.Logger LOG = System.getLogger(LeaseKeeper.class.getName());
  static final long CHECK_MILLIS = 500;
  static final long POLL_MILLIS = 100;
  static final int CHECKPOINTS_PER_CHECK = 500;
  static final long CHECKPOINT_SECONDS = 300;

  /** A longer election timeout does not extend a confirmation, so that it can be changed one member at a time. */
  private static final long CONFIRMED_MILLIS_MAX = 1_000;

  /** The rest of the election timeout allows for clocks that run at different rates. */
  private static final long CONFIRMED_PERCENT = 90;

  /** A quorum followed this member in {@code term} at some time after {@code startedAt}. That is real time, because others can elect a leader during a pause. */
  private record Confirmation(long term, long startedAt) {}

  private final Lessor lessor;
  private final Kernel kernel;
  private final Executor thread;
  private final Executor executor;
  private final Revocations revocations;
  private final LeaseTimes checkpoints = new LeaseTimes(lease -> Lease.deadlineAfter(lease.checkpointBase(), CHECKPOINT_SECONDS));
  private final AtomicReference<Confirmation> confirmation = new AtomicReference<>(new Confirmation(0, 0));
  private final long confirmedNanos;
  private boolean confirming;
  private boolean checkpointing;
  private long keptTerm;
  private long checkedAt;
  private Optional<RuntimeException> failure = Optional.empty();
  private volatile boolean closed;
  private volatile CompletableFuture<?> release = CompletableFuture.completedFuture(null);

  /**
   * @param lessor this member's leases
   * @param kernel for proposals, linearizable reads and the election timeout
   * @param executor runs one task at a time, in order; not the raft thread
   * @param batching whether one entry may revoke several leases
   */
  public LeaseKeeper(Lessor lessor, Kernel kernel, Executor executor, BooleanSupplier batching) {
    this.lessor = lessor;
    this.kernel = kernel;
    this.confirmedNanos = TimeUnit.MILLISECONDS.toNanos(Math.min(kernel.limits().electionMillis(), CONFIRMED_MILLIS_MAX)) * CONFIRMED_PERCENT / 100;
    this.thread = executor;
    this.executor = task -> hand(() -> runOrNoteFailure(task), executor);
    this.revocations = new Revocations(lessor, kernel.proposals(), this.executor, batching);
    lessor.onLeadership(() -> this.executor.execute(this::check));
  }

  /** Late answers of the raft thread find the executor gone when the member stops. */
  private static void hand(Runnable task, Executor executor) {
    try {
      executor.execute(task);
    } catch (RejectedExecutionException stopped) {
      LOG.log(System.Logger.Level.DEBUG, "the lease keeper has stopped", stopped);
    }
  }

  /** A round continues in callbacks, whose failure the next poll reports as its own. */
  private void runOrNoteFailure(Runnable task) {
    try {
      task.run();
    } catch (RuntimeException e) {
      failure = Optional.of(e);
    }
  }

  /** Begins the periodic checks. */
  public void start(Duties duties) {
    duties.every("lease-clock", LeaseClock.TICK_MILLIS, lessor.clock()::tick);
    duties.repeat("lease-expiry", thread, POLL_MILLIS, POLL_MILLIS, this::pollIfLeader);
  }

  private long pollIfLeader() {
    if (failure.isPresent()) {
      RuntimeException earlier = failure.get();
      failure = Optional.empty();
      throw earlier;
    }
    if (closed || lessor.leadTerm() == 0) {
      return CHECK_MILLIS;
    }
    poll();
    return POLL_MILLIS;
  }

  /** Keeps the leases' time from running on this member until the future completes. Call it before consensus starts. */
  public void holdUntil(CompletableFuture<?> release) {
    this.release = release;
  }

  /** Ends the checks; what was proposed may still be applied. */
  @Override
  public void close() {
    lessor.onLeadership(() -> {});
    closed = true;
  }

  /**
   * Whether leadership was confirmed so recently that renewals can be answered from memory. Any thread.
   *
   * <p>A successor is elected after the confirmation began, however quickly, and adds its election timeout to every deadline. A renewal that is answered
   * within an election timeout of the confirmation therefore promises no more than the successor keeps.
   */
  boolean confirmed() {
    Confirmation last = confirmation.get();
    return last.term() != 0 && last.term() == lessor.leadTerm() && lessor.clock().realNanos() - last.startedAt() < confirmedNanos && kernel.raft().get().transferee() == 0;
  }

  /** Confirms leadership now, without waiting for apply, for a caller that found it not recent enough. Any thread. */
  void confirm(Completion<Void> completion) {
    kernel.reads().confirmLeader(recording(completion));
  }

  /** Records a read that begins now as a confirmation. The read fails if this member is no longer the leader of the same term when it ends. */
  private Completion<Void> recording(Completion<Void> completion) {
    Confirmation begun = new Confirmation(lessor.leadTerm(), lessor.clock().realNanos());
    return Completion.of(
        _ -> {
          if (begun.term() == 0 || lessor.leadTerm() != begun.term()) {
            completion.failed(EtcdError.LEADER_CHANGED.exception());
            return;
          }
          confirmation.updateAndGet(last -> last.term() != 0 && last.startedAt() - begun.startedAt() > 0 ? last : begun);
          completion.done(null);
        },
        completion::failed);
  }

  /** Leases looked after, and some that are gone. */
  int tracked() {
    return revocations.tracked();
  }

  @Override
  public void collect(MetricsText out) {
    out.counter("etcd_debugging_server_lease_expired_total", "The total number of expired leases.", revocations.expired());
  }

  /** Begins a round if one is needed; the executor's thread. */
  void poll() {
    boolean expiring = lessor.primary() && !lessor.suspended() && revocations.anyDue();
    if (expiring || lessor.now() - checkedAt >= TimeUnit.MILLISECONDS.toNanos(CHECK_MILLIS)) {
      check();
    }
  }

  /** One round; the executor's thread. */
  void check() {
    checkedAt = lessor.now();
    long term = lessor.leadTerm();
    if (term != 0 && term == keptTerm) {
      keepGranted();
    }
    boolean idle = lessor.primary() && lessor.size() == 0;
    if (term == 0 || confirming || idle || !release.isDone()) {
      return;
    }
    confirming = true;
    Completion<Void> applied =
        Completion.of(_ -> executor.execute(() -> lead(term)), _ -> executor.execute(() -> confirming = false));
    try {
      kernel.reads().await(recording(applied));
    } catch (RuntimeException e) {
      confirming = false;
      throw e;
    }
  }

  private void lead(long term) {
    confirming = false;
    if (lessor.leadTerm() != term) {
      return;
    }
    boolean suspended = lessor.suspended();
    if (keptTerm != term || !lessor.primary()) {
      begin(term);
    }
    keepGranted();
    if (!suspended) {
      revocations.check();
      checkpoint();
    }
  }

  private void begin(long term) {
    keptTerm = term;
    checkpointing = false;
    revocations.begin(term);
    checkpoints.clear();
    lessor.promote(term, kernel.limits().electionMillis());
    lessor.forgetGranted();
    lessor.all().forEach(this::keep);
    LOG.log(System.Logger.Level.INFO, "managing {0} leases as the leader of term {1}", lessor.size(), term);
  }

  private void keepGranted() {
    for (Lease fresh = lessor.nextGranted(); fresh != null; fresh = lessor.nextGranted()) {
      keep(fresh);
    }
    revocations.forgetGone();
    checkpoints.forgetGone(lessor.size());
  }

  private void keep(Lease lease) {
    if (lease.gone()) {
      return;
    }
    revocations.keep(lease);
    if (lease.ttlSeconds() > CHECKPOINT_SECONDS) {
      checkpoints.add(lease);
    }
  }

  private void checkpoint() {
    if (checkpointing) {
      return;
    }
    long now = lessor.now();
    List<Lease> due = checkpoints.due(now, CHECKPOINTS_PER_CHECK);
    LeaseCheckpointRequest.Builder request = LeaseCheckpointRequest.newBuilder();
    for (Lease lease : due) {
      lease.checkpointBegins(now);
      checkpoints.add(lease);
      long left = lease.secondsLeft(now) + 1;
      if (lease.deadline() > now && left < lease.ttlSeconds()) {
        request.addCheckpoints(LeaseCheckpoint.newBuilder().setID(lease.id()).setRemainingTTL(left));
      }
    }
    if (request.getCheckpointsCount() == 0) {
      due.forEach(Lease::checkpointEnds);
      return;
    }
    checkpointing = true;
    propose(
        keptTerm,
        request,
        Completion.of(
            _ -> checkpointEnded(due),
            _ -> {
              // After a time-out the entry may still commit.
              due.forEach(Lease::checkpointInDoubt);
              checkpointEnded(due);
            }));
  }

  private void checkpointEnded(List<Lease> leases) {
    leases.forEach(Lease::checkpointEnds);
    executor.execute(() -> checkpointing = false);
  }

  /** A renewed lease has its full TTL on the next leader too: takes its checkpoint back. Any thread. */
  void clearCheckpoint(long id, Completion<LeaseCheckpointResponse> completion) {
    propose(lessor.leadTerm(), LeaseCheckpointRequest.newBuilder().addCheckpoints(LeaseCheckpoint.newBuilder().setID(id)), completion);
  }

  private void propose(long term, LeaseCheckpointRequest.Builder request, Completion<LeaseCheckpointResponse> completion) {
    kernel.proposals().proposeAsLeader(term, LogRequest.newBuilder().setLeaseCheckpoint(request), completion);
  }
}
