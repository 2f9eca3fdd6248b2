package io.kvorum.server.maintenance;

import io.kvorum.client.EtcdError;
import io.kvorum.server.cluster.ClusterView;
import io.kvorum.server.cluster.MinorVersion;

/** etcd's rules of the downgrade call. Refusals are values; null means allowed. */
final class Downgrade {
  private Downgrade() {}

  /** Whether the cluster may go to a version: one minor below its own, and no other downgrade under way. */
  static EtcdError check(ClusterView view, String version) {
    MinorVersion target = MinorVersion.parse(version);
    if (target == null) {
      return EtcdError.WRONG_DOWNGRADE_VERSION_FORMAT;
    }
    MinorVersion cluster = MinorVersion.parse(view.clusterVersion());
    if (cluster == null) {
      return EtcdError.CLUSTER_VERSION_NOT_FOUND;
    }
    if (!target.equals(cluster.below())) {
      return EtcdError.INVALID_DOWNGRADE_VERSION;
    }
    return view.downgrade().getEnabled() ? EtcdError.DOWNGRADE_IN_PROGRESS : null;
  }
}
