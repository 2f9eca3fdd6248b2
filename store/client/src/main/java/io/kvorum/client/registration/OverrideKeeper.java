package io.kvorum.client.registration;

import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/**
 * Renews the lease of an instance's override, so that it expires only after the instance is gone.
 */
final class OverrideKeeper {
  private static final long PERIOD_MIN_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long PERIOD_MAX_NANOS = TimeUnit.MINUTES.toNanos(10);

  private final InstanceKeys keys;
  private final EntryStore store;
  private final Schedule schedule;
  private final Executor context;
  private final Runnable onChange;
  private long lease;
  private long renewAt;
  private boolean renewing;

  OverrideKeeper(
      InstanceKeys keys, EntryStore store, Schedule schedule, Executor context, Runnable onChange) {
    this.keys = keys;
    this.store = store;
    this.schedule = schedule;
    this.context = context;
    this.onChange = onChange;
  }

  /**
   * Renews the lease when it is first seen, and then after a third of its TTL, within the bounds.
   *
   * @param retryNanos the pause after a failure
   */
  void keep(InstanceState state, long retryNanos) {
    long current = state.overridePair().getLease();
    if (renewing
        || !LeaseIds.isMarked(keys.override(), current)
        || (current == lease && !schedule.isDue(renewAt))) {
      return;
    }
    lease = current;
    renewing = true;
    store
        .renewOverride(current)
        .whenCompleteAsync(
            (ttlSeconds, failure) -> {
              long pause =
                  failure == null && ttlSeconds > 0
                      ? TimeUnit.SECONDS.toNanos(ttlSeconds) / 3
                      : retryNanos;
              renewAt =
                  schedule.now() + Math.max(PERIOD_MIN_NANOS, Math.min(PERIOD_MAX_NANOS, pause));
              renewing = false;
              onChange.run();
            },
            context);
  }
}
