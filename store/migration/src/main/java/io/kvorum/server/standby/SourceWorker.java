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
import java.util.function.Function;

/**
 * A thread that works with the source. After a failure it pauses, and starts the work again at the
 * next endpoint.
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

  /**
   * Space and memory do not come back quickly, and each attempt costs the source a hash or a
   * snapshot.
   */
  private static final Duration EXHAUSTED_PAUSE_MIN = Duration.ofSeconds(5);

  /** Work that ends only with an exception. */
  @FunctionalInterface
  interface Work {
    /**
     * Calls {@code worked} after each step that succeeds, which resets the backoff. The connection
     * is made only if it is used.
     */
    void run(RemoteCluster source, Runnable worked) throws IOException, InterruptedException;
  }

  private final Cluster cluster;
  private final LocalCluster local;
  private final Function<Address, String> subject;
  private final Work work;
  private final Backoff backoff = new Backoff(new Random(), Backoff.FIRST_MILLIS, PAUSE_MILLIS_MAX);
  private final Thread thread;
  private volatile String problem = "";
  private volatile boolean closed;
  private long workedAt;

  private SourceWorker(
      String name,
      Cluster cluster,
      LocalCluster local,
      Function<Address, String> subject,
      Work work) {
    this.subject = subject;
    this.cluster = cluster;
    this.local = local;
    this.work = work;
    this.thread = Thread.ofPlatform().daemon().name(name).unstarted(this::run);
  }

  /** Starts a worker. {@code subject} says what a failure at an endpoint is reported about. */
  static SourceWorker start(
      String name,
      Cluster cluster,
      LocalCluster local,
      Function<Address, String> subject,
      Work work) {
    SourceWorker worker = new SourceWorker(name, cluster, local, subject, work);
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
        long began = System.nanoTime();
        workedAt = began;
        Thread.sleep(pause(attempt(turn), began));
      }
    } catch (InterruptedException stopped) {
      LOG.debug("a worker of the standby has stopped");
    }
  }

  private Duration pause(Status failure, long began) {
    long now = System.nanoTime();
    if (failure.getCode() == Status.Code.RESOURCE_EXHAUSTED) {
      return Duration.ofNanos(
          Math.clamp(now - began, EXHAUSTED_PAUSE_MIN.toNanos(), COSTLY_TIME.toNanos()));
    }
    // Another endpoint may not have lost its connection.
    boolean costly =
        failure.getCode() != Status.Code.UNAVAILABLE && now - workedAt > COSTLY_TIME.toNanos();
    return costly
        ? Duration.ofNanos(Math.min(now - workedAt, COSTLY_PAUSE_MAX.toNanos()))
        : Duration.ofMillis(backoff.nextMillis());
  }

  private Status attempt(int turn) throws InterruptedException {
    Address endpoint = cluster.members().get(Math.floorMod(turn, cluster.members().size()));
    try (RemoteCluster source = RemoteCluster.of(cluster, turn)) {
      try {
        work.run(source, this::worked);
      } catch (DivergedException diverged) {
        LOG.error(
            "the source may have another history than this standby, which stops following it",
            "source",
            endpoint.text(),
            "reason",
            diverged.getMessage());
        local.note(StandbyNote.newBuilder().setDivergence(diverged.getMessage()));
      }
    } catch (IOException | RuntimeException failed) {
      report(subject.apply(endpoint) + ": " + RemoteCluster.reason(failed));
      return Status.fromThrowable(failed);
    }
    return Status.OK;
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
