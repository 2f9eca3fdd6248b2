package io.kvorum.operator.shared.kubernetes;

import io.kvorum.operator.shared.objects.Defaults;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Limits how many clusters are in a rolling update at the same time. Clusters are reconciled
 * concurrently and the informers lag, so one change could start all of them at once. Each cluster
 * therefore acquires a permit before it acts, and plans again if it gets none.
 */
public final class RolloutLimiter {
  /** This exceeds both the informers' lag and the interval between reconciles. */
  static final Duration PERMIT_TTL = Duration.ofMinutes(2);

  private final Map<String, Instant> permits = new HashMap<>();

  /**
   * Counts the other clusters that are in a rolling update or hold a permit.
   *
   * @param rolling the UIDs of the clusters that the informers show in a rolling update
   */
  public synchronized int countOthers(String uid, Set<String> rolling, Instant now) {
    permits.values().removeIf(until -> !until.isAfter(now));
    Set<String> others = new HashSet<>(rolling);
    others.addAll(permits.keySet());
    others.remove(uid);
    return others.size();
  }

  /**
   * Acquires a permit for a cluster that begins a rolling update.
   *
   * @param seen the number of other rolling updates when the plan was made; a plan that exceeds the
   *     limit knowingly always gets its permit
   * @return false if other clusters have taken the last permits since
   */
  public synchronized boolean tryAcquire(String uid, int seen, Set<String> rolling, Instant now) {
    if (seen < Defaults.CLUSTERS_AT_ONCE
        && countOthers(uid, rolling, now) >= Defaults.CLUSTERS_AT_ONCE) {
      return false;
    }
    renew(uid, now);
    return true;
  }

  public synchronized void renew(String uid, Instant now) {
    permits.put(uid, now.plus(PERMIT_TTL));
  }

  public synchronized void release(String uid) {
    permits.remove(uid);
  }
}
