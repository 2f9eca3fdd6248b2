package io.kvorum.raft.node;

import io.kvorum.raft.EntryType;
import io.kvorum.raft.HardState;
import io.kvorum.raft.Message;
import io.kvorum.raft.RaftStatus;
import io.kvorum.raft.Role;
import io.kvorum.raft.SnapshotMeta;
import io.kvorum.raft.core.Health;
import io.kvorum.raft.core.RaftCore;
import io.kvorum.raft.core.Ready;
import io.kvorum.raft.log.SegmentedLog;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * One round of consensus, and the loop of the raft thread.
 *
 * <ol>
 *   <li>Take in what the log made durable or has read, received messages as far as the {@link AppendThrottle} admits them, requests of other threads.
 *   <li>Tick, at most once: after a pause of the process the missed ticks are dropped, and messages that arrived meanwhile are seen first, so
 *       that nobody campaigns only because it slept.
 *   <li>Hand over proposals, all that are queued; ask for reads.
 *   <li>Carry out the core's results until there are none, in the order that {@link Ready} demands.
 *   <li>Publish the status.
 * </ol>
 *
 * <p>New input starts a round on the network thread, so a message is received, handled and answered without a thread switch. That round only queues
 * committed entries. The raft thread wakes for those and at each tick, and runs rounds that also apply. Whoever runs a round holds the {@link CoreLock}.
 */
final class RaftLoop {
  private static final Logger LOG = System.getLogger(RaftLoop.class.getName());
  private static final int MESSAGES_PER_ROUND = 4096;
  private static final long DRAIN_POLL_NANOS = 1_000_000;

  /** For so long a removed leader waits for its successor. */
  private static final int HAND_OVER_TICKS = 20;

  private final RaftDriver driver;
  private final DriverOptions options;
  private final RaftCore core;
  private final LogStage stage;
  private final Applier applier;
  private final SegmentedLog log;
  private final StateMachine machine;
  private final Transport transport;
  private final TimeSource time;
  private final RaftDriver.Inbox inbox;
  private final TransferTracker transfers;
  private final long tickNanos;
  private final CoreLock lock;
  private final StallDetector stalls;
  private final AppendThrottle throttle;
  private volatile long nextTick;
  private volatile boolean ticking;
  private volatile boolean soleVoter;

  /** Another thread has ticked, and the raft thread has not done its own work for that tick. */
  private volatile boolean tickedElsewhere;

  /** The raft thread will wake in time for the next read round. */
  private boolean pacesReads;

  private boolean alone;
  private boolean leaving;
  private boolean holdsProposals;
  private long leavesAt;
  private RaftStatus told;
  private Incoming incoming;
  private volatile boolean ended;

  /** A request of another thread: carried out in a round, or cancelled when the node stops first. */
  record Control(Runnable action, Runnable cancelled) {}

  /** A received snapshot that the core is asked about. */
  private record Incoming(SnapshotMeta meta, Path directory) {}

  RaftLoop(
      RaftDriver driver,
      DriverOptions options,
      RaftCore core,
      LogStage stage,
      Applier applier,
      SegmentedLog log,
      StateMachine machine,
      Transport transport,
      TimeSource time,
      RaftDriver.Inbox inbox,
      TransferTracker transfers,
      CoreLock lock,
      StallDetector stalls,
      DiskRoom room) {
    this.lock = lock;
    this.stalls = stalls;
    this.driver = driver;
    this.options = options;
    this.core = core;
    this.stage = stage;
    this.applier = applier;
    this.log = log;
    this.machine = machine;
    this.transport = transport;
    this.time = time;
    this.inbox = inbox;
    this.transfers = transfers;
    this.throttle = new AppendThrottle(log.volume(), room, core::status, applier::applied);
    this.tickNanos = options.tickMillis() * 1_000_000L;
  }

  RaftCore core() {
    return core;
  }

