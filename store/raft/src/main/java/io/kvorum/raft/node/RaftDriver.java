package io.kvorum.raft.node;

import io.kvorum.files.FailPoint;
import io.kvorum.raft.DivergedLogException;
import io.kvorum.raft.Entry;
import io.kvorum.raft.HardState;
import io.kvorum.raft.MembershipChange;
import io.kvorum.raft.Message;
import io.kvorum.raft.NonBlockingLog;
import io.kvorum.raft.RaftStatus;
import io.kvorum.raft.RepairStatus;
import io.kvorum.raft.SnapshotMeta;
import io.kvorum.raft.Stall;
import io.kvorum.raft.core.RaftConfig;
import io.kvorum.raft.core.RaftCore;
import io.kvorum.raft.log.SegmentedLog;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.IntUnaryOperator;
import java.util.function.Predicate;

/**
 * Runs one member's consensus on three threads. The network thread runs the core, the log thread waits for the disk, and the raft thread applies entries.
 * While this member is the only voter, the raft thread does all three. {@link RaftLoop} describes a round.
 *
 * <p>Life: {@link #open}, {@link #replay} if there is something else to do meanwhile, {@link #start}, {@link #close}. The node stops by itself when the log fails, when the state machine throws, and when it
 * applied its own removal ({@link RemovedException});
 * {@link #failure} says so. It never terminates the process and never retries.
 */
public final class RaftDriver implements RaftNode {
  private static final int MESSAGES_MAX = 65_536;
  private static final int CONTROLS_MAX = 4096;

  private final DriverOptions options;
  private final SegmentedLog log;
  private final TimeSource time;
  private final Doorbell bell = new Doorbell();
  private final MpscQueue<Message> messages = new MpscQueue<>(MESSAGES_MAX);
  private final AtomicLong messageBytes = new AtomicLong();
  private final MpscQueue<RaftLoop.Control> controls = new MpscQueue<>(CONTROLS_MAX);
  private final MpscQueue<RaftLoop.Control> machineTasks = new MpscQueue<>(CONTROLS_MAX);
  private final RoundScheduler rounds;
  private final CoreLock lock;
  private final StallDetector stalls;
  private final Watchdog watchdog;
  private final ProposalQueue proposals;
  private final ReadQueue reads;
  private final RaftLoop loop;
  private final Thread thread;
  private final CompletableFuture<Throwable> failure = new CompletableFuture<>();
  private volatile RaftStatus status;
  private volatile RepairStatus repairStatus;

  /** This member alone decides, and everything acknowledged is published here. */
  private volatile boolean aloneAndCurrent;

  private volatile boolean started;
  private volatile boolean stopping;

  /** What {@link RaftLoop} works with. Controls need only the core; machine tasks also need the state machine, so they wait for the raft thread. */
  record Inbox(
      Doorbell bell, RoundScheduler rounds, MpscQueue<Message> messages, AtomicLong messageBytes, MpscQueue<RaftLoop.Control> controls,
      MpscQueue<RaftLoop.Control> machineTasks, ProposalQueue proposals, ReadQueue reads, NonBlockingLog view) {}

