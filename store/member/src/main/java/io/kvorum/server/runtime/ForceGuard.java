package io.kvorum.server.runtime;

import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.segment.StoreDirectory;
import io.kvorum.protocol.internal.MachineState;
import io.kvorum.protocol.internal.MembersResponse;
import io.kvorum.protocol.internal.StoredMember;
import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryType;
import io.kvorum.raft.log.SegmentedLog;
import io.kvorum.server.cluster.Genesis;
import io.kvorum.server.cluster.Member;
import io.kvorum.server.cluster.MemberIds;
import io.kvorum.server.cluster.PeerDirectory;
import io.kvorum.server.config.ServerConfig;
import io.kvorum.server.logging.Log;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Decides whether {@code force-new-cluster} takes effect. A configuration file or a variable is
 * easily left behind, or copied to other members, where the setting would split the cluster.
 *
 * <ol>
 *   <li>Each such setting, with its token or without one, drops members only once. The checkpoint
 *       records its use, and every later member begins with that checkpoint.
 *   <li>Its first use is refused while enough members respond to form a quorum with this one.
 *   <li>On the command line, only a token that this member has just used is ignored.
 * </ol>
 */
record ForceGuard(ServerConfig.Cluster options, long memberId, MachineState state) {
  private static final Log LOG = Log.of(ForceGuard.class);
  private static final long READ_BYTES = 1 << 20;
  private static final long ASK_MILLIS = 3_000;
  private static final int SETTINGS_KEPT = 64;

  /** Reads the checkpoint's state without opening the store. */
  static ForceGuard of(ServerConfig.Cluster options, long memberId, DataDirectory directory)
      throws IOException {
    byte[] state = StoreDirectory.machineState(directory.store()).orElse(new byte[0]);
    return new ForceGuard(options, memberId, MachineState.parseFrom(state));
  }

  static ForceGuard of(ServerConfig.Cluster options, long memberId, MvccStore.Checkpoint checkpoint)
      throws IOException {
    return new ForceGuard(options, memberId, MachineState.parseFrom(checkpoint.machineState()));
  }

  /** Whether the setting is present, and has not been used. */
  boolean isFirstUse() {
    if (!options.forceNew()) {
      return false;
    }
    if (!options.forceNewOnce()) {
      return !hasIdFrom(memberId);
    }
    // Release 0.4.0 records no settings, but the cluster id shows the last token.
    Stream<Long> members = state.getMembersList().stream().map(StoredMember::getId);
    return !state.getUsedForceSettingsList().contains(setting())
        && Stream.concat(members, state.getRemovedMembersList().stream())
            .noneMatch(this::hasIdFrom);
  }

  /**
   * Whether this start drops the other members. A used setting is repeated while this member is
   * alone, which completes a start that crashed.
   */
  boolean isDue(long checkpointIndex, SegmentedLog log) throws IOException {
    if (!options.forceNew() || isFirstUse()) {
      return options.forceNew();
    }
    boolean grown = state.getMembersList().stream().anyMatch(member -> member.getId() != memberId);
    long next = Math.max(checkpointIndex + 1, log.firstIndex());
    while (!grown && next <= log.lastIndex()) {
      List<Entry> entries = log.entries(next, log.lastIndex() + 1, READ_BYTES);
      grown = entries.stream().anyMatch(entry -> entry.type() == EntryType.MEMBERSHIP);
      next += entries.size();
    }
    if (grown) {
      LOG.warn(
          "ignored force-new-cluster, because this cluster has been recovered with that setting"
              + " already; remove it, or set a new force-new-cluster-token to drop the other"
              + " members again");
    }
    return !grown;
  }

  /** The settings that count as used after this one. */
  List<Long> usedSettings() {
    List<Long> before = state.getUsedForceSettingsList();
    if (!options.forceNewOnce() && options.forceNewToken().isEmpty()) {
      return before;
    }
    List<Long> all = Stream.concat(before.stream(), Stream.of(setting())).distinct().toList();
    return all.subList(Math.max(0, all.size() - SETTINGS_KEPT), all.size());
  }

  /**
   * Refuses to split a cluster that can still elect a leader. A copy of a member's directory with
   * other peer URLs is not a part of that cluster.
   */
  void requireLostQuorum(Genesis genesis, List<String> peerUrls, PeerDirectory peers)
      throws StartException {
    if (!options.forceNewOnce()) {
      return;
    }
    List<Member> members =
        ask(genesis, peerUrls, peers).stream()
            .flatMap(response -> response.getMembersList().stream())
            .map(Member::of)
            .toList();
    Set<String> own = Set.copyOf(options.advertisePeerUrls());
    if (members.stream()
        .noneMatch(m -> m.id() == memberId && m.peerUrls().stream().anyMatch(own::contains))) {
      return;
    }
    List<Member> voters = members.stream().filter(member -> !member.learner()).toList();
    List<String> running =
        voters.stream()
            .filter(m -> m.id() != memberId && ask(genesis, m.peerUrls(), peers).isPresent())
            .map(member -> member.peerUrls().getFirst())
            .toList();
    long self = voters.stream().filter(member -> member.id() == memberId).count();
    if (!running.isEmpty() && running.size() + self > voters.size() / 2) {
      throw new StartException(
          "failed to start",
          "force-new-cluster would split a cluster that has not lost its quorum, because members"
              + " respond at "
              + String.join(", ", running)
              + ". Remove the setting from the configuration file or the environment. To drop"
              + " those members, stop them first");
    }
  }

  private static Optional<MembersResponse> ask(
      Genesis genesis, List<String> urls, PeerDirectory peers) {
    return peers.ask(urls, ASK_MILLIS).filter(r -> r.getClusterId() == genesis.clusterId());
  }

  private boolean hasIdFrom(long member) {
    String token = options.forceNewToken();
    return !token.isEmpty() && state.getClusterId() == MemberIds.forcedCluster(member, token);
  }

  private long setting() {
    return MemberIds.forcedCluster(0, options.forceNewToken());
  }
}
