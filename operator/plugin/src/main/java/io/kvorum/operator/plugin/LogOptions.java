package io.kvorum.operator.plugin;

import io.kvorum.client.PointInTime;
import io.kvorum.operator.cluster.member.MemberPod;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;

/** The options of {@code kubectl kvorum logs}. They have the names that kubectl logs uses. */
final class LogOptions {
  @Option(
      names = {"-f", "--follow"},
      description = "Keep printing new lines, also of members that restart or join.")
  boolean follow;

  @Option(
      names = {"-p", "--previous"},
      description = "Print the log from before the container's last restart.")
  boolean previous;

  @Option(
      names = "--tail",
      paramLabel = "LINES",
      description = "Print only the last lines of each member (default: all).")
  long tail = -1;

  @Option(
      names = "--since",
      paramLabel = "TIME",
      converter = Since.class,
      description = "Print only lines that are newer than this: " + PointInTime.FORMS + ".")
  Duration since = Duration.ZERO;

  @Option(names = "--timestamps", description = "Print the time of each line.")
  boolean timestamps;

  @Option(
      names = {"-c", "--container"},
      description = "Container, for example restore or a sidecar (default: ${DEFAULT-VALUE}).")
  String container = MemberPod.CONTAINER;

  /** Reads a time, and returns its age. */
  static final class Since implements ITypeConverter<Duration> {
    @Override
    public Duration convert(String text) {
      Clock now = Clock.fixed(Instant.now(), PointInTime.systemClock().getZone());
      return Duration.between(Plugin.instant(text, now), now.instant());
    }
  }

  /** The parameters of a log request that select the lines. */
  List<String> selection() {
    List<String> parameters = new ArrayList<>(since(since));
    if (tail >= 0) {
      parameters.add("tailLines=" + tail);
    }
    if (previous) {
      parameters.add("previous=true");
    }
    return parameters;
  }

  /** The parameter for lines that are newer than this; none for zero. */
  static List<String> since(Duration age) {
    return age.isZero() ? List.of() : List.of("sinceSeconds=" + Math.max(1, age.toSeconds()));
  }
}
