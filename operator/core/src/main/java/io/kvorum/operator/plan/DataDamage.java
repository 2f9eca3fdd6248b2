package io.kvorum.operator.plan;

import io.kvorum.operator.observe.Observation.PodState;
import io.kvorum.operator.observe.Observation.Termination;
import java.util.List;
import java.util.regex.Pattern;

/** Recognises the fatal log line of a member that refuses to start because its data is damaged. */
public final class DataDamage {
  /** Every released version uses these words. A full disk or a wrong option has other ones. */
  private static final List<String> PHRASES =
      List.of(
          "data is damaged; replace this member",
          "has already been bootstrapped",
          "damaged marker file",
          "is half-initialised",
          "do not mix the files of different members");

  /**
   * How {@code kvorum inspect} reports a directory without data, and damage up to release 0.3.0.
   */
  private static final Pattern INSPECTED =
      Pattern.compile(
          "is not a member's data directory|the log is damaged|/member/store/\\S+: .*(checksum|is"
              + " missing|missing beside|the manifest says)");

  private DataDamage() {}

  /** Whether a failed {@code kvorum inspect} has found the data damaged or absent. */
  public static boolean isFoundByInspection(String output) {
    return PHRASES.stream().anyMatch(output::contains) || INSPECTED.matcher(output).find();
  }

  /** The kubelet puts the end of a failed container's log into its termination message. */
  static boolean isReportedBy(PodState pod) {
    return pod.lastTermination()
        .map(Termination::message)
        .orElse("")
        .lines()
        .filter(line -> line.contains("\"level\":\"fatal\"") || line.contains("\tfatal\t"))
        .anyMatch(line -> PHRASES.stream().anyMatch(line::contains));
  }
}
