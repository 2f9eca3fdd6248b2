package io.kvorum.server.cluster;

import com.google.protobuf.InvalidProtocolBufferException;
import io.kvorum.client.EtcdError;
import io.kvorum.protocol.internal.ClusterMemberAttrSetRequest;
import io.kvorum.protocol.internal.ClusterVersionSetRequest;
import io.kvorum.protocol.internal.DowngradeInfoSetRequest;
import io.kvorum.protocol.internal.FeatureLevelSetRequest;
import io.kvorum.protocol.internal.MachineState;
import io.kvorum.protocol.internal.MemberContext;
import io.kvorum.protocol.internal.MembersResponse;
import io.kvorum.raft.MembershipChange;
import io.kvorum.server.apply.MemberState;
import io.kvorum.server.base.FeatureLevel;
import io.kvorum.server.base.Version;
import io.kvorum.server.logging.Log;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * The members, as agreed through the log. Written by the raft thread; any thread reads {@link #view}. Whether a change is accepted depends on the
 * log alone, never on this member's flags, so all members decide alike.
 */
public final class Members implements MemberState {
  private static final Log LOG = Log.of(Members.class);

  private final Genesis genesis;
  private final List<Listener> listeners = new CopyOnWriteArrayList<>();
  private volatile ClusterView view;
  private volatile History history = History.UNKNOWN;
  private volatile History recorded = History.UNKNOWN;
  private volatile boolean historyWanted;
  private volatile List<Long> usedForceSettings = List.of();

  /** Hears on the raft thread that something about the members changed. Must not block. */
  @FunctionalInterface
  public interface Listener {
    void changed(ClusterView view);
  }

  public Members(Genesis genesis) {
    this.genesis = genesis;
    this.view = genesis.initialView();
  }

  /** The newest applied state. */
  public ClusterView view() {
    return view;
  }

  /** The history that the newest applied state belongs to. */
  public History history() {
    return history;
  }

  /** The history of this member's files. It is known before the log has been applied as far as its id. */
  public History historyOfFiles() {
    History applied = history;
    return applied.isKnown() ? applied : recorded;
  }

  /** Sets what an earlier run has recorded as {@link #historyOfFiles}. Only before consensus starts. */
  public void recallHistory(History earlier) {
    recorded = earlier;
  }

  /** Whether a member has asked for the history id since the log last carried it. */
  boolean isHistoryWanted() {
    return historyWanted;
  }

  /** False from a founding, restore or import until the first member announces itself. */
  boolean anyAnnounced() {
    return view.members().values().stream().anyMatch(member -> member.featureLevel() > 0);
  }

  public long memberId() {
    return genesis.memberId();
  }

  /** Whether this member is a learner as far as it knows; false also before it knows of itself. */
  public boolean isLocalLearner() {
    Member self = view.member(genesis.memberId());
    return self != null && self.learner();
  }

  /** Adds a listener, which is told of the present state at once, on the calling thread. */
  public void listen(Listener listener) {
    listeners.add(listener);
    listener.changed(view);
  }

  /** What a member that joins wants to know. */
  public MembersResponse describe() {
    ClusterView now = view;
    return MembersResponse.newBuilder()
        .setInitialState(genesis.initialState())
        .setClusterId(now.clusterId())
        .addAllMembers(now.members().values().stream().map(Member::stored).toList())
        .setFeatureLevel(now.featureLevel())
        .addAllFounders(now.founders().stream().map(Member::context).toList())
        .build();
  }

  private void publish(ClusterView next) {
    view = next;
    listeners.forEach(l -> l.changed(next));
  }

  @Override
  public EtcdError apply(MembershipChange change) {
    ClusterView now = view;
    long id = change.memberId();
    if (now.isRemoved(id)) {
      return EtcdError.MEMBER_NOT_FOUND;
    }
    Member known = now.member(id);
    MemberContext context = parse(change.context());
    return switch (change.kind()) {
      case ADD_VOTER, ADD_LEARNER -> add(now, id, known, context, change.kind() == MembershipChange.Kind.ADD_LEARNER);
      case PROMOTE -> promote(now, known);
      case REMOVE -> remove(now, known);
      case UPDATE -> update(now, known, context);
    };
  }

  private EtcdError add(ClusterView now, long id, Member known, MemberContext context, boolean learner) {
    if (known != null) {
      return EtcdError.MEMBER_ID_ALREADY_EXIST;
    }
    if (now.isUrlInUse(context.getPeerUrlsList(), id)) {
      return EtcdError.PEER_URLS_ALREADY_EXISTS;
    }
    if (learner && context.getMaxLearners() > 0 && now.learnerCount() >= context.getMaxLearners()) {
      return EtcdError.TOO_MANY_LEARNERS;
    }
    publish(now.withMember(new Member(id, context.getName(), context.getPeerUrlsList(), List.of(), learner, 0)));
    return null;
  }

  private EtcdError promote(ClusterView now, Member known) {
    if (known == null) {
      return EtcdError.MEMBER_NOT_FOUND;
    }
    if (!known.learner()) {
      return EtcdError.NOT_A_LEARNER;
    }
    publish(now.withMember(known.promoted()));
    return null;
  }

  private EtcdError remove(ClusterView now, Member known) {
    if (known == null) {
      return EtcdError.MEMBER_NOT_FOUND;
    }
    if (!known.learner() && now.voters().size() == 1) {
      // Nobody would be left to commit anything, this entry's effects included.
      return EtcdError.NOT_ENOUGH_STARTED_MEMBERS;
    }
    publish(now.without(known.id()));
    return null;
  }

  private EtcdError update(ClusterView now, Member known, MemberContext context) {
    if (known == null) {
      return EtcdError.MEMBER_NOT_FOUND;
    }
    if (now.isUrlInUse(context.getPeerUrlsList(), known.id())) {
      return EtcdError.PEER_URLS_ALREADY_EXISTS;
    }
    publish(now.withMember(known.withPeerUrls(context.getPeerUrlsList())));
    return null;
  }

  /** The context of a change; also tells the id of the request that waits for it. */
  public static MemberContext parse(byte[] context) {
    try {
      return MemberContext.parseFrom(context);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("cannot decode a membership change in the log", e);
    }
  }

  @Override
  public void setAttributes(ClusterMemberAttrSetRequest request) {
    Member known = view.member(request.getMemberId());
    if (known != null) {
      // No member serves clients before its own announcement is applied, so clients never see a new history without its id.
      if (!history.isKnown() && !anyAnnounced() && request.getOfferedHistoryId() != 0) {
        history = history.next(request.getOfferedHistoryId());
      }
      publish(
          view.withMember(
              known.withAttributes(
                  request.getMemberAttributes().getName(), request.getMemberAttributes().getClientUrlsList(), request.getFeatureLevel())));
    }
  }

  @Override
  public void setClusterVersion(ClusterVersionSetRequest request) {
    told(MinorVersion.parse(view.clusterVersion()), MinorVersion.parse(request.getVer()));
    publish(view.withClusterVersion(request.getVer()));
  }

  /** In etcd's words: who downgrades a cluster waits for them. */
  private static void told(MinorVersion from, MinorVersion to) {
    if (from == null) {
      LOG.info("set initial cluster version", "cluster-version", String.valueOf(to));
      return;
    }
    LOG.info("updated cluster version", "from", from.toString(), "to", String.valueOf(to));
    if (to != null && to.compareTo(from) < 0) {
      LOG.info("The server is ready to downgrade", "target-version", to.full(), "server-version", Version.ETCD);
    }
  }

  @Override
  public void setDowngrade(DowngradeInfoSetRequest request) {
    publish(view.withDowngrade(request));
  }

  @Override
  public void setFeatureLevel(FeatureLevelSetRequest request) {
    if (request.getLevel() > FeatureLevel.SUPPORTED) {
      throw new IllegalStateException(
          "the cluster's feature level " + request.getLevel() + " is above " + FeatureLevel.SUPPORTED + ", the highest that this version supports; upgrade this member");
    }
    if (request.getHistoryId() != 0) {
      history = new History(request.getHistoryId(), request.getHistoryOrigin());
      historyWanted = false;
    } else if (request.getHistoryWanted()) {
      historyWanted = true;
    }
    publish(view.withFeatureLevel(Math.max(view.featureLevel(), request.getLevel())));
  }

  /**
   * Makes this member the only one, a voter, as --force-new-cluster asks: all others count as removed. The cluster
   * has the id of the genesis then, which may be a new one. Only before consensus starts.
   *
   * @param historyId a new one, because the dropped members may have committed entries that this one lacks
   * @throws IllegalStateException if this member is none of the cluster's
   */
  public void forceSingle(long historyId) {
    ClusterView now = view;
    Member self = now.member(genesis.memberId());
    if (self == null) {
      throw new IllegalStateException("member " + MemberIds.hex(genesis.memberId()) + " is not in the cluster");
    }
    for (Long id : now.members().keySet()) {
      now = id == self.id() ? now.withMember(self.promoted()) : now.without(id);
    }
    history = new History(historyId, history.origin() == 0 ? now.clusterId() : history.origin());
    view = now.withClusterId(genesis.clusterId());
  }

  /** Sets what the checkpoints of all later members say about used settings of force-new-cluster. Only before consensus starts. */
  public void recordForceSettings(List<Long> used) {
    usedForceSettings = List.copyOf(used);
  }

  @Override
  public void save(MachineState.Builder checkpoint) {
    ClusterView now = view;
    checkpoint
        .setClusterId(now.clusterId())
        .addAllMembers(now.members().values().stream().map(Member::stored).toList())
        .addAllRemovedMembers(now.removed().stream().sorted(Long::compareUnsigned).toList())
        .setClusterVersion(now.clusterVersion())
        .setFeatureLevel(now.featureLevel())
        .setDowngrade(now.downgrade())
        .setHistoryId(history.id())
        .setHistoryOrigin(history.origin())
        .addAllUsedForceSettings(usedForceSettings)
        .addAllFounders(now.founders().stream().map(Member::context).toList());
  }

  @Override
  public void restore(MachineState checkpoint) {
    history = new History(checkpoint.getHistoryId(), checkpoint.getHistoryOrigin());
    usedForceSettings = checkpoint.getUsedForceSettingsList();
    if (checkpoint.getFeatureLevel() > FeatureLevel.SUPPORTED) {
      throw new IllegalStateException(
          "the data has feature level " + checkpoint.getFeatureLevel() + ", but this version supports at most " + FeatureLevel.SUPPORTED + "; upgrade this member");
    }
    // A cluster id is never 0: this is the empty state before the first entry.
    publish(checkpoint.getClusterId() == 0 ? genesis.initialView() : viewOf(checkpoint));
  }

  /** The members' part of a checkpoint. */
  public static ClusterView viewOf(MachineState checkpoint) {
    TreeMap<Long, Member> members = new TreeMap<>();
    checkpoint.getMembersList().forEach(m -> members.put(m.getId(), Member.of(m)));
    return new ClusterView(
        checkpoint.getClusterId(),
        members,
        Set.copyOf(checkpoint.getRemovedMembersList()),
        checkpoint.getClusterVersion(),
        checkpoint.getFeatureLevel(),
        checkpoint.getDowngrade(),
        checkpoint.getFoundersList().stream().map(c -> Member.of(c, c.getIsLearner())).toList());
  }
}
