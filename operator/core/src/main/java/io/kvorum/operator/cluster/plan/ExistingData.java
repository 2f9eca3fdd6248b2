package io.kvorum.operator.cluster.plan;

import io.kvorum.operator.cluster.observe.Inventory.BootstrapMatch;
import io.kvorum.operator.cluster.observe.Inventory.State;
import io.kvorum.operator.cluster.observe.Inventory.Volume;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.BootstrapSpec;
import io.kvorum.operator.shared.keys.ClusterKeys;
import io.kvorum.operator.shared.status.AdvisedCommand;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Decides what a KvorumCluster without a cluster id does about the data that it finds.
 *
 * <ol>
 *   <li>KvorumMembers that have run before are adopted, together with the other PVCs of their
 *       cluster.
 *   <li>Otherwise the PVCs of one cluster are adopted, unless {@code spec.bootstrap} asks for other
 *       data. A {@code bootstrap} that this cluster already had is no such request: it has merely
 *       stayed in the manifest.
 *   <li>Whatever is ambiguous or incomplete is left to the user.
 * </ol>
 */
public final class ExistingData {
  private static final int NAMES_SHOWN = 7;

  private ExistingData() {}

  /** The decision. */
  public sealed interface Finding {}

  /** A new cluster may be bootstrapped. */
  public record None() implements Finding {}

  /** The data is adopted. These PVCs belong to it and have no KvorumMember yet. */
  public record Adoptable(List<Volume> withoutMember) implements Finding {}

  /** The user must decide; the message says how. */
  public record Undecided(String message) implements Finding {}

  /** The members were configured for other addresses, where the original cluster may still run. */
  public record Misplaced(String message) implements Finding {}

  public static Finding find(Situation situation) {
    if (situation.clusterId() != 0 || situation.currentAction().isPresent()) {
      return new None();
    }
    List<Volume> used =
        situation.observation().inventory().volumes().stream()
            .filter(volume -> isUsed(situation, volume))
            .toList();
    List<Volume> spare = spare(situation);
    if (situation.members().stream().anyMatch(MemberView::hasRun)) {
      Set<String> origins = used.stream().map(Volume::origin).collect(Collectors.toSet());
      return adoptable(
          situation,
          used,
          spare.stream()
              .filter(volume -> volume.state() != State.FORMER && origins.contains(volume.origin()))
              .toList());
    }
    List<Volume> candidates =
        spare.stream().filter(volume -> isCandidate(situation, volume)).toList();
    if (candidates.isEmpty()) {
      return withoutCandidates(situation, spare);
    }
    List<Volume> recorded = candidates.stream().filter(volume -> volume.clusterId() != 0).toList();
    // The cluster id is recorded before a member first starts, so the other PVCs of its creators
    // are empty.
    List<Volume> filled =
        candidates.stream()
            .filter(volume ->
                volume.clusterId() != 0
                    || recorded.stream()
                        .noneMatch(other -> other.creator().equals(volume.creator())))
            .toList();
    if (filled.stream().map(Volume::origin).distinct().count() > 1) {
      return new Undecided(
          "the PVCs "
              + names(filled)
              + " hold the data of different clusters; delete those that you do not want, or "
              + setAside(situation));
    }
    return adoptable(situation, used, filled);
  }

  /** Returns the PVCs of another cluster of this name that the running cluster has passed over. */
  public static List<Volume> unused(Situation situation) {
    if (situation.clusterId() == 0
        || situation.recovering()
        || situation.cluster().isMarkedForDeletion()) {
      return List.of();
    }
    return spare(situation).stream()
        .filter(volume ->
            volume.state() != State.FORMER
                && volume.clusterId() != situation.clusterId()
                && !isOwn(situation, volume))
        .toList();
  }

  /**
   * Whether one of the {@link #unused} PVCs was restored after this cluster had started without it.
   */
  public static boolean arrivedLate(Situation situation) {
    return unused(situation).stream()
        .anyMatch(volume -> !volume.createdAt().isBefore(createdAt(situation)));
  }

  /** Returns the time since the KvorumCluster, or the last PVC of an earlier one, was created. */
  public static Duration sinceLastArrival(Situation situation) {
    Stream<Instant> arrivals =
        situation.observation().inventory().volumes().stream()
            .filter(volume -> !isOwn(situation, volume))
            .map(Volume::createdAt);
    return Duration.between(
        Stream.concat(arrivals, Stream.of(createdAt(situation)))
            .max(Comparator.naturalOrder())
            .orElseThrow(),
        situation.at());
  }

  /** Whether the cluster was adopted so recently that a restore may still deliver a missing PVC. */
  public static boolean mayStillArrive(Situation situation) {
    return situation.observation().inventory().volumes().stream()
            .anyMatch(volume -> isUsed(situation, volume) && !isOwn(situation, volume))
        && sinceLastArrival(situation).compareTo(situation.spec().healing().untilRecreate()) < 0;
  }

  private static Instant createdAt(Situation situation) {
    return Api.time(situation.cluster().getMetadata().getCreationTimestamp()).orElse(Instant.EPOCH);
  }

