package io.kvorum.operator.cluster.status;

import io.kvorum.operator.cluster.observe.Observation;
import io.kvorum.operator.cluster.observe.Observation.DataReport;
import io.kvorum.operator.cluster.plan.BackupFacts;
import io.kvorum.operator.cluster.plan.MemberProgress;
import io.kvorum.operator.cluster.plan.MemberView;
import io.kvorum.operator.cluster.plan.Plan;
import io.kvorum.operator.cluster.plan.Plan.Reason;
import io.kvorum.operator.cluster.plan.RevisionTrials;
import io.kvorum.operator.cluster.plan.Rollback;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.cluster.plan.SpecCheck;
import io.kvorum.operator.cluster.plan.StandbyFacts;
import io.kvorum.operator.cluster.plan.Steps;
import io.kvorum.operator.cluster.plan.VolumeGrowth;
import io.kvorum.operator.cluster.plan.VolumeHealth;
import io.kvorum.operator.cluster.plan.WriteRefusal;
import io.kvorum.operator.cluster.rule.lifecycle.QuorumLoss;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.Condition;
import io.kvorum.operator.crd.CurrentAction;
import io.kvorum.operator.crd.KvorumClusterStatus;
import io.kvorum.operator.crd.KvorumClusterStatus.Certificate;
import io.kvorum.operator.crd.KvorumClusterStatus.Leader;
import io.kvorum.operator.crd.KvorumClusterStatus.Member;
import io.kvorum.operator.crd.KvorumClusterStatus.Phase;
import io.kvorum.operator.crd.KvorumClusterStatus.Quorum;
import io.kvorum.operator.crd.KvorumClusterStatus.Storage;
import io.kvorum.operator.crd.KvorumClusterStatus.Survivor;
import io.kvorum.operator.crd.KvorumClusterStatus.Version;
import io.kvorum.operator.crd.KvorumClusterStatusBuilder;
import io.kvorum.operator.crd.KvorumMemberStatus;
import io.kvorum.operator.crd.Sizes;
import io.kvorum.operator.shared.objects.Names;
import io.kvorum.operator.shared.store.StoreState.MemberAnswer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * Makes statuses of what was observed and what was planned, in every pass, also when paused or frozen. Pure, and with {@link Conditions} the only
 * place that
 * sets a condition. Sizes and lags are rounded, so that a busy cluster's status is not written every second.
 */
public final class StatusWriter {
  /** Longest list of a status. */
  private static final int LIST = 32;

  private StatusWriter() {}

  /** The cluster's status after this plan and before its action. */
  public static KvorumClusterStatus status(Observation observation, Plan plan) {
    Situation situation = new Situation(observation);
    KvorumClusterStatus old = situation.status();
    return KvorumClusterStatusBuilder.builder()
        .observedGeneration(observation.cluster().getMetadata().getGeneration())
        .phase(phase(situation, plan))
        .summary(summary(situation))
        .replicas(situation.voterCount())
        .selector(Names.selector(observation.cluster().getMetadata().getName()))
        .clusterID(Api.id(plan.clusterId()))
        .leader(leader(situation, old))
        .version(version(situation, old))
        .quorum(quorum(situation))
        .members(situation.members().stream().map(member -> member(member, plan)).toList())
        .currentAction(plan.currentAction().orElse(null))
        .nextMemberOrdinal(plan.nextOrdinal())
        .targetHash(observation.facts().templateHash())
        .storage(storage(situation))
        .backup(BackupFacts.status(situation))
        .standby(StandbyFacts.status(situation).orElse(null))
        .certificates(observation.facts().certificates().certificates().stream().limit(LIST).map(one -> new Certificate(one.name(), Api.time(one.notAfter()))).toList())
        .survivors(survivors(situation))
        .conditions(Stream.concat(Conditions.of(situation, plan).stream(),
            Stream.concat(MemberProgress.condition(situation).stream(), RevisionTrials.condition(situation).stream())).toList())
        .memory(plan.memory())
        .featureLevel(Rollback.featureLevel(situation).orElse(null))
        .build();
  }

