package io.kvorum.operator.cluster.plan;

import io.kvorum.operator.cluster.observe.Observation.PodState;
import io.kvorum.operator.shared.objects.MinorVersion;
import io.kvorum.operator.shared.objects.Unsupported;
import io.kvorum.operator.shared.store.StoreState.MemberAnswer;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Recognizes a cluster whose version is too old for this operator. The operator could misread what
 * such members report, so it neither starts, restarts nor repairs them.
 */
public final class OldVersion {
  private OldVersion() {}

  /** Whether a member has such a version, or a new pod would get one. */
  public static boolean isInUse(Situation situation) {
    return ofMembers(situation).isPresent()
        || MinorVersion.isTooOld(situation.cluster().acceptedVersion());
  }

  /** Returns what the user must do while such members have pods. */
  static Optional<String> refusal(Situation situation) {
    return ofMembers(situation)
        .map(version ->
            Unsupported.version(version)
                + "; the members keep running, but get no changes, repairs or backups. To upgrade"
                + " in one step, set spec.hibernated to true, wait for the phase Hibernated, and"
                + " then raise spec.version and set spec.hibernated to false. To upgrade without"
                + " downtime, run the operator 0.8 until the cluster has version 0.8");
  }

  private static Optional<String> ofMembers(Situation situation) {
    return Stream.concat(
            situation.observation().pods().stream().map(PodState::version),
            situation.observation().store().answers().stream().map(MemberAnswer::kvorumVersion))
        .filter(MinorVersion::isTooOld)
        .findFirst();
  }
}