  private RaftDriver(
      RaftConfig config,
      DriverOptions options,
      SegmentedLog log,
      SnapshotMeta start,
      StateMachine machine,
      Transport transport,
      Executor network,
      TimeSource time,
      IntUnaryOperator jitter,
      FailPoint failPoint,
      DiskRoom room) {
    this.options = options;
    this.log = log;
    this.time = time;
    this.rounds = new RoundScheduler(network, this::networkRound);
    this.lock = new CoreLock(rounds::soon);
    this.proposals = new ProposalQueue(options, time);
    this.reads = new ReadQueue(options, time, time.nanoTime());
    Applier.Snapshots snapshots = new Applier.Snapshots(start);
    WalReader reader = new WalReader();
    NonBlockingLog view = new NonBlockingLog(log, reader, this::wake);
    RaftCore core = new RaftCore(config, log.hardState(), start.membership(), start.index(), view, jitter, snapshots::newest);
    core.guardProposals(machine.proposalGuard());
    core.compareWithLeaders();
    OperationTracker activity = new OperationTracker();
    LogStage stage = new LogStage(log, transport, this::synced, activity, this::fail);
    Applier applier = new Applier(config.id(), core, log, machine, time, failPoint, start, snapshots, lock, activity);
    Inbox inbox = new Inbox(bell, rounds, messages, messageBytes, controls, machineTasks, proposals, reads, view);
    long tickNanos = options.tickMillis() * 1_000_000L;
    TransferTracker transfers = new TransferTracker(time, config.electionTicks() * tickNanos);
    this.stalls = new StallDetector(List.of(stage.activity(), activity, applier.checkpointActivity(), reader.activity()), tickNanos, config.electionTicks() * tickNanos);
    this.loop = new RaftLoop(this, options, core, stage, applier, log, machine, transport, time, inbox, transfers, lock, stalls, room);
    this.watchdog = new Watchdog(loop, rounds, stalls, time, tickNanos, this::fail);
    this.status = core.status();
    this.repairStatus = core.repairStatus();
    this.thread = Thread.ofPlatform().name("raft").unstarted(this::run);
  }

  /**
   * Brings log and state machine together and builds the node; nothing runs yet.
   *
   * @param config the protocol's parameters; {@code electionTicks} counts in {@code options.tickMillis}
   * @param options times and bounds
   * @param log opened; the node closes it
   * @param start where the state machine stands: index and term of its checkpoint and the membership as of it; for a new cluster index and term
   *     0 and the first voters. Its index must equal
   *     {@link StateMachine#appliedIndex}. If it is ahead of the log, or in conflict with it (a crash between installing a snapshot and resetting
   *     the log), the log is reset to it
   * @param machine what is applied to
   * @param transport called only after {@link #start}, by one thread at a time
   * @param network the one thread that reads and writes the transport's connections. It must not stop before this node has
   * @param time clocks
   * @param jitter {@code n -> [0, n)}, spreads election time-outs
   * @param failPoint {@code raft.node.before-checkpoint}, {@code raft.node.after-checkpoint}, {@code raft.node.after-install}
   * @throws IOException if the log fails
   * @throws IllegalStateException if entries are missing between the state machine and the log
   */
  public static RaftDriver open(
      RaftConfig config,
      DriverOptions options,
      SegmentedLog log,
      SnapshotMeta start,
      StateMachine machine,
      Transport transport,
      Executor network,
      TimeSource time,
      IntUnaryOperator jitter,
      FailPoint failPoint)
      throws IOException {
    return open(config, options, log, start, machine, transport, network, time, jitter, failPoint, DiskRoom.UNLIMITED);
  }

  /** As the other method, for a member that takes only the entries that {@code room} admits. */
  public static RaftDriver open(
      RaftConfig config, DriverOptions options, SegmentedLog log, SnapshotMeta start, StateMachine machine, Transport transport, Executor network,
      TimeSource time, IntUnaryOperator jitter, FailPoint failPoint, DiskRoom room)
      throws IOException {
    if (machine.appliedIndex() != start.index()) {
      throw new IllegalStateException("the state machine stands at " + machine.appliedIndex() + ", its checkpoint at " + start.index());
    }
    if (start.index() < log.firstIndex() - 1) {
      throw new IllegalStateException("entries " + (start.index() + 1) + ".." + (log.firstIndex() - 1) + " are missing: the state machine is older than the log");
    }
    if (start.index() > log.lastIndex() || log.term(start.index()) != start.term()) {
      log.replace(start.index(), start.term());
    }
    HardState state = log.hardState();
    if (state.term() < start.term()) {
      log.append(new HardState(start.term(), 0, Math.max(start.index(), state.commit())), List.of());
      log.sync();
    }
    return new RaftDriver(config, options, log, start, machine, transport, network, time, jitter, failPoint, room);
  }

