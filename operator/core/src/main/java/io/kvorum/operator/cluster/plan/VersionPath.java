package io.kvorum.operator.cluster.plan;

import io.kvorum.operator.shared.objects.MinorVersion;
import io.kvorum.operator.shared.objects.Unsupported;
import java.util.Optional;

/**
 * Decides from the numbers alone which version may follow which: any patch of the same minor
 * version, and the next or the previous minor version. The way back also depends on the cluster's
 * data, which {@link Rollback} checks.
 *
 * <p>Any supported version can follow one that is too old, because every release reads the data of
 * all earlier ones. {@link OldVersion} makes sure that the old members have stopped by then.
 */
final class VersionPath {
  private VersionPath() {}

  /**
   * Returns why the wanted version cannot follow, or empty if it can.
   *
   * @param running a version that members run; empty if none is known
   */
  static Optional<String> refusal(String running, String wanted) {
    Optional<MinorVersion> to = MinorVersion.parse(wanted);
    if (to.isEmpty()) {
      return Optional.of("\"" + wanted + "\" is not a version");
    }
    if (MinorVersion.isTooOld(wanted)) {
      return Optional.of(Unsupported.version(wanted) + "; raise spec.version");
    }
    return MinorVersion.parse(running)
        .filter(_ -> !MinorVersion.isTooOld(running))
        .flatMap(from -> obstacle(from, to.get()))
        .map(why -> "cannot change from version " + running + " to " + wanted + ", " + why);
  }

  private static Optional<String> obstacle(MinorVersion from, MinorVersion to) {
    if (from.major() != to.major()) {
      return Optional.of("which is another major version");
    }
    if (from.isBefore(to.earliestPredecessor())) {
      return Optional.of("which skips a minor version; raise it by one minor version at a time");
    }
    if (to.isBefore(from.earliestPredecessor())) {
      return Optional.of("which skips a minor version; lower it by one minor version at a time");
    }
    return Optional.empty();
  }
}
