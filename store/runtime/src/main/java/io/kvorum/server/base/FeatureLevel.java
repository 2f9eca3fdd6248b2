package io.kvorum.server.base;

import java.util.List;

/**
 * Generations of the entry, peer and manifest formats. A format of a level is written only once all members support it, so members of different versions run
 * side by side. A level above {@link #PUT_WITH_LEASE} prevents a rollback. A cluster therefore enters it only with the first entry that needs it, or on request.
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

  /** One entry may revoke several expired leases. A cluster asks for this level with --batch-lease-expiries. */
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

  /**
   * Returns the level that a leader enters by itself. Every release supports {@link #PUT_WITH_LEASE}, so that level needs no request.
   *
   * @param supportedByAll the highest level that every member supports
   * @param requested the levels that the user has asked for
   */
  public static int toEnter(int supportedByAll, List<Integer> requested) {
    return requested.stream().filter(level -> level <= supportedByAll).reduce(Math.min(supportedByAll, PUT_WITH_LEASE), Math::max);
  }
}
