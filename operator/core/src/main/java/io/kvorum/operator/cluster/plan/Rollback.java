package io.kvorum.operator.cluster.plan;

import io.kvorum.operator.crd.Condition.Status;
import io.kvorum.operator.crd.KvorumClusterStatus;
import io.kvorum.operator.crd.KvorumClusterStatus.FeatureLevel;
import io.kvorum.operator.crd.KvorumClusterStatus.Version;
import io.kvorum.operator.crd.StatusMigration;
import io.kvorum.operator.shared.objects.MinorVersion;
import io.kvorum.operator.shared.store.StoreState.MemberAnswer;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Finds the earliest version that a cluster can return to, from the feature level that its members
 * report.
 *
 * <p>The level must be known while the members are down too, so the status stores it.
 */
public final class Rollback {
  /** The type of the condition. */
  public static final String POSSIBLE = "RollbackPossible";

  /** The first release of each feature level. For later levels, only the members can tell. */
  private static final Map<Integer, MinorVersion> FIRST_RELEASES =
      Map.of(
          1, new MinorVersion(0, 1),
          2, new MinorVersion(0, 1),
          3, new MinorVersion(0, 2),
          4, new MinorVersion(0, 3),
          5, new MinorVersion(0, 4));

  /** The reasons of the condition. */
  public enum Reason {
    FEATURE_LEVEL_SUPPORTED,
    FEATURE_LEVEL_TOO_HIGH,
    FEATURE_LEVEL_UNKNOWN,
    NO_EARLIER_VERSION
  }

  /** What the condition says. */
  public record Finding(Status status, Reason reason, String message) {}

  /** A feature level, with the earliest version that is known to support it. */
  private record Level(int number, MinorVersion needs) {
    String describe() {
      return "it uses feature level " + number + ", which needs version " + needs + " or later";
    }
  }

  private Rollback() {}

  /** Returns the condition, or empty before any member has reported its version. */
  public static Optional<Finding> finding(Situation situation) {
    return newestVersion(situation)
        .flatMap(MinorVersion::parse)
        .map(newest -> finding(situation, newest));
  }

  private static Finding finding(Situation situation, MinorVersion newest) {
    Optional<Level> known = level(situation);
    if (known.isEmpty()) {
      return new Finding(
          Status.UNKNOWN,
          Reason.FEATURE_LEVEL_UNKNOWN,
          "no member has reported the cluster's feature level yet");
    }
    Level level = known.get();
    MinorVersion previous = newest.earliestPredecessor();
    if (previous.equals(newest)) {
      return impossible(Reason.NO_EARLIER_VERSION, "an earlier minor version", level);
    }
    if (!level.needs().isBefore(newest)) {
      return impossible(Reason.FEATURE_LEVEL_TOO_HIGH, "an earlier minor version", level);
    }
    return new Finding(
        Status.TRUE,
        Reason.FEATURE_LEVEL_SUPPORTED,
        "the cluster can return to version " + previous + "; " + level.describe());
  }

  private static Finding impossible(Reason reason, String where, Level level) {
    return new Finding(
        Status.FALSE, reason, "the cluster cannot return to " + where + "; " + level.describe());
  }

  /** Returns why this version cannot run the cluster, or empty if its level allows it. */
  public static Optional<String> levelRefusal(Situation situation, String version) {
    Optional<MinorVersion> wanted = MinorVersion.parse(version);
    return level(situation)
        .filter(level -> wanted.filter(minor -> minor.isBefore(level.needs())).isPresent())
        .map(level ->
            "the cluster cannot return to version "
                + version
                + "; "
                + level.describe()
                + "; set spec.version back to "
                + newestVersion(situation).orElse(level.needs().toString())
                + ", or restore a backup into a new cluster");
  }

  /** Returns why a rollback to this version must not begin yet, or empty if it is no rollback. */
  static Optional<String> reasonToWait(Situation situation, String version) {
    Optional<MinorVersion> agreed = MinorVersion.parse(agreedVersion(situation));
    Optional<MinorVersion> wanted = MinorVersion.parse(version);
    // Until all members have run the new version, going back is also the cure for its failures.
    if (agreed.isEmpty() || wanted.isEmpty() || !wanted.get().isBefore(agreed.get())) {
      return Optional.empty();
    }
    if (level(situation).isPresent()) {
      return Optional.empty();
    }
    return Optional.of(
        "the cluster cannot return to version "
            + version
            + " until a member runs and reports the feature level");
  }

  /** Returns the highest version that a member runs, or that all of them ran last. */
  public static Optional<String> newestVersion(Situation situation) {
    return versions(situation).stream()
        .max(Comparator.comparing(version -> MinorVersion.parse(version).orElseThrow()));
  }

  /** Returns the version that all members ran last, and those that they run now. */
  static List<String> versions(Situation situation) {
    return Stream.concat(
            Stream.of(agreedVersion(situation)),
            answers(situation).map(MemberAnswer::kvorumVersion))
        .filter(version -> MinorVersion.parse(version).isPresent())
        .distinct()
        .toList();
  }

  /** Returns the version that all members ran last, or an empty text. */
  static String agreedVersion(Situation situation) {
    Version version = situation.status().version();
    return version == null || version.cluster() == null ? "" : version.cluster();
  }

  private static Optional<Level> level(Situation situation) {
    List<Level> reported = answers(situation).flatMap(answer -> levelOf(answer).stream()).toList();
    // A restore lowers the level. Without a quorum, a lower level may be that of a lagging member.
    boolean current = situation.quorumAvailable() && !reported.isEmpty();
    Stream<Level> remembered =
        stored(situation.status()).stream()
            .filter(
                old -> !current || reported.stream().anyMatch(now -> now.number() == old.number()));
    return Stream.concat(reported.stream(), remembered)
        .max(
            Comparator.comparingInt(Level::number)
                .thenComparing(Level::needs, Comparator.reverseOrder()));
  }

  /** A member proves that its version supports the level. */
  private static Optional<Level> levelOf(MemberAnswer answer) {
    int number = answer.featureLevel();
    return MinorVersion.parse(answer.kvorumVersion())
        .filter(_ -> number > 0)
        .map(running -> new Level(number, FIRST_RELEASES.getOrDefault(number, running)));
  }

  private static Optional<Level> stored(KvorumClusterStatus status) {
    return Optional.ofNullable(status.featureLevel())
        .or(() -> StatusMigration.featureLevel(status))
        .flatMap(
            old -> MinorVersion.parse(old.minVersion()).map(min -> new Level(old.number(), min)));
  }

  public static Optional<FeatureLevel> featureLevel(Situation situation) {
    return level(situation).map(level -> new FeatureLevel(level.number, level.needs.toString()));
  }

  private static Stream<MemberAnswer> answers(Situation situation) {
    return situation.members().stream()
        .flatMap(member -> member.answer().stream())
        .filter(answer -> answer.clusterId() == situation.clusterId());
  }
}
