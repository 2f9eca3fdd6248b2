package io.kvorum.server.standby;

import io.kvorum.protocol.v1.StandbyStatus;
import io.kvorum.server.metrics.MetricSource;
import io.kvorum.server.metrics.MetricsText;
import java.util.List;
import java.util.Locale;
import java.util.function.Supplier;

/** Exports the status of a standby. */
public record StandbyMetrics(Supplier<StandbyStatus> source) implements MetricSource {
  static String label(StandbyStatus.State state) {
    return state.name().toLowerCase(Locale.ROOT);
  }

  @Override
  public void collect(MetricsText out) {
    StandbyStatus status = source.get();
    for (StandbyStatus.State state :
        List.of(
            StandbyStatus.State.SEEDING,
            StandbyStatus.State.FOLLOWING,
            StandbyStatus.State.DIVERGED,
            StandbyStatus.State.PROMOTED)) {
      out.gauge(
          "kvorum_standby_state",
          "Whether the cluster is a standby in this state.",
          MetricsText.labels("state", label(state)),
          status.getState() == state ? 1 : 0);
    }
    out.gauge(
            "kvorum_standby_lag_revisions",
            "Revisions of the source that this member lacks.",
            (double) status.getLagRevisions())
        .gauge(
            "kvorum_standby_lag_seconds",
            "Time since this member last had everything that the source had.",
            status.getLagMillis() / 1000.0)
        .gauge(
            "kvorum_standby_verified_revision",
            "The newest revision at which the standby and its source were equal.",
            (double) status.getVerifiedRevision())
        .gauge(
            "kvorum_standby_stalled",
            "Whether the standby has not kept up with its source for more than 30 seconds.",
            status.getStalled() ? 1 : 0)
        .counter(
            "kvorum_standby_seeds_total",
            "Snapshots of the source that the cluster has loaded.",
            (double) status.getSeeds());
  }
}
