package io.kvorum.server.runtime;

import io.kvorum.server.config.ServerConfig;
import io.kvorum.server.logging.Log;
import io.kvorum.server.logging.ThreadLogFilter;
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
 * Has Java compile the paths of requests before clients take them, by load on a {@link
 * ScratchCluster}. The member itself gets none of it and votes, replicates and serves meanwhile; it
 * only does not say that it is ready. A warm-up that fails is a warning and nothing else.
 */
final class WarmUp implements AutoCloseable {
  private static final Log LOG = Log.of(WarmUp.class);

  /** By then Java has compiled what it will. It also bounds the files. */
  private static final long WRITES_MAX = 100_000;

  /** Room for the scratch members beside the reserve of the real one. */
  private static final long FREE_BYTES_LEAST = 1L << 30;

  /** Beyond its time, for the scratch members to stop. Then the member is ready all the same. */
  private static final Duration GRACE = Duration.ofSeconds(10);

  /** Of a member that stops. What is left then is deleted by the next start. */
  private static final long STOP_SECONDS = 5;

  private final ServerConfig config;
  private final Path directory;
  private final CompletableFuture<Void> over = new CompletableFuture<>();
  private volatile boolean stopped;

  /** Makes nothing yet; the directory is its own. */
  WarmUp(ServerConfig config, Path directory) {
    this.config = config;
    this.directory = directory;
  }

  /** Whether the member need not wait for it any longer. */
  boolean isOver() {
    return over.isDone();
  }

  /** Begins in the background, if one is wanted and this program is compiled while it runs. */
  void start() {
    Duration time = config.warmUpTime();
    if (time.isZero() || !compilesWhileRunning()) {
      deleteLeftovers();
      over.complete(null);
      return;
    }
    over.completeOnTimeout(null, time.plus(GRACE).toMillis(), TimeUnit.MILLISECONDS);
    Thread.ofPlatform().daemon().name("warm-up").start(() -> run(time));
  }

  private static boolean compilesWhileRunning() {
    CompilationMXBean compiler = ManagementFactory.getCompilationMXBean();
    return compiler != null && compiler.isCompilationTimeMonitoringSupported();
  }

  private void run(Duration time) {
    long began = System.nanoTime();
    LOG.info("warming up; this member is not ready until the warm-up has finished", "warm-up-time-ms", time.toMillis());
    try {
      deleteLeftovers();
      if (Files.getFileStore(directory.getParent()).getUsableSpace() < FREE_BYTES_LEAST) {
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
      over.complete(null);
    }
  }

  /** Returns how many writes the scratch members took. */
  private long load(BooleanSupplier goOn) throws IOException, StartException, InterruptedException {
    // Their lines would be taken for the member's, by people and by scripts.
    try (var _ = ThreadLogFilter.muteCurrentThread();
        ScratchCluster scratch = new ScratchCluster(config, directory);
        TrainingLoad one = new TrainingLoad(scratch.start(0), goOn);
        TrainingLoad other = new TrainingLoad(scratch.start(1), goOn)) {
      long writes = 0;
      while (writes < WRITES_MAX && goOn.getAsBoolean()) {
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
    over.completeOnTimeout(null, STOP_SECONDS, TimeUnit.SECONDS).join();
  }
}