  /** See {@link RaftCore#exclude}. It is called before {@link #replay}, and {@code readmitted} must not block. */
  public void exclude(DivergedLogException cause, Runnable readmitted) {
    loop.core().exclude(cause, readmitted);
  }

  @Override
  public void replay() {
    thread.start();
  }

  @Override
  public void start() {
    started = true;
    if (thread.getState() == Thread.State.NEW) {
      thread.start();
    }
    bell.ring();
  }

  boolean isStarted() {
    return started;
  }

  private void run() {
    lock.acquire();
    try {
      watchdog.start();
      loop.run();
    } catch (Throwable e) {
      fail(e);
    } finally {
      stopping = true;
      aloneAndCurrent = false;
      watchdog.close();
      loop.end(failure.isDone());
    }
  }

  private void networkRound() {
    loop.roundWithoutApply();
  }

  /** Makes sure that a round follows the input that was just queued. */
  private void wake() {
    if (loop.prefersRaftThread()) {
      bell.ring();
    } else {
      rounds.soon();
    }
  }

  /** A leader's fsync mostly ends before a follower's acknowledgement arrives. Its round then has nothing to send, so the log thread runs it. */
  private void synced(boolean logIsIdle) {
    if (logIsIdle && status.isLeader() && !loop.prefersRaftThread()) {
      loop.roundWithoutApply();
    } else {
      wake();
    }
  }

  boolean isStopping() {
    return stopping;
  }

  /** Ends the node; the first reason counts. */
  void fail(Throwable reason) {
    stopping = true;
    aloneAndCurrent = false;
    failure.complete(reason);
    bell.ring();
  }

  /** Raft thread: a new picture for everybody else. */
  void publish(RaftStatus newStatus, boolean alone) {
    status = newStatus;
    aloneAndCurrent = alone && !stopping;
  }

  void publish(RepairStatus newStatus) {
    repairStatus = newStatus;
  }

  @Override
  public RepairStatus repairStatus() {
    return repairStatus;
  }

  /** Raft thread: others count from now on, or the leadership is in doubt. */
  void notAlone() {
    aloneAndCurrent = false;
  }

  @Override
  public ProposeResult propose(byte[] request) {
    if (stopping) {
      return ProposeResult.STOPPED;
    }
    RaftStatus seen = status;
    if (seen.commit() - seen.applied() > options.maxUnapplied() || !proposals.offer(request)) {
      return ProposeResult.REFUSED;
    }
    wake();
    return ProposeResult.ACCEPTED;
  }

  @Override
  public ProposeResult proposeAsLeader(long term, byte[] request, Runnable dropped) {
    return asLeader(core -> loop.admitsProposal(request) && core.proposeAsLeader(term, request, time.wallMillis()), dropped);
  }

  @Override
  public ProposeResult proposeMembershipAsLeader(long term, MembershipChange change, Runnable dropped) {
    return asLeader(core -> core.proposeMembershipAsLeader(term, change, time.wallMillis()), dropped);
  }

  private ProposeResult asLeader(Predicate<RaftCore> append, Runnable dropped) {
    if (stopping) {
      return ProposeResult.STOPPED;
    }
    control(
        () -> {
          if (!append.test(loop.core())) {
            dropped.run();
          }
        },
        dropped);
    return ProposeResult.ACCEPTED;
  }

  @Override
  public ProposeResult proposeMembership(MembershipChange change) {
    if (stopping) {
      return ProposeResult.STOPPED;
    }
    if (!proposals.offer(change)) {
      return ProposeResult.REFUSED;
    }
    wake();
    return ProposeResult.ACCEPTED;
  }

  @Override
  public void readIndex(ReadCallback callback) {
    if (aloneAndCurrent) {
      callback.ready();
    } else if (stopping) {
      callback.failed(ReadCallback.Failure.STOPPED);
    } else if (!reads.offer(callback)) {
      callback.failed(ReadCallback.Failure.TOO_MANY);
    } else {
      wake();
      loop.cancelLate();
    }
  }