  /** The status of a cluster that the operator leaves alone. Only the condition Ready changes. */
  public static KvorumClusterStatus frozen(Observation seen, String why) {
    KvorumClusterStatus old = seen.cluster().known();
    Condition ready = Conditions.carried(
        old.conditions(), "Ready", Condition.Status.UNKNOWN, "UnknownFields", "the operator changes nothing, because " + why, new Situation(seen));
    return KvorumClusterStatusBuilder.builder(old)
        .conditions(Stream.concat(Stream.of(ready), old.conditions().stream().filter(one -> !one.type().equals("Ready"))).toList()).build();
  }

  /** The members' statuses after this plan, with their conditions, by name; only those that differ from what is stored. */
  public static Map<String, KvorumMemberStatus> members(Observation observation, Plan plan) {
    Situation situation = new Situation(observation);
    Map<String, KvorumMemberStatus> changed = new TreeMap<>();
    for (MemberView member : situation.members()) {
      KvorumMemberStatus status = plan.members().get(member.name());
      if (status != null) {
        KvorumMemberStatus whole = Conditions.member(situation, member, status);
        if (!whole.equals(member.status())) {
          changed.put(member.name(), whole);
        }
      }
    }
    return changed;
  }

  /**
   * The status once the plan's action was carried out.
   *
   * @param failure what went wrong, empty when nothing did
   */
  public static KvorumClusterStatus outcome(KvorumClusterStatus written, String failure) {
    if (written.currentAction() == null) {
      return written;
    }
    String outcome = failure.isEmpty() ? CurrentAction.DONE : failure.substring(0, Math.min(failure.length(), 1000));
    return KvorumClusterStatusBuilder.builder(written).currentAction(Steps.outcome(written.currentAction(), outcome)).build();
  }

  private static Phase phase(Situation situation, Plan plan) {
    Reason reason = plan.progress().reason();
    if (situation.cluster().getMetadata().getDeletionTimestamp() != null) {
      return Phase.DELETING;
    }
    if (situation.spec().paused()) {
      return Phase.PAUSED;
    }
    if (situation.hibernating()) {
      return situation.observation().pods().isEmpty() ? Phase.HIBERNATED : Phase.UPDATING;
    }
    if (plan.clusterId() == 0) {
      boolean restoring = situation.spec().bootstrap() != null && situation.spec().bootstrap().restores();
      return restoring ? Phase.RESTORING : situation.members().isEmpty() ? Phase.PENDING : Phase.BOOTSTRAPPING;
    }
    if (plan.rung().equals("Identity")) {
      return Phase.FAILED;
    }
    if (plan.currentAction().map(action -> action.type() == CurrentAction.Type.RESTORE_IN_PLACE).orElse(false)) {
      return Phase.RESTORING;
    }
    if (!situation.quorumAvailable()) {
      return QuorumLoss.kind(situation) == QuorumLoss.Kind.UNOBSERVABLE ? Phase.DEGRADED : Phase.QUORUM_LOST;
    }
    if (WriteRefusal.of(situation).isPresent()) {
      return Phase.DEGRADED;
    }
    if (!VolumeHealth.deleting(situation).isEmpty() || situation.voters().stream().anyMatch(MemberView::otherStorageClass)
        || situation.currentAction().filter(action -> action.cause() == CurrentAction.Cause.VOLUME_LOST).isPresent()) {
      // Members join and leave to replace volumes, and not to change the size.
      reason = reason == Reason.SCALING_UP || reason == Reason.SCALING_DOWN || situation.voterCount() > situation.spec().replicas() ? Reason.ROLLING_UPDATE : reason;
    }
    return switch (reason) {
      case SCALING_UP, SCALING_DOWN -> Phase.SCALING;
      case ROLLING_UPDATE -> Phase.UPDATING;
      default -> situation.healthyVoters().size() < situation.voterCount() ? Phase.DEGRADED
          : situation.voterCount() == situation.spec().replicas() ? Phase.RUNNING : Phase.SCALING;
    };
  }

  private static String summary(Situation situation) {
    int learners = situation.learners().size();
    return situation.healthyVoters().size() + "/" + situation.spec().replicas() + (learners == 0 ? "" : "+" + learners + "-joining");
  }

  private static Leader leader(Situation situation, KvorumClusterStatus old) {
    Optional<MemberView> leading = situation.leading();
    if (leading.isEmpty()) {
      return null;
    }
    String id = Api.id(leading.get().id());
    boolean same = old.leader() != null && id.equals(old.leader().memberID());
    return new Leader(leading.get().name(), id, situation.leader().orElseThrow().term(), same ? old.leader().since() : Api.time(situation.at()));
  }

