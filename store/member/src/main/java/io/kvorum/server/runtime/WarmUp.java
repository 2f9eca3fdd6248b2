package io.kvorum.server.runtime;

import io.kvorum.files.CheckedFiles;
import io.kvorum.server.config.ServerConfig;
import io.kvorum.server.logging.Log;
import io.kvorum.server.logging.ThreadLogFilter;
import io.kvorum.server.runtime.directory.StartException;
import java.io.IOException;
import java.lang.management.CompilationMXBean;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Warms up the JIT compiler by running load against a {@link ScratchCluster}. The real member
 * receives none of that load. It votes, replicates and serves during the warm-up, but does not
 * report ready. A failed warm-up only logs a warning.
 */
final class WarmUp implements AutoCloseable {
  private static final Log LOG = Log.of(WarmUp.class);

  /**
   * After this many writes the JIT has compiled the hot paths. The limit also bounds the disk
   * usage.
   */
  private static final long WRITES_MAX = 100_000;

  /** The free space needed for the scratch members in addition to the real member's reserve. */
  private static final long FREE_BYTES_MIN = 1L << 30;

  /**
   * The extra time for the scratch members to stop. After it, the member becomes ready in any case.
   */
  private static final Duration GRACE = Duration.ofSeconds(10);

  /**
   * How long a stopping member waits for the warm-up. The next start deletes any files that are
   * left.
   */
  private static final long STOP_SECONDS = 5;

  private final ServerConfig config;
  private final Path directory;
  private final CompletableFuture<Void> finished = new CompletableFuture<>();
  private volatile boolean stopped;

  /** Creates no files yet. The warm-up owns the directory and deletes it. */
  WarmUp(ServerConfig config, Path directory) {
    this.config = config;
    this.directory = directory;
  }

  /** Whether the warm-up no longer delays the member's readiness. */
  boolean isFinished() {
    return finished.isDone();
  }

  /**
   * Starts the warm-up in the background, if it is configured and this runtime has a JIT compiler.
   */
  void start() {
    Duration time = config.warmUpTime();
    if (time.isZero() || !compilesWhileRunning()) {
      deleteLeftovers();
      finished.complete(null);
      return;
    }
    finished.completeOnTimeout(null, time.plus(GRACE).toMillis(), TimeUnit.MILLISECONDS);
    Thread.ofPlatform().daemon().name("warm-up").start(() -> run(time));
  }

  private static boolean compilesWhileRunning() {
    CompilationMXBean compiler = ManagementFactory.getCompilationMXBean();
    return compiler != null && compiler.isCompilationTimeMonitoringSupported();
  }

  private void run(Duration time) {
    long began = System.nanoTime();
    LOG.info(
        "warming up; this member is not ready until the warm-up has finished",
        "warm-up-time-ms",
        time.toMillis());
    try {
      deleteLeftovers();
      if (CheckedFiles.usableBytes(directory.getParent()) < FREE_BYTES_MIN) {
        throw new IOException("it needs 1 GiB of free space in the data directory");
      }
      long writes = load(() -> !stopped && System.nanoTime() - began < time.toNanos());
      long millis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - began);
      LOG.info("warm-up finished", "writes", writes, "took-ms", millis);
    } catch (IOException | StartException | InterruptedException | RuntimeException failed) {
      LOG.warn(
          "warm-up given up; this member serves, but its first requests are slower",
          "error",
          String.valueOf(failed.getMessage()));
    } finally {
      deleteLeftovers();
      finished.complete(null);
    }
  }

  /** Returns how many writes the scratch members took. */
  private long load(BooleanSupplier keepRunning)
      throws IOException, StartException, InterruptedException {
    // People and scripts would mistake the scratch members' log lines for the real member's.
    try (var _ = ThreadLogFilter.muteCurrentThread();
        ScratchCluster scratch = new ScratchCluster(config, directory);
        TrainingLoad one = new TrainingLoad(scratch.start(0), keepRunning);
        TrainingLoad other = new TrainingLoad(scratch.start(1), keepRunning)) {
      long writes = 0;
      while (writes < WRITES_MAX && keepRunning.getAsBoolean()) {
        writes += one.round() + other.round();
      }
      return writes;
    }
  }

  private void deleteLeftovers() {
    try {
      if (Files.exists(directory)) {
        ScratchCluster.delete(directory);
      }
    } catch (IOException e) {
      LOG.warn(
          "cannot delete the files of a warm-up; they hold nothing of yours",
          "directory",
          directory.toString(),
          "error",
          String.valueOf(e.getMessage()));
    }
  }

  @Override
  public void close() {
    stopped = true;
    finished.completeOnTimeout(null, STOP_SECONDS, TimeUnit.SECONDS).join();
  }
}
