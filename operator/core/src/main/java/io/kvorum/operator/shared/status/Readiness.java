package io.kvorum.operator.shared.status;

import io.kvorum.operator.crd.Condition;
import io.kvorum.operator.crd.Condition.Status;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/**
 * What deployment tools see of a resource. In the convention of kstatus, Ready ends a wait, and
 * Stalled fails it. Stalled exists only while it is true, because released plugins would show any
 * other condition that is false as a problem.
 */
public record Readiness(State state, String reason, String message) {
  public static final String READY = "Ready";
  public static final String STALLED = "Stalled";
  private static final int MESSAGE_BYTES = 1024;

  public enum State {
    PROGRESSING,
    READY,
    FAILED
  }

  /** Returns the conditions with Ready and Stalled set to this state. */
  public List<Condition> addTo(List<Condition> conditions, Long generation, Instant now) {
    List<Condition> all = new ArrayList<>(conditions);
    all.removeIf(one -> one.type().equals(READY) || one.type().equals(STALLED));
    String text = Text.bytes(message, MESSAGE_BYTES);
    Status status = state == State.READY ? Status.TRUE : Status.FALSE;
    Condition ready =
        new Condition(
            READY, status, reason, text, since(conditions, READY, status, now), generation);
    all.add(ready);
    if (state == State.FAILED) {
      all.add(stalled(ready, conditions, now));
    }
    return all;
  }

  /** Returns the condition Stalled with the reason and the message of its cause. */
  public static Condition stalled(Condition cause, List<Condition> before, Instant now) {
    return new Condition(
        STALLED,
        Status.TRUE,
        cause.reason(),
        cause.message(),
        since(before, STALLED, Status.TRUE, now),
        cause.observedGeneration());
  }

  private static String since(List<Condition> before, String type, Status status, Instant now) {
    return TransitionTime.of(
        before.stream().filter(one -> one.type().equals(type)).findFirst(), status, now);
  }
}
