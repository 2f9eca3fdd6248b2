package io.kvorum.operator.cluster.plan;

import io.kvorum.operator.cluster.observe.Observation.PodState;
import io.kvorum.operator.cluster.observe.Observation.Termination;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.Condition;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * What a failed member or {@code kvorum inspect} has said about the data, in the field {@code
 * data-state}.
 */
public enum DataVerdict {
  /** The member is replaced at once. */
  DAMAGED,
  /** The files may be intact or somebody else's, so a person decides. */
  REFUSED,
  /** The member has writes that the others lack. It is replaced at once, and its volume is kept. */
  DIVERGED,
  /** The failure proves nothing about the data. */
  UNKNOWN;

  /** The field ends its line in both log formats. The line's start may have been cut off. */
  private static final Pattern FIELD = Pattern.compile("\"data-state\": ?\"([a-z-]+)\"}\\s*$");

  /** Whether a failed {@code kvorum inspect} has found the data damaged or absent. */
  public static boolean inspectionFoundDamage(String output) {
    return inLog(output).equals(Optional.of(DAMAGED));
  }

  /** Returns the verdict of the last fatal record in the end of a log, if there is one. */
  public static Optional<DataVerdict> inLog(String log) {
    return log.lines().toList().reversed().stream()
        .flatMap(line -> inLine(line).stream())
        .findFirst();
  }

  /**
   * A new pod has no termination message, so the stored condition counts until the member serves.
   */
  static DataVerdict of(MemberView member) {
    if (!member.broken()) {
      return UNKNOWN;
    }
    return lastTermination(member)
        .flatMap(ended -> inLog(ended.message()))
        .filter(verdict -> verdict != UNKNOWN)
        .orElseGet(() -> stored(member));
  }

  /** Whether the member has failed with a fatal record that the operator cannot see. */
  static boolean isHidden(MemberView member) {
    return member.broken()
        && lastTermination(member)
            .filter(ended -> ended.exitCode() == 1 && inLog(ended.message()).isEmpty())
            .isPresent();
  }

  /** Whether the volume may hold intact data that exists nowhere else. */
  public boolean keepsVolume() {
    return this == REFUSED || this == DIVERGED;
  }

  /** Returns the reason of the member's condition Ready, for a verdict that keeps the volume. */
  public String reason() {
    return "Data" + Api.word(this);
  }

  private static DataVerdict stored(MemberView member) {
    String reason = member.condition("Ready").map(Condition::reason).orElse("");
    return Stream.of(REFUSED, DIVERGED)
        .filter(one -> one.reason().equals(reason))
        .findFirst()
        .orElse(UNKNOWN);
  }

  private static Optional<Termination> lastTermination(MemberView member) {
    return member.pod().flatMap(PodState::lastTermination);
  }

  private static Optional<DataVerdict> inLine(String line) {
    Matcher field = FIELD.matcher(line);
    if (field.find()) {
      return Optional.of(
          switch (field.group(1)) {
            case "damaged" -> DAMAGED;
            case "diverged" -> DIVERGED;
            case "unknown" -> UNKNOWN;
            // A value of a later release must not cost a volume.
            default -> REFUSED;
          });
    }
    boolean fatal = line.contains("\"level\":\"fatal\"") || line.contains("\tfatal\t");
    return fatal ? Optional.of(UNKNOWN) : Optional.empty();
  }
}
