package io.kvorum.operator.cluster.kubernetes.revision;

import io.fabric8.kubernetes.api.model.Pod;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumMember;
import io.kvorum.operator.shared.kubernetes.Caches;
import io.kvorum.operator.shared.kubernetes.Installation;
import io.kvorum.operator.shared.kubernetes.RolloutLimiter;
import io.kvorum.operator.shared.objects.ClusterRef;
import io.kvorum.operator.shared.objects.Defaults;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Coordinates one cluster's rolling updates with those of all other clusters. It chooses the image
 * with {@link StagedImageRollout}, and takes a permit from the {@link RolloutLimiter}. Not
 * thread-safe.
 */
public final class RolloutCoordinator {
  private final Installation installation;
  private final ClusterRef target;
  private StagedImageRollout.Choice choice;
  private int otherRollouts;

  public RolloutCoordinator(Installation installation, ClusterRef target) {
    this.installation = installation;
    this.target = target;
  }

  /** Chooses the image and counts the other rolling updates, at the start of a reconcile. */
  public void observe(KvorumCluster cluster, List<KvorumMember> members, List<Pod> pods) {
    Defaults defaults = installation.defaults();
    Caches caches = installation.caches();
    choice =
        StagedImageRollout.previousImage(defaults, cluster, members, pods)
            .map(kept ->
                StagedImageRollout.of(
                        defaults, caches.clusters(), caches.pods(), installation.clock().instant())
                    .choose(cluster, kept, pods))
            .orElseGet(() -> new StagedImageRollout.Choice(defaults, ""));
    otherRollouts =
        installation
            .rollouts()
            .countOthers(cluster.getMetadata().getUid(), rolling(), installation.clock().instant());
  }

  /** Returns the defaults with which pods are created in this reconcile. */
  public Defaults defaults() {
    return choice == null ? installation.defaults() : choice.defaults();
  }

  /** Returns why the members keep their previous image, or the empty string. */
  public String waitReason() {
    return choice.waitReason();
  }

  public int otherRollouts() {
    return otherRollouts;
  }

  /**
   * Acquires, renews or releases the permit before a status is written.
   *
   * @throws RolloutLimitException if the new status begins a rolling update and no permit is left
   */
  public void updatePermit(KvorumCluster cluster, KvorumCluster changed) {
    String uid = changed.getMetadata().getUid();
    RolloutLimiter limiter = installation.rollouts();
    if (!StagedImageRollout.isRolling(changed)) {
      limiter.release(uid);
    } else if (StagedImageRollout.isRolling(cluster)) {
      limiter.renew(uid, installation.clock().instant());
    } else if (!limiter.tryAcquire(uid, otherRollouts, rolling(), installation.clock().instant())) {
      throw new RolloutLimitException(target);
    }
  }

  /** Returns the UIDs of the clusters that the informers show in a rolling update. */
  private Set<String> rolling() {
    return installation.caches().clusters().stream()
        .filter(StagedImageRollout::isRolling)
        .map(one -> one.getMetadata().getUid())
        .collect(Collectors.toSet());
  }

  /**
   * Other clusters took the last places while this one decided to be rolled: no member was touched,
   * and the next pass sees them.
   */
  public static final class RolloutLimitException extends RuntimeException {
    RolloutLimitException(ClusterRef target) {
      super(
          target.namespace()
              + "/"
              + target.name()
              + " waits until other clusters have been updated");
    }
  }
}