  void run() throws IOException {
    // What is committed already is applied before anything else; a sole voter leads with its first tick.
    carryOutAll();
    while (!driver.isStarted() && !driver.isStopping()) {
      inbox.bell().await(tickNanos);
    }
    publish();
    inbox.view().stopWaiting();
    int ticks = isSoleVoter() ? 1 : options.initialTicks();
    for (int i = 0; i < ticks; i++) {
      core.tick();
    }
    nextTick = time.nanoTime() + tickNanos;
    ticking = true;
    while (!driver.isStopping()) {
      takeIn();
      runMachineTasks();
      if (tick() || tickedElsewhere) {
        tickedElsewhere = false;
        stage.rest();
        applier.rest();
      }
      feedProposals();
      inbox.reads().advance(core);
      // A backlog of entries must not keep ticks and messages waiting.
      long until = nextTick;
      while (carryOutAndApply() && hasWork() && time.nanoTime() - until < 0) {}
      publish();
      if (applier.removed() && !handsOver()) {
        drainLog();
        driver.fail(new RemovedException(core.status().id()));
        return;
      }
      if (!hasInput() && !hasWork() && !tickedElsewhere) {
        long untilRound = inbox.reads().untilNextRound();
        pacesReads = untilRound != Long.MAX_VALUE;
        lock.release();
        inbox.bell().await(Math.min(untilTick(), untilRound));
        lock.acquire();
      }
    }
  }

  /** Whether the next tick is half a tick late. Any thread. */
  boolean missedTick() {
    return ticking && untilTick() < -tickNanos / 2;
  }

  /** Whether new input should wake the raft thread. A sole voter needs no network, and does all its work there. Any thread. */
  boolean prefersRaftThread() {
    return !ticking || (soleVoter && !tickedElsewhere && !missedTick());
  }

  /** One round on the network thread or a leader's log thread. Committed entries are only queued, for the raft thread. */
  void roundWithoutApply() {
    if (!ticking || !lock.tryAcquire()) {
      return;
    }
    boolean needsRaftThread = false;
    try {
      if (driver.isStopping()) {
        return;
      }
      takeIn();
      if (tick()) {
        tickedElsewhere = true;
      }
      feedProposals();
      inbox.reads().advance(core);
      while (carryOut(false)) {}
      inbox.reads().applied(applier.applied());
      publish();
      if (hasInput() || hasReady()) {
        inbox.rounds().soon();
      }
      needsRaftThread = !applier.isIdle() || applier.removed() || (!pacesReads && inbox.reads().untilNextRound() != Long.MAX_VALUE);
    } catch (IOException | RuntimeException | Error e) {
      // The raft thread must see the failure before it can use the core again.
      driver.fail(e);
    } finally {
      lock.release();
    }
    if (needsRaftThread) {
      inbox.bell().ring();
    }
  }

  /** A leader keeps proposals back for the same reason for which a follower lets entries wait. */
  private void feedProposals() {
    holdsProposals = throttle.hasBacklog() && core.status().isLeader();
    inbox.proposals().feed(core, holdsProposals, throttle::admitsProposal);
  }

  boolean admitsProposal(byte[] request) {
    return throttle.admitsProposal(request);
  }

  /** Deletes the WAL files that the newest checkpoint covers. */
  CompletableFuture<Void> releaseWal() {
    return log.releaseCovered(applier.snapshotIndex());
  }

  /** A leader that was removed stays until somebody else leads, so that those who stay learn that the removal is committed. */
  private boolean handsOver() {
    if (!core.status().isLeader()) {
      return false;
    }
    if (!leaving) {
      leaving = true;
      leavesAt = time.nanoTime() + HAND_OVER_TICKS * tickNanos;
    }
    return time.nanoTime() - leavesAt < 0;
  }

  private boolean hasInput() {
    return !inbox.messages().isEmpty() || !inbox.controls().isEmpty() || inbox.proposals().hasNew() || inbox.reads().hasNew() || stage.hasDurable()
        || inbox.view().hasFinishedRead() || throttle.hasReady() || (holdsProposals && !throttle.hasBacklog());
  }

