package io.kvorum.operator.shared.status;

/**
 * An object that the cluster needs and that could not be written.
 *
 * @param object its kind and name, such as "Service demo-client"
 * @param missing true if the object is absent or has another owner, and false if it is only
 *     outdated
 * @param reason the reason of the Event and of the conditions
 * @param message the error as it was returned
 * @param passing whether the problem resolves itself soon and needs no Event
 */
public record Refusal(
    String object, boolean missing, EventReason reason, String message, boolean passing) {
  /** Creates a refusal that lasts until a user acts. */
  public Refusal(String object, boolean missing, EventReason reason, String message) {
    this(object, missing, reason, message, false);
  }

  /** Returns the object and the message as one line. */
  public String text() {
    return object + ": " + message;
  }

  /** Returns the Event that reports this refusal. */
  public PlannedEvent event() {
    return new PlannedEvent(reason, "", text());
  }
}
