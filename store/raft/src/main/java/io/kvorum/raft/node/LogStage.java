package io.kvorum.raft.node;

import io.kvorum.raft.Entry;
import io.kvorum.raft.HardState;
import io.kvorum.raft.Message;
import io.kvorum.raft.Stall.Operation;
import io.kvorum.raft.log.SegmentedLog;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Makes appends durable, and then sends what has waited for that. The raft thread of a sole voter waits for the disk itself. Otherwise a thread of its own
 * does, so that acknowledgements are taken meanwhile. Whatever is
 * queued when the disk becomes free goes out in one sync. Only the holder of the {@link CoreLock} calls this class.
 */
final class LogStage implements AutoCloseable {
  /** Appends under way; the core hands out no more while so many wait. */
  static final int IN_FLIGHT_MAX = 1024;

  private static final long REST_NANOS = 100_000_000L;
  /** After this long without a write, the log thread wakes only this often. */
  private static final long IDLE_NANOS = 1_000_000_000L;

  /** What was appended, its last entry (null when there is none), and what may be said once it is durable. */
  private record Work(List<Message> promises, Durable last) {}

  /** The last entry of an append. */
  record Durable(long index, long term) {}

  private final SegmentedLog log;
  private final Transport transport;
  private final Consumer<Throwable> onFailure;
  private final Consumer<Boolean> onDurable;
  private final OperationTracker raftActivity;
  private final OperationTracker logActivity = new OperationTracker();
  private final Doorbell bell = new Doorbell();
  private final MpscQueue<Work> queued = new MpscQueue<>(IN_FLIGHT_MAX);
  private final MpscQueue<Work> done = new MpscQueue<>(IN_FLIGHT_MAX);
  private final Thread thread;

  /** Appends that were queued and have not been taken as durable yet. */
  private int inFlight;

  private boolean started;
  private boolean restIsDue;
  private volatile boolean stopping;

  /**
   * @param onDurable runs on the log thread when appends have become durable, and is told whether that thread has nothing more to write
   * @param raftActivity records the writes that the raft thread makes itself
   * @param onFailure told once, on the log thread, when the log failed
   */
  LogStage(SegmentedLog log, Transport transport, Consumer<Boolean> onDurable, OperationTracker raftActivity, Consumer<Throwable> onFailure) {
    this.log = log;
    this.transport = transport;
    this.onDurable = onDurable;
    this.raftActivity = raftActivity;
    this.onFailure = onFailure;
    this.thread = Thread.ofPlatform().name("raft-log").daemon().unstarted(this::run);
  }

  /** What the log thread is doing. */
  OperationTracker activity() {
    return logActivity;
  }

  boolean hasRoom() {
    return inFlight < IN_FLIGHT_MAX;
  }

  boolean isIdle() {
    return inFlight == 0;
  }

  /**
   * Hands over one Ready's writes.
   *
   * @param inline whether this thread may wait for the disk; it does if no earlier write is under way
   * @return the last entry if it is durable already; else it comes from {@link #takeDurable}, as far as there is one
   */
  Durable write(HardState hardState, List<Entry> entries, List<Message> promises, boolean inline) throws IOException {
    log.append(hardState, entries);
    Durable last = entries.isEmpty() ? null : new Durable(entries.getLast().index(), entries.getLast().term());
    if (isIdle() && (inline || !log.needsSync())) {
      if (inline && log.needsSync()) {
        sync(raftActivity);
        restIsDue = true;
      }
      send(promises);
      return last;
    }
    if (last == null && promises.isEmpty() && !log.needsSync()) {
      return null;
    }
    inFlight++;
    if (!queued.offer(new Work(promises, last))) {
      throw new IllegalStateException("more than " + IN_FLIGHT_MAX + " appends under way");
    }
    if (!started) {
      started = true;
      thread.start();
    }
    bell.ring();
    return null;
  }

  /** Sends the promises of the appends that have become durable, and returns their last entry, or null. It stands for all earlier ones. */
  Durable takeDurable() {
    Durable newest = null;
    for (Work work = done.poll(); work != null; work = done.poll()) {
      inFlight--;
      send(work.promises);
      newest = work.last != null ? work.last : newest;
    }
    return newest;
  }

  boolean hasDurable() {
    return !done.isEmpty();
  }

  /** Called by the raft thread once a tick: if it wrote nothing itself since the last one, notes in the file that all that it wrote is durable. */
  void rest() throws IOException {
    if (restIsDue) {
      restIsDue = false;
    } else if (!started) {
      mark(raftActivity);
    }
  }

  private void sync(OperationTracker activity) throws IOException {
    activity.begin(Operation.WAL_SYNC);
    log.sync(() -> activity.begin(Operation.WAL_SYNC));
    activity.end();
  }

  private void mark(OperationTracker activity) throws IOException {
    activity.begin(Operation.WAL_SYNC);
    log.mark();
    activity.end();
  }

  /** Whether the log thread has ended, or is about to. */
  boolean isStopping() {
    return stopping;
  }

  private void run() {
    try {
      long wrote = System.nanoTime();
      while (!stopping) {
        long began = System.nanoTime();
        bell.await(began - wrote < IDLE_NANOS ? REST_NANOS : IDLE_NANOS);
        if (work()) {
          wrote = System.nanoTime();
        } else if (System.nanoTime() - began >= REST_NANOS) {
          mark(logActivity);
        }
      }
      work();
    } catch (IOException | RuntimeException | Error e) {
      stopping = true;
      onFailure.accept(e);
    }
  }

  /** Returns whether there was anything to write. */
  private boolean work() throws IOException {
    boolean worked = false;
    for (Work first = queued.poll(); first != null; first = queued.poll()) {
      List<Work> batch = new ArrayList<>();
      for (Work next = first; next != null; next = queued.poll()) {
        batch.add(next);
      }
      sync(logActivity);
      // Both queues have room for all appends that are under way.
      batch.forEach(done::offer);
      onDurable.accept(queued.isEmpty());
      worked = true;
    }
    return worked;
  }

  private void send(List<Message> messages) {
    if (!messages.isEmpty()) {
      transport.send(messages);
    }
  }

  /** Ends the thread; what is under way is finished first unless the log failed. Does not close the log. */
  @Override
  public void close() {
    stopping = true;
    bell.ring();
    if (started && Thread.currentThread() != thread) {
      join(thread);
    }
  }

  /** Waits for a thread to end. An interrupt does not end the wait, and stays set. */
  static void join(Thread thread) {
    boolean interrupted = false;
    while (thread.isAlive()) {
      try {
        thread.join();
      } catch (InterruptedException e) {
        interrupted = true;
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
