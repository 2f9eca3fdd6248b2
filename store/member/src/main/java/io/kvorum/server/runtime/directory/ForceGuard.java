package io.kvorum.server.runtime.directory;

import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.segment.StoreDirectory;
import io.kvorum.protocol.internal.MachineState;
import io.kvorum.protocol.internal.MembersResponse;
import io.kvorum.protocol.internal.StoredMember;
import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryType;
import io.kvorum.raft.log.SegmentedLog;
import io.kvorum.server.cluster.Member;
import io.kvorum.server.cluster.MemberIds;
import io.kvorum.server.cluster.PeerDirectory;
import io.kvorum.server.config.ServerConfig;
import io.kvorum.server.logging.Log;
import io.kvorum.server.peer.GrpcPeerDirectory;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Decides whether {@code force-new-cluster} takes effect. A configuration file or a variable is
 * easily left behind, or copied to other members, where the setting would split the cluster.
 *
 * <ol>
 *   <li>Each token drops members only once, and only the first recovery needs none. The checkpoint
 *       records each use, and every later member and restore begins with that checkpoint.
 *   <li>A member that joins without data ignores the setting.
 *   <li>Its first use is refused while enough members respond to form a quorum with this one, or
 *       while one of their URLs leads to a cluster without this member.
 *   <li>It is also refused while another member starts with it. Each listens before it asks, so at
 *       least one of two sees the other.
 *   <li>On the command line, only a token that this member has just used is ignored, and a quorum
 *       is no obstacle. Without a token, neither is another cluster.
 * </ol>
 */
public record ForceGuard(ServerConfig.Cluster options, long memberId, MachineState state) {
  private static final Log LOG = Log.of(ForceGuard.class);
  private static final long READ_BYTES = 1 << 20;
  private static final long ASK_MILLIS = 3_000;
  private static final int SETTINGS_KEPT = 64;

  /** A member that was just replacing its {@code StartingPorts} responds again within this time. */
  private static final long PORT_SWITCH_MILLIS = 1_000;

  /** Reads the checkpoint's state without opening the store. */
  public static ForceGuard of(ServerConfig.Cluster options, long memberId, DataDirectory directory)
      throws IOException {
    byte[] state = StoreDirectory.machineState(directory.store()).orElse(new byte[0]);
    return new ForceGuard(options, memberId, MachineState.parseFrom(state));
  }

  public static ForceGuard of(
      ServerConfig.Cluster options, long memberId, MvccStore.Checkpoint checkpoint)
      throws IOException {
    return new ForceGuard(options, memberId, MachineState.parseFrom(checkpoint.machineState()));
  }

  /** Whether a member without data has the setting only because its file is shared. */
  public static boolean isJoining(ServerConfig.Cluster options) {
    return options.forceNew() && options.forceNewOnce() && options.existing();
  }

  /** Whether the setting is present, and has not been used. */
  public boolean isFirstUse() {
    if (!options.forceNew()) {
      return false;
    }
    if (!options.forceNewOnce()) {
      return !idFrom(memberId, state.getClusterId());
    }
    // Release 0.4.0 records no settings, but the cluster id shows the last token.
    Stream<Long> members = state.getMembersList().stream().map(StoredMember::getId);
    return !isRecorded()
        && Stream.concat(members, state.getRemovedMembersList().stream())
            .noneMatch(member -> idFrom(member, state.getClusterId()));
  }

  private boolean isRecorded() {
    List<Long> used = state.getUsedForceSettingsList();
    return options.forceNewToken().isEmpty() ? !used.isEmpty() : used.contains(setting());
  }

  /**
   * Whether this start drops the other members. A setting that was used but not recorded is
   * repeated while this member is alone, which completes a start that crashed.
   */
  public boolean isDue(long checkpointIndex, SegmentedLog log) throws IOException {
    if (isJoining(options) && checkpointIndex == 0 && log.lastIndex() == 0) {
      LOG.warn("ignored force-new-cluster, because this member is joining a cluster; remove it");
      return false;
    }
    if (!options.forceNew() || isFirstUse()) {
      return options.forceNew();
    }
    boolean done =
        (options.forceNewOnce() && isRecorded())
            || state.getMembersList().stream().anyMatch(member -> member.getId() != memberId);
    long next = Math.max(checkpointIndex + 1, log.firstIndex());
    while (!done && next <= log.lastIndex()) {
      List<Entry> entries = log.entries(next, log.lastIndex() + 1, READ_BYTES);
      done = entries.stream().anyMatch(entry -> entry.type() == EntryType.MEMBERSHIP);
      next += entries.size();
    }
    if (done) {
      LOG.warn(
          "ignored force-new-cluster, because this cluster has been recovered with that setting"
              + " already; remove it, or set a new force-new-cluster-token to drop the other"
              + " members again");
    }
    return !done;
  }

