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
final class RolloutPlaces {
  /** Longer than an informer lags, and longer than two passes are apart. */
  static final Duration KEPT = Duration.ofMinutes(2);

  private final Map<String, Instant> taken = new HashMap<>();

  /**
   * @param rolling uids of all that are rolled as far as the informers know
   */
  synchronized int others(String uid, Set<String> rolling, Instant now) {
    taken.values().removeIf(until -> !until.isAfter(now));
    Set<String> others = new HashSet<>(rolling);
    others.addAll(taken.keySet());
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
  synchronized boolean begin(String uid, int seen, Set<String> rolling, Instant now) {
    if (seen < Rollout.CLUSTERS_AT_ONCE && others(uid, rolling, now) >= Rollout.CLUSTERS_AT_ONCE) {
      return false;
    }
    goesOn(uid, now);
    return true;
  }

  synchronized void goesOn(String uid, Instant now) {
    taken.put(uid, now.plus(KEPT));
  }

  synchronized void ended(String uid) {
    taken.remove(uid);
  }
}
