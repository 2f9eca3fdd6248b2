package io.kvorum.operator.shared.status;

/**
 * The message of a condition Ready that is not true. All kinds of resources build theirs from this
 * record, so that none can leave out the next step.
 *
 * @param cause why the resource is not ready
 * @param nextStep what the user should do, which may be to wait
 */
public record Explanation(String cause, String nextStep) {
  private static final String SEPARATOR = "; ";

  /**
   * Explains a problem whose text may already have a remedy after its first semicolon.
   *
   * @param otherwise the next step if it has none
   */
  public static Explanation of(String text, String otherwise) {
    int end = text.indexOf(SEPARATOR);
    return end < 0
        ? new Explanation(text, otherwise)
        : new Explanation(text.substring(0, end), text.substring(end + SEPARATOR.length()));
  }

  /** Returns the message. A long cause is shortened, so that the next step fits the limit. */
  public String text(int bytesMax) {
    String step = Text.bytes(nextStep, bytesMax / 2);
    String why = Text.bytes(cause, bytesMax - bytesMax / 2 - SEPARATOR.length());
    String whole = cause.contains(nextStep) ? cause : cause + SEPARATOR + nextStep;
    return Text.bytes(whole, bytesMax).equals(whole) ? whole : why + SEPARATOR + step;
  }
}
