package io.kvorum.operator.api;

import io.fabric8.kubernetes.api.model.Namespaced;
import io.fabric8.kubernetes.client.CustomResource;
import io.fabric8.kubernetes.model.annotation.Categories;
import io.fabric8.kubernetes.model.annotation.Group;
import io.fabric8.kubernetes.model.annotation.Plural;
import io.fabric8.kubernetes.model.annotation.ShortNames;
import io.fabric8.kubernetes.model.annotation.Version;

/** The cluster that a user wants, and how it is doing. */
@Group(Api.GROUP)
@Version(Api.VERSION)
@Plural("kvorumclusters")
@ShortNames("kvc")
@Categories("kvorum")
public final class KvorumCluster extends CustomResource<KvorumClusterSpec, KvorumClusterStatus> implements Namespaced {

  /** Returns the status, or an empty one if the operator has not written one yet. */
  public KvorumClusterStatus known() {
    return getStatus() == null ? KvorumClusterStatus.EMPTY : getStatus();
  }

  /** Whether the cluster is a read-only standby. Until a leader has reported, the spec decides. */
  public boolean readOnlyStandby() {
    return known().standby() == null ? getSpec().standby() != null : known().standby().state().readOnly();
  }

  /** The version that members are started with: the wanted one, or the one before while the wanted one cannot follow it. */
  public String acceptedVersion() {
    boolean known = getStatus() != null && getStatus().version() != null && getStatus().version().target() != null && !getStatus().version().target().isEmpty();
    return known ? getStatus().version().target() : getSpec().version();
  }

  /**
   * The secret with root's password: the one that the specification names or, by its name, the operator's own; while authentication is to be switched off,
   * the one that it was switched on with; empty when it is neither wanted nor in force.
   */
  public String rootSecret() {
    if (!getSpec().wantsAuth()) {
      return getStatus() == null ? "" : getStatus().memory().rootSecret();
    }
    String given = getSpec().auth().rootCredentialsSecretRef();
    return given == null || given.isEmpty() ? getMetadata().getName() + "-root" : given;
  }
}
