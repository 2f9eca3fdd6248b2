package io.kvorum.server.watch;

import io.kvorum.server.metrics.Histogram;
import io.kvorum.server.metrics.MetricsText;
import java.util.function.LongSupplier;

/** Latency histograms of the watch thread, under the metric names of etcd's send loop. */
final class WatchTimes {
  private static final double FIRST_SECONDS = 0.001;
  private static final int BOUNDS = 14;

  private final LongSupplier nanoClock;
  private final Histogram events = new Histogram(FIRST_SECONDS, BOUNDS);
  private final Histogram perEvent = new Histogram(FIRST_SECONDS, BOUNDS);
  private final Histogram control = new Histogram(FIRST_SECONDS, BOUNDS);
  private final Histogram progress = new Histogram(FIRST_SECONDS, BOUNDS);

  /**
   * @param nanoClock a monotonic clock
   */
  WatchTimes(LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
  }

  long now() {
    return nanoClock.getAsLong();
  }

  /**
   * Records that a response with events was handed to its stream. {@code began} is from {@link
   * #now}.
   */
  void sent(long began, int count) {
    long nanos = now() - began;
    events.record(nanos);
    perEvent.record(nanos / count);
  }

  /** Records the response to a client's request. */
  void recordControl(long began) {
    control.record(now() - began);
  }

  /** Records one round of progress notifications for a stream. */
  void recordProgress(long began) {
    progress.record(now() - began);
  }

  void collect(MetricsText out) {
    String prefix = "etcd_debugging_server_watch_send_loop_";
    out.histogram(
            prefix + "watch_stream_duration_seconds",
            "The total duration in seconds of running through the send loop watch stream response"
                + " all events.",
            events)
        .histogram(
            prefix + "watch_stream_duration_per_event_seconds",
            "The average duration in seconds of running through the send loop watch stream"
                + " response, per event.",
            perEvent)
        .histogram(
            prefix + "control_stream_duration_seconds",
            "The total duration in seconds of running through the send loop control stream"
                + " response.",
            control)
        .histogram(
            prefix + "progress_duration_seconds",
            "The total duration in seconds of running through the progress loop control stream"
                + " response.",
            progress);
  }
}
