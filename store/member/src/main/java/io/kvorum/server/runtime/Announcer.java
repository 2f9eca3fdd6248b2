package io.kvorum.server.runtime;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import io.kvorum.client.HistoryId;
import io.kvorum.raft.RaftStatus;
import io.kvorum.server.base.FeatureLevel;
import io.kvorum.server.base.Version;
import io.kvorum.server.cluster.HistoryIdAssigner;
import io.kvorum.server.cluster.LeaderDuties;
import io.kvorum.server.cluster.Members;
import io.kvorum.server.cluster.Publisher;
import io.kvorum.server.config.ServerConfig;
import io.kvorum.server.duty.Duties;
import io.kvorum.server.logging.Log;
import io.kvorum.server.standby.StandbySupervisor;
import java.security.SecureRandom;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * Writes to the log what the cluster must know: this member's attributes and, on the leader, the
 * cluster's version, feature level and history id.
 */
final class Announcer {
  private static final Log LOG = Log.of(Member.class);
  private static final long DUTIES_FIRST_MILLIS = 100;
  private static final long DUTIES_MILLIS = 500;
  private static final long MEMBERSHIP_POLL_MILLIS = 5;

  private final Consensus consensus;
  private final MemberContext member;
  private final ServerConfig config;
  private final Members members;
  private final StandbySupervisor standby;
  private final LeaderDuties duties;

  Announcer(Consensus consensus, StandbySupervisor standby) {
    this.consensus = consensus;
    this.member = consensus.context;
    this.config = member.current().get();
    this.members = consensus.replica.members();
    this.standby = standby;
    this.duties =
        new LeaderDuties(
            members,
            consensus::status,
            consensus.proposals,
            Version.CLUSTER,
            config.requestedFeatureLevels());
  }

  void start() {
    for (int level : config.requestedFeatureLevels()) {
      // This is no error, because one configuration may serve the old and the new members of a
      // rolling update.
      if (level > FeatureLevel.SUPPORTED) {
        LOG.warn(
            "this version does not support the level of --feature-level, so the cluster does not"
                + " enter it; upgrade this member or correct the flag",
            "requested",
            level,
            "supported",
            FeatureLevel.SUPPORTED);
      }
    }
    Duties periodic = member.threads().duties();
    periodic.every(
        "cluster-version", periodic.timer(), DUTIES_FIRST_MILLIS, DUTIES_MILLIS, duties::run);
    var history =
        new HistoryIdAssigner(members, consensus::status, consensus.proposals, new SecureRandom());
    periodic.every(
        "history-id", periodic.timer(), DUTIES_FIRST_MILLIS, DUTIES_MILLIS, history::run);
  }

  /**
   * Announces the name and the client URLs. When that completes, this member is up to date as of
   * its start.
   */
  CompletableFuture<Void> publish(String name, List<String> clientUrls) {
    var timer = member.threads().timer();
    var publisher = new Publisher(consensus.proposals, timer);
    return consensus
        .lostData
        .mayAnnounce(() -> consensus.status().leader() != 0, member.threads().scrubber())
        .thenCompose(allowed ->
            consensus.replica.machine().isSkipDue()
                ? publisher.skipRevisions()
                : CompletableFuture.completedFuture(null))
        .thenCompose(skipped ->
            publisher.publish(
                member.kernel().memberId(),
                name,
                clientUrls,
                announcedLevel(),
                HistoryId.forNewHistory(new SecureRandom())))
        .thenCompose(announced -> awaitOwnMembership(consensus::status, timer))
        .thenCompose(listed -> setVersionIfAlone());
  }

  /**
   * A new member can apply its addition and its announcement in one round. Until that round is
   * over, Raft's status lacks the member, and clients would be told that it has stopped.
   */
  static CompletableFuture<Void> awaitOwnMembership(Supplier<RaftStatus> status, Executor timer) {
    RaftStatus now = status.get();
    if (now.membership().contains(now.id())) {
      return CompletableFuture.completedFuture(null);
    }
    Executor later = CompletableFuture.delayedExecutor(MEMBERSHIP_POLL_MILLIS, MILLISECONDS, timer);
    return CompletableFuture.completedFuture(null)
        .thenComposeAsync(_ -> awaitOwnMembership(status, timer), later);
  }

  private int announcedLevel() {
    int needed = standby.announcedLevel();
    boolean asksForMore =
        config.requestedFeatureLevels().stream().anyMatch(level -> level > needed);
    return asksForMore ? FeatureLevel.SUPPORTED : needed;
  }

  /**
   * Runs before the first client is let in, because a member that it adds at once would leave a new
   * cluster with the oldest version.
   */
  private CompletableFuture<Void> setVersionIfAlone() {
    if (members.view().members().size() != 1) {
      return CompletableFuture.completedFuture(null);
    }
    // The status says who leads only when the round that applied the announcement is over. A node
    // that is too busy leaves it to the timer.
    return member
        .node()
        .atPosition(position -> position)
        .thenRun(duties)
        .exceptionally(busy -> null);
  }

  /** Whether this member knows that it has announced itself, and so has had the cluster's state. */
  boolean wasPublished() {
    var self = members.view().member(member.kernel().memberId());
    return self != null && !self.clientUrls().isEmpty();
  }
}
