package io.kvorum.server.standby;

import io.grpc.Status;
import io.kvorum.client.Address;
import io.kvorum.client.Backoff;
import io.kvorum.client.Cluster;
import io.kvorum.protocol.internal.StandbyNote;
import io.kvorum.server.logging.Log;
import java.io.IOException;
import java.time.Duration;
import java.util.Random;

/**
 * A thread that works on a connection to the source. After a failure it pauses, and starts the work
 * again at the next endpoint.
 */
final class SourceWorker implements AutoCloseable {
  private static final Log LOG = Log.of(SourceWorker.class);
  private static final long PAUSE_MILLIS_MAX = 2_000;

  /**
   * After a failure in work that had run this long, such as a download, the pause is as long as the
   * work, up to this limit.
   */
  private static final Duration COSTLY_TIME = Duration.ofSeconds(15);

  private static final Duration COSTLY_PAUSE_MAX = Duration.ofMinutes(1);
  private static final int PROBLEM_CHARS_MAX = 500;

  /** Work that ends only with an exception. */
  @FunctionalInterface
  interface Work {
    /** Calls {@code worked} after each step that succeeds, which resets the backoff. */
    void run(RemoteCluster source, Runnable worked) throws IOException, InterruptedException;
  }

  private final Cluster cluster;
  private final LocalCluster local;
  private final Work work;
  private final Backoff backoff = new Backoff(new Random(), Backoff.FIRST_MILLIS, PAUSE_MILLIS_MAX);
  private final Thread thread;
  private volatile String problem = "";
  private volatile boolean closed;
  private long workedAt;

  private SourceWorker(String name, Cluster cluster, LocalCluster local, Work work) {
    this.cluster = cluster;
    this.local = local;
    this.work = work;
    this.thread = Thread.ofPlatform().daemon().name(name).unstarted(this::run);
  }

  static SourceWorker start(String name, Cluster cluster, LocalCluster local, Work work) {
    SourceWorker worker = new SourceWorker(name, cluster, local, work);
    worker.thread.start();
    return worker;
  }

  /** Returns why the work has failed, or an empty text while it succeeds. */
  String problem() {
    return problem;
  }

  private void run() {
    try {
      for (int turn = 0; !closed; turn++) {
        workedAt = System.nanoTime();
        boolean sourceFailed = attempt(turn);
        long spentNanos = System.nanoTime() - workedAt;
        boolean costly = !sourceFailed && spentNanos > COSTLY_TIME.toNanos();
        Thread.sleep(
            costly
                ? Duration.ofNanos(Math.min(spentNanos, COSTLY_PAUSE_MAX.toNanos()))
                : Duration.ofMillis(backoff.nextMillis()));
      }
    } catch (InterruptedException stopped) {
      LOG.debug("a worker of the standby has stopped");
    }
  }

  /** Returns whether the failure was a lost connection, which another endpoint may not have. */
  private boolean attempt(int turn) throws InterruptedException {
    Address endpoint = cluster.members().get(Math.floorMod(turn, cluster.members().size()));
    try (RemoteCluster source = RemoteCluster.of(cluster, turn)) {
      try {
        work.run(source, this::worked);
      } catch (DivergedException diverged) {
        LOG.error(
            "the source has other data than this standby, which stops following it",
            "source",
            endpoint.text(),
            "reason",
            diverged.getMessage());
        local.note(StandbyNote.newBuilder().setDivergence(diverged.getMessage()));
      }
    } catch (IOException | RuntimeException failed) {
      report("source " + endpoint + ": " + RemoteCluster.reason(failed));
      return Status.fromThrowable(failed).getCode() == Status.Code.UNAVAILABLE;
    }
    return false;
  }

  private void worked() {
    problem = "";
    workedAt = System.nanoTime();
    backoff.reset();
  }

  private void report(String reason) {
    if (!closed && problem.isEmpty()) {
      LOG.warn(
          "the standby cannot follow its source, and will try again",
          "task",
          thread.getName(),
          "error",
          reason);
    }
    problem = reason.substring(0, Math.min(reason.length(), PROBLEM_CHARS_MAX));
  }

  @Override
  public void close() {
    closed = true;
    thread.interrupt();
  }
}