  /** Tells the user about {@link #unused} PVCs. */
  public static String describeUnused(Situation situation) {
    return "the PVCs "
        + names(unused(situation))
        + " hold the data of another cluster of this name, which this cluster does not serve; to"
        + " use that data, delete this KvorumCluster and its own PVCs and create it again;"
        + " otherwise delete those PVCs, or "
        + setAside(situation);
  }

  /** Returns a PVC that is recorded as in use by this cluster and has no KvorumMember. */
  public static Optional<Volume> withoutMember(Situation situation) {
    return spare(situation).stream()
        .filter(volume ->
            volume.state() == State.LIVE
                && volume.clusterId() != 0
                && volume.clusterId() == situation.clusterId())
        .filter(volume ->
            volume.otherPeerUrl().isEmpty() && situation.member(volume.member()).isEmpty())
        .findFirst();
  }

  /** Returns the PVC of a member that is in the member list and has no KvorumMember. */
  public static Optional<Volume> volumeOf(Situation situation, String member, long clusterId) {
    return spare(situation).stream()
        .filter(volume -> volume.member().equals(member) && volume.otherPeerUrl().isEmpty())
        .filter(volume ->
            volume.clusterId() == clusterId
                || (volume.clusterId() == 0
                    && volume.state() == State.LIVE
                    && hasKnownCreator(situation, volume)))
        .findFirst();
  }

  private static boolean hasKnownCreator(Situation situation, Volume volume) {
    return situation.observation().inventory().volumes().stream()
        .anyMatch(other -> isUsed(situation, other) && other.creator().equals(volume.creator()));
  }

  /**
   * Leaves out a PVC that this object has only just created, or whose deletion is not visible yet.
   */
  private static List<Volume> spare(Situation situation) {
    return situation.observation().inventory().volumes().stream()
        .filter(volume ->
            !isUsed(situation, volume) && !(isOwn(situation, volume) && volume.clusterId() == 0))
        .toList();
  }

  private static boolean isOwn(Situation situation, Volume volume) {
    return situation.cluster().getMetadata().getUid().startsWith(volume.creator());
  }

  private static boolean isUsed(Situation situation, Volume volume) {
    return situation.members().stream()
        .anyMatch(member -> member.spec().volumeClaimName().equals(volume.name()));
  }

  private static boolean isCandidate(Situation situation, Volume volume) {
    long expected = situation.observation().inventory().recordedClusterId();
    if (volume.state() == State.FORMER
        || (expected != 0 && volume.clusterId() != 0 && volume.clusterId() != expected)) {
      return false;
    }
    BootstrapSpec bootstrap = situation.spec().bootstrap();
    if (!asksForOtherData(bootstrap)) {
      return true;
    }
    if (bootstrap.empty() && volume.state() == State.RETAINED) {
      return false;
    }
    return volume.bootstrap() == BootstrapMatch.SAME
        || (volume.bootstrap() == BootstrapMatch.UNKNOWN && bootstrap.volumeClaim().isEmpty());
  }

  private static boolean asksForOtherData(BootstrapSpec bootstrap) {
    return bootstrap != null
        && (bootstrap.empty() || bootstrap.restores() || !bootstrap.volumeClaim().isEmpty());
  }

  private static Finding withoutCandidates(Situation situation, List<Volume> spare) {
    long expected = situation.observation().inventory().recordedClusterId();
    if (expected != 0) {
      return new Undecided(
          "this KvorumCluster was restored or copied from cluster "
              + Api.id(expected)
              + " and waits for that cluster's PVCs; "
              + "restore them, or start without them: "
              + AdvisedCommand.annotate(situation.cluster(), ClusterKeys.CLUSTER_ID.name(), ""));
    }
    if (spare.isEmpty() || asksForOtherData(situation.spec().bootstrap())) {
      return new None();
    }
    return new Undecided(
        "the PVCs "
            + names(spare)
            + " were kept from an earlier cluster of this name; to continue with one of them,"
            + " create this KvorumCluster again with bootstrap.volumeClaim; to start empty, create"
            + " it again with bootstrap.empty, delete the PVCs, or "
            + setAside(situation));
  }

  private static Finding adoptable(
      Situation situation, List<Volume> used, List<Volume> withoutMember) {
    Optional<Volume> moved =
        Stream.concat(used.stream(), withoutMember.stream())
            .filter(volume -> !volume.otherPeerUrl().isEmpty())
            .findFirst();
    if (moved.isPresent()) {
      return new Misplaced(
          "the data in PVC "
              + moved.get().name()
              + " belongs to a member at "
              + moved.get().otherPeerUrl()
              + ", and cannot run at another address; use the original namespace and tls.peer"
              + " setting, or delete these objects and copy the cluster with bootstrap.recovery");
    }
    return new Adoptable(
        withoutMember.stream()
            .filter(volume -> situation.member(volume.member()).isEmpty())
            .toList());
  }

  private static String setAside(Situation situation) {
    return "for each, run " + AdvisedCommand.plugin(situation.cluster(), "exclude-pvc") + " PVC";
  }

  private static String names(List<Volume> volumes) {
    String shown =
        volumes.stream()
            .map(Volume::name)
            .sorted()
            .limit(NAMES_SHOWN)
            .collect(Collectors.joining(", "));
    return volumes.size() > NAMES_SHOWN
        ? shown + " and " + (volumes.size() - NAMES_SHOWN) + " more"
        : shown;
  }
}
