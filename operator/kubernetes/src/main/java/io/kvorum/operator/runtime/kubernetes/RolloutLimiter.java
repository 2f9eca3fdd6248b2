package io.kvorum.operator.runtime.kubernetes;

import io.kvorum.operator.plan.Rollout;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Which clusters are being rolled, also where the informers do not show it yet. Passes over many
 * clusters run at the same time, and one change can be to all of them: each decides from what it
 * saw of the others, and takes its place before it acts. Whoever finds none any more decides again.
 */
final class RolloutLimiter {
  /** Longer than an informer lags, and longer than two passes are apart. */
  static final Duration PERMIT_TTL = Duration.ofMinutes(2);

  private final Map<String, Instant> permits = new HashMap<>();

  /**
   * @param rolling uids of all that are rolled as far as the informers know
   */
  synchronized int countOthers(String uid, Set<String> rolling, Instant now) {
    permits.values().removeIf(until -> !until.isAfter(now));
    Set<String> others = new HashSet<>(rolling);
    others.addAll(permits.keySet());
    others.remove(uid);
    return others.size();
  }

  /**
   * This cluster begins.
   *
   * @param seen how many others there were when that was decided; who begins in spite of too many
   *     has a reason for it
   * @return whether it may: others can have been faster
   */
  synchronized boolean tryAcquire(String uid, int seen, Set<String> rolling, Instant now) {
    if (seen < Rollout.CLUSTERS_AT_ONCE
        && countOthers(uid, rolling, now) >= Rollout.CLUSTERS_AT_ONCE) {
      return false;
    }
    renew(uid, now);
    return true;
  }

  synchronized void renew(String uid, Instant now) {
    permits.put(uid, now.plus(PERMIT_TTL));
  }

  synchronized void release(String uid) {
    permits.remove(uid);
  }
}