  /** The settings that count as used after this one. */
  public List<Long> usedSettings() {
    List<Long> before = state.getUsedForceSettingsList();
    if (!options.forceNewOnce() && options.forceNewToken().isEmpty()) {
      return before;
    }
    List<Long> all = Stream.concat(before.stream(), Stream.of(setting())).distinct().toList();
    return all.subList(Math.max(0, all.size() - SETTINGS_KEPT), all.size());
  }

  /**
   * Refuses to split a cluster that can still elect a leader, or that another member has recovered.
   * A copy of a member's directory with other peer URLs is not a part of that cluster.
   */
  public void requireLostQuorum(long clusterId, List<String> peerUrls, GrpcPeerDirectory peers)
      throws StartException {
    requireNoOtherForcedStart(peerUrls, peers);
    boolean asInEtcd = !options.forceNewOnce() && options.forceNewToken().isEmpty();
    if (asInEtcd || peers.ask(peerUrls, ASK_MILLIS).isEmpty()) {
      return;
    }
    for (String url : peerUrls) {
      for (MembersResponse response : peers.ask(List.of(url), ASK_MILLIS).stream().toList()) {
        List<Member> members = response.getMembersList().stream().map(Member::of).toList();
        Optional<Member> self = members.stream().filter(m -> m.id() == memberId).findAny();
        if (self.isEmpty() && isCopy()) {
          return;
        }
        // With the flag, a removed member gets its own advice when its log has been replayed.
        if (self.isEmpty() && (options.forceNewOnce() || response.getClusterId() != clusterId)) {
          throw new StartException(
              "failed to start",
              "force-new-cluster would found a second cluster, because the member at "
                  + url
                  + " belongs to a cluster without this one. This data directory may have writes"
                  + " that the other lacks, so save them with kvorum export. Then move it aside,"
                  + " and add this member to that cluster. To recover from this member instead,"
                  + " stop that cluster first (docs/troubleshooting.md)");
        }
        if (options.forceNewOnce()
            && response.getClusterId() == clusterId
            && !isCopyOf(self.get())) {
          requireMinority(clusterId, members, peers);
          return;
        }
      }
    }
  }

  private void requireNoOtherForcedStart(List<String> peerUrls, GrpcPeerDirectory peers)
      throws StartException {
    if (peerUrls.isEmpty() || isCopy()) {
      return;
    }
    Optional<MembersResponse> other =
        peers.ask(
            peerUrls,
            ASK_MILLIS,
            response ->
                response.getForcingMember() != 0 && response.getForcingMember() != memberId);
    if (other.isPresent()) {
      throw new StartException(
          "failed to start",
          "force-new-cluster would found a second cluster, because member "
              + MemberIds.hex(other.get().getForcingMember())
              + " is starting with that setting too. Use it on only one member"
              + " (docs/troubleshooting.md)");
    }
    try {
      Thread.sleep(PORT_SWITCH_MILLIS);
    } catch (InterruptedException stopping) {
      Thread.currentThread().interrupt();
      throw new StartException("failed to start", "the forced start was interrupted");
    }
  }

  private boolean isCopy() {
    return state.getMembersList().stream().map(Member::of).anyMatch(this::isCopyOf);
  }

  /** Whether this process runs on a copy of that member's directory. */
  private boolean isCopyOf(Member member) {
    return member.id() == memberId
        && Collections.disjoint(member.peerUrls(), options.advertisePeerUrls());
  }

  private void requireMinority(long clusterId, List<Member> members, PeerDirectory peers)
      throws StartException {
    List<Member> voters = members.stream().filter(member -> !member.learner()).toList();
    List<String> running =
        voters.stream()
            .filter(member -> member.id() != memberId)
            .filter(member ->
                peers.ask(member.peerUrls(), ASK_MILLIS).stream()
                    .anyMatch(response -> response.getClusterId() == clusterId))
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

  /** Whether this cluster id comes from the token, used on this member. */
  private boolean idFrom(long member, long clusterId) {
    String token = options.forceNewToken();
    return !token.isEmpty() && clusterId == MemberIds.forcedCluster(member, token);
  }

  private long setting() {
    return MemberIds.forcedCluster(0, options.forceNewToken());
  }
}