  private void takeIn() throws IOException {
    takeDurable();
    inbox.view().deliver(core::readFinished);
    int left = MESSAGES_PER_ROUND;
    for (Message message = inbox.messages().poll(); message != null; message = --left > 0 ? inbox.messages().poll() : null) {
      inbox.messageBytes().addAndGet(-RaftDriver.sizeOf(message));
      if (message.type() == Message.Type.PROPOSE) {
        takeForwarded(message);
      } else if (throttle.admits(message)) {
        core.step(message);
      }
    }
    for (Message message = throttle.poll(); message != null; message = throttle.poll()) {
      core.step(message);
    }
    for (Control control = inbox.controls().poll(); control != null; control = inbox.controls().poll()) {
      control.action.run();
    }
  }

  private void takeForwarded(Message message) {
    if (!core.takesProposals() || throttle.hasBacklog() || !throttle.admitsProposals(message)
        || message.entries().stream().anyMatch(entry -> entry.type() == EntryType.NORMAL && core.delays(entry.data()))) {
      // Leadership is on its way, or was ours when it was sent, or disk space is short: it waits as our own proposals do, rather than leave its proposer to a time-out.
      inbox.proposals().keep(message);
    } else {
      // A restore to a time relies on one clock.
      core.step(message.withEntryTime(time.wallMillis()));
    }
  }

  private void takeDurable() {
    LogStage.Durable durable = stage.takeDurable();
    if (durable != null) {
      core.persisted(durable.index(), durable.term());
    }
    if (stage.isIdle()) {
      core.allPersisted();
    }
  }

  /** Waits until no write is under way. */
  private void drainLog() {
    takeDurable();
    while (!stage.isIdle() && !stage.isStopping()) {
      LockSupport.parkNanos(this, DRAIN_POLL_NANOS);
      takeDurable();
    }
  }

  private void runMachineTasks() {
    for (Control task = inbox.machineTasks().poll(); task != null; task = inbox.machineTasks().poll()) {
      task.action.run();
    }
  }

  /** Ticks if it is time, and returns whether it did. */
  private boolean tick() {
    long now = time.nanoTime();
    if (now - nextTick < 0) {
      return false;
    }
    Health health = stalls.health();
    core.health(throttle.tick() && health != Health.WAL_STALLED ? Health.NO_SPACE : health);
    core.tick();
    driver.publish(core.repairStatus());
    nextTick = (now - nextTick < tickNanos ? nextTick : now) + tickNanos;
    return true;
  }

  long untilTick() {
    return nextTick - time.nanoTime();
  }

  private boolean isSoleVoter() {
    RaftStatus status = core.status();
    return status.membership().voters().size() == 1 && status.membership().isVoter(status.id());
  }

  private boolean hasReady() {
    return stage.hasRoom() && core.hasReady();
  }

  private boolean hasWork() {
    return !applier.isIdle() || hasReady();
  }

  private void carryOutAll() throws IOException {
    while (carryOutAndApply()) {}
  }

  /** Carries out one result of the core and applies what is committed. Returns whether there was anything to do. */
  private boolean carryOutAndApply() throws IOException {
    boolean worked = carryOut(isSoleVoter()) || !applier.isIdle();
    applier.applyQueued();
    if (!isSoleVoter()) {
      driver.notAlone();
    }
    inbox.reads().applied(applier.applied());
    takeDurable();
    return worked;
  }

  /**
   * Carries out one result of the core, and returns whether there was one. While the log accepts no more writes, the messages that need none still go
   * out, so that a member with a hung disk can hand over and follow the next leader.
   *
   * @param inline whether this thread may wait for the disk
   */
  private boolean carryOut(boolean inline) throws IOException {
    if (!core.hasReady()) {
      return false;
    }
    if (!stage.hasRoom()) {
      Ready ready = core.readyWithoutWrites();
      send(ready.send());
      answer(ready.reads());
      return false;
    }
    Ready ready = core.ready();
    send(ready.send());
    if (ready.install() != null) {
      install(ready.install());
    }
    throttle.appended(ready.append());
    LogStage.Durable durable = stage.write(ready.hardState(), ready.append(), ready.sendAfterPersist(), inline);
    if (durable != null) {
      core.persisted(durable.index(), durable.term());
    }
    applier.enqueue(ready.committed());
    answer(ready.reads());
    return true;
  }

