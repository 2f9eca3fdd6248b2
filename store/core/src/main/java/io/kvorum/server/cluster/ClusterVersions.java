package io.kvorum.server.cluster;

import io.kvorum.server.base.FeatureLevel;

/**
 * Decides which cluster version the leader sets, by the rules of etcd's version monitor:
 *
 * <ol>
 *   <li>The cluster version is that of the oldest member, so it rises when all members are
 *       upgraded.
 *   <li>It does not change while any member's version is unknown. A new cluster starts with the
 *       oldest version that exists.
 *   <li>It falls by one minor version, and only after a downgrade was enabled.
 * </ol>
 *
 * <p>A member's version is derived from the feature level that it announced.
 */
final class ClusterVersions {
  /** The version of members below {@link FeatureLevel#ETCD_3_7}. No older version exists. */
  private static final MinorVersion OLDEST = new MinorVersion(3, 6);

  private static final MinorVersion NEWEST = new MinorVersion(3, 7);

  private final long self;
  private final MinorVersion own;

  /**
   * @param self the id of this member
   * @param own the etcd version that this member reports
   */
  ClusterVersions(long self, MinorVersion own) {
    this.self = self;
    this.own = own;
  }

  /** Returns the version to set, or null if it does not change. */
  MinorVersion next(ClusterView view) {
    MinorVersion now = MinorVersion.parse(view.clusterVersion());
    MinorVersion lowest = lowest(view);
    if (now == null) {
      return lowest == null ? OLDEST : lowest;
    }
    if (lowest == null) {
      return null;
    }
    if (view.downgrade().getEnabled()) {
      MinorVersion target = MinorVersion.parse(view.downgrade().getVer());
      boolean possible =
          now.below().equals(target)
              && lowest.below().equals(target)
              && target.compareTo(OLDEST) >= 0;
      return possible ? target : null;
    }
    return now.compareTo(lowest) < 0 ? lowest : null;
  }

  /**
   * Returns the lowest version of all members, including learners, or null if one has not announced
   * its version.
   */
  private MinorVersion lowest(ClusterView view) {
    MinorVersion lowest = null;
    for (Member member : view.members().values()) {
      MinorVersion version = member.id() == self ? own : of(member.featureLevel());
      if (version == null) {
        return null;
      }
      lowest = lowest == null || version.compareTo(lowest) < 0 ? version : lowest;
    }
    return lowest;
  }

  private static MinorVersion of(int featureLevel) {
    if (featureLevel == 0) {
      return null;
    }
    return featureLevel < FeatureLevel.ETCD_3_7 ? OLDEST : NEWEST;
  }
}
