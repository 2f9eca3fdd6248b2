package io.kvorum.server.maintenance;

import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.MvccStore.ScrubPosition;
import io.kvorum.server.duty.Duties;
import io.kvorum.server.metrics.MetricSource;
import io.kvorum.server.metrics.MetricsText;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.LongAdder;

/**
 * Verifies the store's files in the background, so that damage is repaired before a client needs
 * the data, and before another copy is damaged too.
 *
 * <ol>
 *   <li>A pass reads from the oldest record up to the revision at which it began, at most 8 MiB a
 *       second. Each step pins the files anew, so a pass keeps no file from being deleted.
 *   <li>The first pass begins at the start, and the next one a day after the end of the last.
 *   <li>A pass that a restart has interrupted is finished first.
 *   <li>A step that fails for another reason than damage is repeated after a minute.
 * </ol>
 */
public final class Scrubber implements MetricSource {

  static final long STEP_BYTES = 1L << 20;
  static final Duration STEP_PAUSE = Duration.ofMillis(125);
  static final Duration PASS_PAUSE = Duration.ofDays(1);
  private static final Duration FAILURE_PAUSE = Duration.ofMinutes(1);

  private final MvccStore store;
  private final LongAdder passes = new LongAdder();

  // Only one step runs at a time, and only steps change these fields.
  private volatile ScrubPosition next;
  private long lastRevision;
  private boolean resumed;

  public Scrubber(MvccStore store, DutyProgress progress) {
    this.store = store;
    long[] saved = progress.get(DutyProgress.SCRUB);
    resumed = saved.length > 0;
    next = resumed ? new ScrubPosition(saved[0], (int) saved[1]) : ScrubPosition.FIRST;
    lastRevision = store.revision();
    progress.track(DutyProgress.SCRUB, () -> encode(next));
  }

  private static long[] encode(ScrubPosition at) {
    return at.equals(ScrubPosition.FIRST) ? new long[0] : new long[] {at.main(), at.sub()};
  }

  /** Scrubs on a thread that may wait for the disk. */
  public void start(Duties duties, ScheduledExecutorService thread) {
    duties.repeat(
        "store-scrub",
        thread,
        STEP_PAUSE.toMillis(),
        FAILURE_PAUSE.toMillis(),
        () -> step().toMillis());
  }

  /** Returns the pause before the next step. */
  Duration step() throws IOException {
    if (next.equals(ScrubPosition.FIRST)) {
      lastRevision = store.revision();
      resumed = false;
    }
    Optional<ScrubPosition> rest =
        store.scrub(next, STEP_BYTES).filter(position -> position.main() <= lastRevision);
    next = rest.orElse(ScrubPosition.FIRST);
    if (rest.isEmpty()) {
      passes.increment();
    }
    return rest.isEmpty() && !resumed ? PASS_PAUSE : STEP_PAUSE;
  }

  @Override
  public void collect(MetricsText out) {
    out.counter(
        "kvorum_scrubs_total",
        "Background passes that have verified the checksums of all records.",
        passes.sum());
  }
}
