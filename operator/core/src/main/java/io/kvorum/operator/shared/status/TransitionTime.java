package io.kvorum.operator.shared.status;

import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.Condition;
import java.time.Instant;
import java.util.Optional;

/** Computes the {@code lastTransitionTime} of a condition, which changes only with its status. */
public final class TransitionTime {
  private TransitionTime() {}

  /** Returns the time of the stored condition if it has this status, and otherwise {@code now}. */
  public static String of(Optional<Condition> stored, Condition.Status status, Instant now) {
    return stored
        .filter(before -> before.status() == status)
        .map(Condition::lastTransitionTime)
        .orElseGet(() -> Api.time(now));
  }
}
