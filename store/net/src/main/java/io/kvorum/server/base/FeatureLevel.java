package io.kvorum.server.base;

/**
 * Generations of the entry, peer and manifest formats. A format of a level is written only once the cluster's level, which is the minimum over the
 * members, has reached it; so members of different versions run side by side.
 */
public final class FeatureLevel {
  /** What every cluster begins with. */
  public static final int FIRST = 1;

  /** From here on the log may hold a lease and its key in one entry. */
  public static final int PUT_WITH_LEASE = 2;

  /** Software from here on says that it is etcd 3.7, and 3.6 below. There is no format of this level: a cluster that is downgraded to 3.6 can be run by the older software again. */
  public static final int ETCD_3_7 = 3;

  /**
   * The log and the checkpoint may hold a standby's state and quotas. A cluster enters this level only with the first such entry, so that all other clusters can still
   * be rolled back.
   */
  public static final int STANDBY_AND_QUOTAS = 4;

  /** A standby may stage a snapshot beside its data, and skip revisions when it is promoted by force. */
  public static final int STAGED_SEEDS = 5;

  /** One entry may revoke several expired leases. Only standbys and clusters with --batch-lease-expiries enter this level. */
  public static final int BATCHED_EXPIRIES = 5;

  /** Highest level that this software understands, as the build stamped it (-Dkvorum.featureLevel; higher than the default only to test rolls between builds). */
  public static final int SUPPORTED = Version.stamp().featureLevel();

  private FeatureLevel() {}

  /**
   * The level that a member announces. After a rollback, a leader of level 4 that still finds only higher announcements proposes their level, and stops at its own entry.
   * Members therefore announce level 5 only if they may need it.
   */
  public static int announced(boolean standby) {
    return SUPPORTED == STAGED_SEEDS && !standby ? STANDBY_AND_QUOTAS : SUPPORTED;
  }

  /** What the cluster's level may become when all members have announced at least this one: the highest up to it that has formats and does not wait for their first use. */
  public static int withFormats(int announced) {
    return announced >= ETCD_3_7 && announced <= STAGED_SEEDS ? PUT_WITH_LEASE : announced;
  }
}