  @Override
  public CompletableFuture<Boolean> transferLeadership(long target) {
    CompletableFuture<Boolean> outcome = new CompletableFuture<>();
    control(() -> loop.transfer(target, outcome), () -> outcome.complete(false));
    return outcome;
  }

  @Override
  public <T> CompletableFuture<T> atPosition(Function<SnapshotMeta, T> task) {
    CompletableFuture<T> outcome = new CompletableFuture<>();
    Runnable run =
        () -> {
          try {
            outcome.complete(loop.atPosition(task));
          } catch (RuntimeException | Error failed) {
            outcome.completeExceptionally(failed);
          }
        };
    enqueue(machineTasks, run, () -> outcome.completeExceptionally(new IllegalStateException("the node is stopping or too busy")));
    return outcome;
  }

  @Override
  public boolean receive(Message message) {
    if (stopping || message.type().isSnapshot()) {
      return false;
    }
    long bytes = sizeOf(message);
    if (messageBytes.addAndGet(bytes) > options.maxMessageBytes() || !messages.offer(message)) {
      messageBytes.addAndGet(-bytes);
      return false;
    }
    wake();
    return true;
  }

  static long sizeOf(Message message) {
    long bytes = 64;
    for (Entry entry : message.entries()) {
      bytes += entry.sizeBytes();
    }
    return bytes;
  }

  @Override
  public CompletableFuture<Boolean> receiveSnapshot(Message message, Path directory) {
    CompletableFuture<Boolean> outcome = new CompletableFuture<>();
    Runnable cancelled =
        () -> {
          RaftLoop.delete(directory);
          outcome.complete(false);
        };
    enqueue(machineTasks, () -> loop.receiveSnapshot(message, directory, outcome), cancelled);
    return outcome;
  }

  @Override
  public CompletableFuture<Void> releaseWal() {
    CompletableFuture<Void> outcome = new CompletableFuture<>();
    control(() -> loop.releaseWal().thenRun(() -> outcome.complete(null)), () -> outcome.complete(null));
    return outcome;
  }

  @Override
  public void reportUnreachable(long member) {
    control(() -> loop.core().reportUnreachable(member), () -> {});
  }

  @Override
  public void reportSnapshot(long member, boolean installed) {
    control(() -> loop.core().reportSnapshot(member, installed), () -> {});
  }

  @Override
  public void peerClosed(long member) {
    control(() -> loop.core().leaderLost(member), () -> {});
  }

  private void control(Runnable action, Runnable cancelled) {
    enqueue(controls, action, cancelled);
  }

  private void enqueue(MpscQueue<RaftLoop.Control> queue, Runnable action, Runnable cancelled) {
    if (stopping || !queue.offer(new RaftLoop.Control(action, cancelled))) {
      cancelled.run();
      return;
    }
    if (queue == machineTasks) {
      bell.ring();
    } else {
      wake();
    }
    loop.cancelLate();
  }

  @Override
  public RaftStatus status() {
    return status;
  }

  @Override
  public Optional<Stall> stall() {
    return stalls.stall();
  }

  @Override
  public CompletableFuture<Throwable> failure() {
    return failure;
  }

  @Override
  public List<Entry> committed(long from, long maxBytes) {
    long to = status.commit() + 1;
    return from >= to ? List.of() : log.entries(from, to, maxBytes);
  }

  /**
   * Stops the threads, takes a last checkpoint unless the node failed, and closes the log. Move the leadership away before, if this member leads
   * others.
   */
  @Override
  public void close() {
    stopping = true;
    bell.ring();
    if (thread.getState() == Thread.State.NEW) {
      loop.end(true);
      return;
    }
    if (Thread.currentThread() == thread) {
      return;
    }
    LogStage.join(thread);
  }
}
