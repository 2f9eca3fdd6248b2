package io.kvorum.server.maintenance;

import io.kvorum.mvcc.ReadView;
import io.kvorum.mvcc.StoreClosedException;
import io.kvorum.mvcc.StoreCorruptException;
import io.kvorum.server.metrics.MetricSource;
import io.kvorum.server.metrics.MetricsText;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Verifies the checksums of all records in the background, so that damage is found before a client
 * or a new member needs the data.
 *
 * <ol>
 *   <li>A pass reads from the oldest record up to the revision at which it began, at most 8 MiB a
 *       second. Each step has its own view, so a pass keeps no file from being deleted.
 *   <li>The next pass begins a day after the end of the last one.
 *   <li>At the first damage, the scrubber reports it and stops.
 * </ol>
 */
public final class Scrubber implements MetricSource {
  /** A start verifies a store up to this size at once, which takes a fraction of a second. */
  public static final long VERIFIED_AT_START_BYTES_MAX = 64L << 20;

  static final long STEP_BYTES = 1L << 20;
  static final Duration STEP_PAUSE = Duration.ofMillis(125);
  static final Duration PASS_PAUSE = Duration.ofDays(1);

  private final Supplier<ReadView> views;
  private final Consumer<StoreCorruptException> onDamage;
  private final LongAdder passes = new LongAdder();

  // Only one step runs at a time, and only steps use these fields.
  private ReadView.Position next = ReadView.Position.FIRST;
  private long lastRevision;

  public Scrubber(Supplier<ReadView> views, Consumer<StoreCorruptException> onDamage) {
    this.views = views;
    this.onDamage = onDamage;
  }

  /**
   * Scrubs until the thread is shut down.
   *
   * @param thread may wait for the disk
   * @param verified whether the start has just verified all records
   */
  public void start(ScheduledExecutorService thread, boolean verified) {
    schedule(thread, verified ? PASS_PAUSE : STEP_PAUSE);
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
    try (ReadView view = views.get()) {
      if (next.equals(ReadView.Position.FIRST)) {
        lastRevision = view.revision();
      }
      Optional<ReadView.Position> rest =
          view.verify(next, STEP_BYTES).filter(position -> position.main() <= lastRevision);
      next = rest.orElse(ReadView.Position.FIRST);
      if (rest.isEmpty()) {
        passes.increment();
      }
      return Optional.of(rest.isEmpty() ? PASS_PAUSE : STEP_PAUSE);
    } catch (StoreClosedException stopping) {
      return Optional.empty();
    } catch (UncheckedIOException failure) {
      onDamage.accept(StoreCorruptException.in(failure).orElseThrow(() -> failure));
      return Optional.empty();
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
