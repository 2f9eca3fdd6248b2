package io.kvorum.operator.users.kubernetes;

import io.javaoperatorsdk.operator.api.reconciler.Context;
import io.javaoperatorsdk.operator.api.reconciler.ControllerConfiguration;
import io.javaoperatorsdk.operator.api.reconciler.Reconciler;
import io.javaoperatorsdk.operator.api.reconciler.UpdateControl;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumUser;
import io.kvorum.operator.shared.kubernetes.Informers;
import io.kvorum.operator.shared.kubernetes.Installation;
import io.kvorum.operator.shared.objects.ClusterRef;
import io.kvorum.operator.users.plan.UserStatus;
import java.util.Set;

/**
 * Writes the status of KvorumUsers whose cluster does not exist. {@link WorkloadReconciler} handles
 * all others.
 */
@ControllerConfiguration(name = "kvorumuser")
public final class UserAdmission implements Reconciler<KvorumUser> {
  private final Installation installation;
  private final Set<String> watched;
  private final UserObjects objects;
  private final Informers informers;

  /** Looks for clusters in the watched namespaces, or in all if none is given. */
  public UserAdmission(Installation installation, Informers informers, Set<String> watched) {
    this.informers = informers;
    this.installation = installation;
    this.watched = Set.copyOf(watched);
    this.objects = new UserObjects(installation);
  }

  @Override
  public UpdateControl<KvorumUser> reconcile(KvorumUser user, Context<KvorumUser> context) {
    if (!user.isMarkedForDeletion() && !hasCluster(user)) {
      objects.writeStatus(
          user,
          UserStatus.withReady(
              user, UserStatus.clusterNotFound(user), installation.clock().instant()));
    }
    return UpdateControl.noUpdate();
  }

  private boolean hasCluster(KvorumUser user) {
    if (!watched.isEmpty() && !watched.contains(user.clusterNamespace())) {
      return false;
    }
    if (informers.hasCluster(
        new ClusterRef(user.clusterNamespace(), user.getSpec().clusterRef()))) {
      return true;
    }
    // Reads from the API server, because another controller's cache may still be empty.
    KvorumCluster cluster =
        installation
            .client()
            .resources(KvorumCluster.class)
            .inNamespace(user.clusterNamespace())
            .withName(user.getSpec().clusterRef())
            .get();
    return cluster != null && !cluster.isMarkedForDeletion();
  }
}