  private void answer(List<Ready.ReadState> states) {
    for (int i = 0; i < states.size(); i++) {
      inbox.reads().answered(states.get(i));
    }
    if (!states.isEmpty()) {
      // What came while this round was under way is the next one.
      inbox.reads().advance(core);
    }
  }

  private void send(List<Message> messages) {
    if (!messages.isEmpty()) {
      transport.send(messages);
    }
  }

  private void publish() {
    inbox.reads().advance(core);
    RaftStatus status = core.status();
    soleVoter = isSoleVoter();
    // A voter that has just been removed may have acknowledged entries that are still queued here.
    alone = status.role() == Role.LEADER && soleVoter && applier.appliedTerm() == status.term() && (alone || !hasWork());
    driver.publish(status, alone);
    if (told == null || told.role() != status.role() || told.term() != status.term() || told.leader() != status.leader()) {
      LOG.log(
          Level.INFO,
          "{0} in term {1}, leader {2}",
          status.role(),
          Long.toString(status.term()),
          Long.toUnsignedString(status.leader(), 16));
      told = status;
      machine.leadershipChanged(status);
    }
    // This comes last: a caller who learns that a transfer succeeded must find the new leader in the status.
    transfers.advance(core);
  }

  /** Runs a task that reads the state machine. Raft thread only. */
  <T> T atPosition(Function<SnapshotMeta, T> task) {
    return applier.atPosition(task);
  }

  void transfer(long target, CompletableFuture<Boolean> outcome) {
    transfers.begin(core, target, outcome);
  }

  /** Asks the core about a received snapshot, carries out what it says, and deletes the files that are not needed. */
  void receiveSnapshot(Message message, Path directory, CompletableFuture<Boolean> outcome) {
    incoming = new Incoming(message.snapshot(), directory);
    try {
      carryOutAndApply();
      // Installing waits for the log. With a hung disk this thread would stop following the leader; the leader sends the snapshot again.
      if (stage.hasRoom() && stalls.health() != Health.WAL_STALLED) {
        core.step(message);
        carryOutAndApply();
        // The acknowledgement of an installed snapshot.
        carryOutAndApply();
      }
      outcome.complete(incoming == null);
    } catch (IOException e) {
      outcome.complete(false);
      throw new UncheckedIOException("installing a snapshot failed", e);
    } finally {
      outcome.complete(false);
      incoming = null;
      delete(directory);
    }
  }

  private void install(SnapshotMeta meta) throws IOException {
    if (incoming == null || incoming.meta.index() != meta.index()) {
      throw new IllegalStateException("a snapshot at " + meta.index() + " is to be installed, but its files are not here");
    }
    drainLog();
    applier.install(meta, incoming.directory);
    incoming = null;
  }

  static void delete(Path directory) {
    if (Files.notExists(directory)) {
      return;
    }
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    } catch (IOException e) {
      LOG.log(Level.WARNING, "cannot delete the files of a received snapshot in " + directory, e);
    }
  }

  /** What was queued while the thread ended would wait for ever. The caller may hold a lock that the callbacks take, so another thread runs them. */
  void cancelLate() {
    if (ended) {
      Thread.startVirtualThread(this::cancel);
    }
  }

  private synchronized void cancel() {
    inbox.reads().stop();
    for (Control control = inbox.controls().poll(); control != null; control = inbox.controls().poll()) {
      control.cancelled.run();
    }
    for (Control task = inbox.machineTasks().poll(); task != null; task = inbox.machineTasks().poll()) {
      task.cancelled.run();
    }
  }

  /** For readers of the stopped log: what was applied was committed. */
  private void noteCommit() {
    HardState state = log.hardState();
    log.append(new HardState(state.term(), state.vote(), Math.max(state.commit(), applier.applied())), List.of());
  }

  /** The last act, on the raft thread: everything that waits fails, then a checkpoint spares the next start the replay. */
  void end(boolean failed) {
    stage.close();
    ended = true;
    cancel();
    transfers.stop();
    try (log) {
      if (!failed) {
        takeDurable();
        carryOutAll();
        applier.checkpoint();
        noteCommit();
      }
    } catch (IOException | RuntimeException e) {
      LOG.log(Level.ERROR, "closing the log failed", e);
      driver.fail(e);
    }
  }
}
