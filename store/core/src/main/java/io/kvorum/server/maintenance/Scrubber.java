package io.kvorum.server.maintenance;

import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.MvccStore.ScrubPosition;
import io.kvorum.mvcc.StoreClosedException;
import io.kvorum.server.logging.Log;
import io.kvorum.server.metrics.MetricSource;
import io.kvorum.server.metrics.MetricsText;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;

/**
 * Verifies the store's files in the background, so that damage is repaired before a client needs
 * the data, and before another copy is damaged too.
 *
 * <ol>
 *   <li>A pass reads from the oldest record up to the revision at which it began, at most 8 MiB a
 *       second. Each step pins the files anew, so a pass keeps no file from being deleted.
 *   <li>The first pass begins at the start, and the next one a day after the end of the last.
 *   <li>A pass that fails for another reason than damage begins again after a minute.
 * </ol>
 */
public final class Scrubber implements MetricSource {
  private static final Log LOG = Log.of(Scrubber.class);

  static final long STEP_BYTES = 1L << 20;
  static final Duration STEP_PAUSE = Duration.ofMillis(125);
  static final Duration PASS_PAUSE = Duration.ofDays(1);
  private static final Duration FAILURE_PAUSE = Duration.ofMinutes(1);

  private final MvccStore store;
  private final LongAdder passes = new LongAdder();

  // Only one step runs at a time, and only steps use these fields.
  private ScrubPosition next = ScrubPosition.FIRST;
  private long lastRevision;

  public Scrubber(MvccStore store) {
    this.store = store;
  }

  /**
   * Scrubs until the thread is shut down.
   *
   * @param thread may wait for the disk
   */
  public void start(ScheduledExecutorService thread) {
    schedule(thread, STEP_PAUSE);
  }

  private void schedule(ScheduledExecutorService thread, Duration pause) {
    try {
      var _ =
          thread.schedule(
              () -> step().ifPresent(nextPause -> schedule(thread, nextPause)),
              pause.toMillis(),
              TimeUnit.MILLISECONDS);
    } catch (RejectedExecutionException stopping) {
      // The member is shutting down.
    }
  }

  /** Returns the pause before the next step, or nothing if there is none. */
  Optional<Duration> step() {
    try {
      if (next.equals(ScrubPosition.FIRST)) {
        lastRevision = store.revision();
      }
      Optional<ScrubPosition> rest =
          store.scrub(next, STEP_BYTES).filter(position -> position.main() <= lastRevision);
      next = rest.orElse(ScrubPosition.FIRST);
      if (rest.isEmpty()) {
        passes.increment();
      }
      return Optional.of(rest.isEmpty() ? PASS_PAUSE : STEP_PAUSE);
    } catch (StoreClosedException | RejectedExecutionException stopping) {
      return Optional.empty();
    } catch (IOException | RuntimeException failure) {
      LOG.warn("cannot verify the store's files; trying again", "error", failure.toString());
      next = ScrubPosition.FIRST;
      return Optional.of(FAILURE_PAUSE);
    }
  }

  @Override
  public void collect(MetricsText out) {
    out.counter(
        "kvorum_scrubs_total",
        "Background passes that have verified the checksums of all records.",
        passes.sum());
  }
}
