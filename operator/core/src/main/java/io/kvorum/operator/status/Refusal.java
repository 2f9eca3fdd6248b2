package io.kvorum.operator.status;

import io.kvorum.operator.event.EventReason;
import io.kvorum.operator.event.PlannedEvent;

/**
 * Something that the cluster needs and that could not be written.
 *
 * @param object kind and name, e.g. "Service demo-client"
 * @param missing the object is not there, or is somebody else's; false when it is only not as it
 *     should be
 * @param reason of the Event, and of the conditions
 * @param message what is wrong, in the words of whoever refused it
 * @param passing it settles by itself in a moment, and nobody needs an Event of it
 */
public record Refusal(
    String object, boolean missing, EventReason reason, String message, boolean passing) {
  /** A refusal that stays until somebody does something. */
  public Refusal(String object, boolean missing, EventReason reason, String message) {
    this(object, missing, reason, message, false);
  }

  /** As one sentence. */
  public String text() {
    return object + ": " + message;
  }

  /** What the user is told of it. */
  public PlannedEvent event() {
    return new PlannedEvent(reason, "", text());
  }
}
