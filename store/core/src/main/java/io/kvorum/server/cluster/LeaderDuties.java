package io.kvorum.server.cluster;

import io.kvorum.protocol.internal.ClusterVersionSetRequest;
import io.kvorum.protocol.internal.FeatureLevelSetRequest;
import io.kvorum.protocol.internal.LogRequest;
import io.kvorum.raft.RaftStatus;
import io.kvorum.server.base.Completion;
import io.kvorum.server.base.FeatureLevel;
import io.kvorum.server.kernel.Proposals;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

/**
 * What the leader agrees on for the cluster: the cluster version ({@link ClusterVersions}) and the feature level ({@link FeatureLevel#toEnter}). Asked
 * regularly ({@link #run}, every second is enough) and after each leader change; at most one proposal is under way.
 */
public final class LeaderDuties implements Runnable {
  private final Members members;
  private final Supplier<RaftStatus> raft;
  private final Proposals proposals;
  private final ClusterVersions versions;
  private final List<Integer> requestedLevels;
  private final AtomicBoolean underWay = new AtomicBoolean();

  /**
   * @param clusterVersion what a cluster gets whose members are all like this one, {@code 3.7.0}
   * @param requestedLevels the feature levels that the user has asked for
   */
  public LeaderDuties(Members members, Supplier<RaftStatus> raft, Proposals proposals, String clusterVersion, List<Integer> requestedLevels) {
    this.requestedLevels = List.copyOf(requestedLevels);
    this.members = members;
    this.raft = raft;
    this.proposals = proposals;
    this.versions = new ClusterVersions(members.memberId(), MinorVersion.parse(clusterVersion));
  }

  @Override
  public void run() {
    RaftStatus status = raft.get();
    LogRequest.Builder request = status.isLeader() ? next(members.view()) : null;
    if (request == null || !underWay.compareAndSet(false, true)) {
      return;
    }
    proposals.proposeAsLeader(
        status.term(),
        request,
        Completion.of(
            _ -> underWay.set(false),
            _ -> {
              // The next round tries again.
              underWay.set(false);
            }));
  }

  private LogRequest.Builder next(ClusterView view) {
    MinorVersion version = versions.next(view);
    if (version != null) {
      return LogRequest.newBuilder().setClusterVersionSet(ClusterVersionSetRequest.newBuilder().setVer(version.full()));
    }
    // A member that has not announced itself counts as 0: nothing is known of its software yet.
    int announced = view.members().values().stream().mapToInt(Member::featureLevel).min().orElse(0);
    // After a rollback, this member's own announcement may still be that of a newer release.
    int level = FeatureLevel.toEnter(Math.min(announced, FeatureLevel.SUPPORTED), requestedLevels);
    if (level > view.featureLevel()) {
      return LogRequest.newBuilder().setFeatureLevelSet(FeatureLevelSetRequest.newBuilder().setLevel(level));
    }
    return null;
  }
}