  /** The version that all voters run, as long as they differ the one before; and the wanted one, unless it is refused. */
  private static Version version(Situation situation, KvorumClusterStatus old) {
    String before = old.version() == null || old.version().cluster() == null ? "" : old.version().cluster();
    List<String> running = situation.voters().stream().map(voter -> voter.answer().map(MemberAnswer::kvorumVersion).orElse("")).distinct().toList();
    boolean agreed = running.size() == 1 && !running.getFirst().isEmpty();
    return new Version(agreed ? running.getFirst() : before, target(situation));
  }

  /** The version that members are started with from the next pass on: the one before, while the wanted one cannot follow it. */
  static String target(Situation situation) {
    boolean refused = SpecCheck.check(situation).map(refusal -> refusal.reason() == SpecCheck.Reason.UNSUPPORTED_VERSION_PATH).orElse(false);
    if (!refused) {
      return situation.spec().version();
    }
    Version old = situation.status().version();
    String before = old == null ? "" : old.target() != null ? old.target() : old.cluster() != null ? old.cluster() : "";
    // The feature level has risen since a rollback was accepted.
    boolean overtaken = Rollback.levelRefusal(situation, before).isPresent();
    return overtaken ? Rollback.newestVersion(situation).orElse(before) : before;
  }

  private static Quorum quorum(Situation situation) {
    int voters = situation.voterCount();
    int healthy = situation.healthyVoters().size();
    int required = voters == 0 ? 0 : Situation.quorum(voters);
    return new Quorum(voters, healthy, situation.learners().size(), required, Math.max(0, healthy - required));
  }

  private static Member member(MemberView member, Plan plan) {
    KvorumMemberStatus status = plan.members().getOrDefault(member.name(), member.status());
    return new Member(
        member.name(), status.memberID(), status.role(), status.phase(), member.podReady(), status.version(), status.templateHash(), status.lagEntries(),
        member.answer().map(answer -> Sizes.coarse(answer.databaseBytes())).orElse(null),
        member.answer().map(answer -> Sizes.coarse(answer.inUseBytes())).orElse(null), status.zone(), status.nodeName());
  }

  private static Storage storage(Situation situation) {
    long database = largest(situation, MemberAnswer::databaseBytes);
    long used = largest(situation, MemberAnswer::inUseBytes);
    List<String> pending = situation.members().stream()
        .filter(member -> member.claim()
            .map(claim -> claim.requestedBytes() < situation.spec().storage().bytes() || claim.fileSystemResizePending()
                || VolumeGrowth.isShort(situation, claim)).orElse(false))
        .map(MemberView::name).toList();
    return new Storage(Sizes.text(Sizes.coarse(database)), Sizes.text(Sizes.coarse(used)), (int) (used * 100 / situation.spec().effectiveQuota()), pending);
  }

  private static long largest(Situation situation, ToLongFunction<MemberAnswer> size) {
    return situation.members().stream().flatMap(member -> member.answer().stream()).mapToLong(size).max().orElse(0);
  }

  private static List<Survivor> survivors(Situation situation) {
    if (situation.clusterId() == 0 || situation.quorumAvailable() || situation.hibernating()) {
      return List.of();
    }
    return situation.members().stream().filter(member -> member.id() != 0).map(member -> survivor(situation, member)).toList();
  }

  private static Survivor survivor(Situation situation, MemberView member) {
    String volume = member.claim().isEmpty() ? "Missing" : member.claim().get().lost() ? "Lost" : "Present";
    if (member.answer().isPresent()) {
      MemberAnswer answer = member.answer().get();
      return new Survivor(member.name(), answer.raftIndex(), answer.lastLogTerm(), answer.revision(), volume);
    }
    Optional<DataReport> report = situation.observation().data().stream().filter(found -> found.member().equals(member.name())).findFirst();
    return report
        .map(found -> new Survivor(member.name(), found.lastIndex(), found.lastTerm(), found.revision(), found.readable() ? volume : "Unreadable"))
        .orElseGet(() -> new Survivor(member.name(), null, null, null, volume));
  }
}
