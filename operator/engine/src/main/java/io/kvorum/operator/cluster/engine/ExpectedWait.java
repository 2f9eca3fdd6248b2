package io.kvorum.operator.cluster.engine;

import io.kvorum.operator.shared.grpc.StoreAdmin.StoreException.Reason;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * Tells a normal wait from a failure that the user must hear of. For example, a cluster refuses to
 * add a member until all its members have been connected for five seconds.
 */
final class ExpectedWait {
  private static final Duration LIMIT = Duration.ofSeconds(30);

  private Optional<Instant> since = Optional.empty();

  /** Returns whether an action that failed for this reason is still only waiting. */
  boolean covers(Reason reason, Instant now) {
    if (reason != Reason.NOT_READY) {
      return false;
    }
    since = Optional.of(since.orElse(now));
    return now.isBefore(since.orElseThrow().plus(LIMIT));
  }

  /** Ends the wait, because the action has taken effect or is no longer needed. */
  void end() {
    since = Optional.empty();
  }
}
