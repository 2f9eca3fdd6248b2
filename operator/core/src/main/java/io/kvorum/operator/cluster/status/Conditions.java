package io.kvorum.operator.cluster.status;

import io.kvorum.operator.cluster.observe.Observation.Certificates;
import io.kvorum.operator.cluster.observe.TrustProgress;
import io.kvorum.operator.cluster.plan.BackupFacts;
import io.kvorum.operator.cluster.plan.ExistingData;
import io.kvorum.operator.cluster.plan.LeaderChoice;
import io.kvorum.operator.cluster.plan.MemberDiagnosis;
import io.kvorum.operator.cluster.plan.MemberProgress;
import io.kvorum.operator.cluster.plan.MemberRepairs;
import io.kvorum.operator.cluster.plan.MemberView;
import io.kvorum.operator.cluster.plan.Plan;
import io.kvorum.operator.cluster.plan.Plan.Reason;
import io.kvorum.operator.cluster.plan.Rollback;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.cluster.plan.SpecCheck;
import io.kvorum.operator.cluster.plan.StandbyFacts;
import io.kvorum.operator.cluster.plan.StorageHealth;
import io.kvorum.operator.cluster.plan.VolumeHealth;
import io.kvorum.operator.cluster.plan.WriteRefusal;
import io.kvorum.operator.cluster.rule.lifecycle.QuorumLoss;
import io.kvorum.operator.cluster.rule.maintenance.DataComparison;
import io.kvorum.operator.cluster.rule.membership.Identity;
import io.kvorum.operator.cluster.rule.placement.Rebalancing;
import io.kvorum.operator.cluster.rule.update.Authentication;
import io.kvorum.operator.cluster.rule.update.CertificatePhases;
import io.kvorum.operator.cluster.rule.update.ClusterQuotas;
import io.kvorum.operator.cluster.rule.update.StorageClassChange;
import io.kvorum.operator.cluster.state.RefusedWrites;
import io.kvorum.operator.cluster.state.StorageState;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.Condition;
import io.kvorum.operator.crd.Condition.Status;
import io.kvorum.operator.crd.KvorumMemberStatus;
import io.kvorum.operator.crd.KvorumMemberStatusBuilder;
import io.kvorum.operator.shared.certificates.Authority;
import io.kvorum.operator.shared.status.AdvisedCommand;
import io.kvorum.operator.shared.status.CredentialsReport;
import io.kvorum.operator.shared.status.Explanation;
import io.kvorum.operator.shared.status.Readiness;
import io.kvorum.operator.shared.status.Text;
import io.kvorum.operator.shared.status.TransitionTime;
import io.kvorum.operator.users.identity.InheritedUsers;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;

/** The conditions of one pass. A transition time changes when the status does and not before. */
final class Conditions {
  private static final Duration EXPIRES_SOON = Duration.ofDays(7);
  private static final Duration STALLED_AFTER = Duration.ofSeconds(30);

  /** What a status takes of what may be long. */
  private static final int MESSAGE = 2_000;

  private final Situation situation;
  private final Plan plan;
  private final List<Condition> found = new ArrayList<>();

  private Conditions(Situation situation, Plan plan) {
    this.situation = situation;
    this.plan = plan;
  }

  static List<Condition> of(Situation situation, Plan plan) {
    Conditions all = new Conditions(situation, plan);
    all.ready();
    all.quorum();
    all.progressing();
    all.degraded();
    all.accepted();
    Rollback.finding(situation).ifPresent(rollback -> all.set(Rollback.POSSIBLE, rollback.status(), Api.word(rollback.reason()), rollback.message()));
    all.identity();
    all.data();
    all.repairs();
    all.storage();
    all.volumes();
    all.certificates();
    all.backup();
    all.standby();
    all.credentials();
    ClusterQuotas.finding(situation).ifPresent(quotas -> all.set(ClusterQuotas.APPLIED, quotas.status(), Api.word(quotas.reason()), quotas.message()));
    all.spread();
    Rebalancing.condition(situation, plan.currentAction()).ifPresent(all.found::add);
    all.workloads();
    all.attention();
    all.stalled();
    return List.copyOf(all.found);
  }

  /** A member's status with its conditions. */
  static KvorumMemberStatus member(Situation situation, MemberView member, KvorumMemberStatus status) {
    boolean healthy = situation.healthy(member);
    String why = healthy ? "Serving" : member.volumeLost() ? "VolumeLost"
        : member.dataVerdict().keepsVolume() ? member.dataVerdict().reason() : member.pod().isEmpty() ? "NoPod"
        : member.podReady() ? member.answer().isPresent() ? "NoLeader" : "NoAnswer" : "NotReady";
    boolean version = status.version().equals(situation.spec().version());
    String cause = MemberDiagnosis.of(situation, member);
    List<Condition> conditions = new ArrayList<>(List.of(
        carried(status.conditions(), "Ready", healthy ? Status.TRUE : Status.FALSE, why,
            healthy ? "" : new Explanation(cause, NextSteps.ofMember(situation, member)).text(MESSAGE), situation),
        carried(status.conditions(), "VersionMatches", version ? Status.TRUE : Status.FALSE, version ? "Matches" : "Differs", "", situation)));
    MemberDiagnosis.reachable(situation, member).ifPresent(reachable -> conditions.add(carried(
        status.conditions(), MemberDiagnosis.REACHABLE, reachable, reachable == Status.TRUE ? "Answers" : "NoAnswer", reachable == Status.TRUE ? "" : cause,
        situation)));
    if (!healthy && status.phase() == KvorumMemberStatus.Phase.FAILED) {
      conditions.add(Readiness.stalled(conditions.getFirst(), status.conditions(), situation.at()));
    }
    MemberProgress.condition(situation, member).ifPresent(conditions::add);
    VolumeHealth.fault(member).filter(_ -> member.voter(situation.listed()))
        .ifPresent(text -> conditions.add(carried(status.conditions(), VolumeHealth.INTACT, Status.FALSE, VolumeHealth.reason(member), text, situation)));
    conditions.addAll(MemberRepairs.conditions(situation, member));
    LeaderChoice.slowness(member).ifPresent(text -> conditions.add(carried(status.conditions(), LeaderChoice.SLOW, Status.TRUE, "HandedOver", text, situation)));
    return KvorumMemberStatusBuilder.builder(status).conditions(conditions).build();
  }

  /** Why the cluster is not ready. */
  private record NotReady(Status status, String reason, Explanation explanation) {}

  private void ready() {
    notReady().ifPresentOrElse(
        found -> set("Ready", found.status(), found.reason(), found.explanation().text(MESSAGE)), () -> set("Ready", Status.TRUE, "AllHealthy", ""));
  }

  private static Optional<NotReady> because(String reason, String cause, String nextStep) {
    return because(reason, new Explanation(cause, nextStep));
  }

  private static Optional<NotReady> because(String reason, Explanation explanation) {
    return Optional.of(new NotReady(Status.FALSE, reason, explanation));
  }

  private Optional<NotReady> notReady() {
    Optional<WriteRefusal> refusal = WriteRefusal.of(situation);
    Optional<Identity.Finding> split = Identity.find(situation).filter(finding -> finding.problem() == Identity.Problem.SPLIT_BRAIN);
    String change = NextSteps.ofChange(situation, plan);
    String progress = plan.progress().message();
    if (deleting() && situation.healthyVoters().size() < Math.max(1, situation.voterCount())) {
      return because("Deleting", joined("the cluster is being deleted", progress), change);
    } else if (situation.hibernating()) {
      return because("Hibernated", "the cluster is set to hibernate", NextSteps.WAKE);
    } else if (plan.clusterId() == 0) {
      List<MemberView> started = situation.members().stream().filter(member -> member.pod().isPresent() && member.answer().isEmpty()).toList();
      return changing("Bootstrapping", joined("the cluster has not started yet", bootstrapping(progress)), NextSteps.ofMembers(situation, started, change));
    } else if (ExistingData.arrivedLate(situation)) {
      return because("UnusedVolumes", Explanation.of(ExistingData.describeUnused(situation), change));
    } else if (split.isPresent()) {
      return because("SplitBrain", split.get().message(), "follow the condition OperatorAttention");
    } else if (!situation.quorumAvailable()) {
      Explanation lost = new Explanation(withoutQuorum(), NextSteps.withoutQuorum(situation));
      return QuorumLoss.kind(situation) == QuorumLoss.Kind.UNOBSERVABLE ? Optional.of(new NotReady(Status.UNKNOWN, "Unobservable", lost)) : because("QuorumLost", lost);
    } else if (refusal.isPresent()) {
      Explanation refused = Explanation.of(refusal.get().message(), change);
      return because(refusal.get().reason(), joined(refused.cause(), unhealthy()), refused.nextStep());
    } else if (!VolumeHealth.deleting(situation).isEmpty()) {
      Explanation doomed = Explanation.of(VolumeHealth.of(situation).message(), change);
      return because("VolumeDeleting", joined(doomed.cause(), allCauses()), doomed.nextStep());
    } else if (situation.voterCount() != situation.spec().replicas() || !situation.learners().isEmpty()) {
      String size = situation.voterCount() + " voters, " + situation.learners().size() + " learners, and spec.replicas is " + situation.spec().replicas();
      return because("Scaling", joined(joined(size, progress), allCauses()), NextSteps.ofMembers(situation, situation.members(), change));
    } else if (situation.healthyVoters().size() < situation.voterCount()) {
      return because("MembersUnhealthy", unhealthy().isEmpty() ? "a voter has no KvorumMember" : unhealthy(), NextSteps.ofMembers(situation, situation.voters(), change));
    } else if (situation.voters().stream().anyMatch(situation::outdated)) {
      String outdated = situation.voters().stream().filter(situation::outdated).map(MemberView::name).collect(Collectors.joining(", "));
      return changing("Updating", joined("the spec is not yet in force on " + outdated, progress), change);
    } else if (!StatusWriter.target(situation).equals(situation.cluster().acceptedVersion())) {
      return because("Updating", "version " + StatusWriter.target(situation) + " is about to be rolled out", change);
    } else if (standby(StandbyFacts.Reason.SEEDING).isPresent()) {
      return because("StandbySeeding", standby(StandbyFacts.Reason.SEEDING).get(), "wait until the standby has copied its source, and check the source if this lasts");
    } else if (standby(StandbyFacts.Reason.DIVERGED).isPresent()) {
      return because("StandbyDiverged", standby(StandbyFacts.Reason.DIVERGED).get(), "follow the condition OperatorAttention");
    } else if (Authentication.pending(situation)) {
      return because("Updating", "authentication is about to be switched " + (situation.spec().wantsAuth() ? "on" : "off"), change);
    }
    return SpecCheck.check(situation).flatMap(rejected -> because("SpecRejected", "the members serve, but the spec is rejected: " + rejected.message(), NextSteps.CORRECT_SPEC));
  }

  /** Deployment tools give up when they see Stalled, so it leaves time for a Secret, a PVC or a backup that is applied a little later. */
  private void stalled() {
    Condition ready = present(Readiness.READY);
    Condition attention = present("OperatorAttention");
    boolean rejected = SpecCheck.check(situation).filter(refusal -> refusal.reason() != SpecCheck.Reason.MISSING_SECRET).isPresent();
    boolean failedTrial = situation.observation().trial().filter(trial -> !trial.failure().isEmpty()).isPresent();
    boolean stuck = attention.status() == Status.TRUE && situation.since(attention.lastTransitionTime()).compareTo(STALLED_AFTER) >= 0;
    if (ready.status() != Status.TRUE && (rejected || failedTrial || stuck)) {
      found.add(Readiness.stalled(rejected ? present("SpecAccepted") : stuck ? attention : ready, situation.status().conditions(), situation.at()));
    }
  }

  private Condition present(String type) {
    return found.stream().filter(condition -> condition.type().equals(type)).findFirst().orElseThrow();
  }

  /** Explains a change, which does not go on while the spec is rejected. */
  private Optional<NotReady> changing(String reason, String cause, String nextStep) {
    return SpecCheck.check(situation)
        .map(rejected -> because(reason, "the spec is rejected: " + rejected.message(), NextSteps.CORRECT_SPEC))
        .orElseGet(() -> because(reason, cause, nextStep));
  }

  private boolean deleting() {
    return situation.cluster().getMetadata().getDeletionTimestamp() != null;
  }

  /** With what keeps the first member from running. */
  private String bootstrapping(String message) {
    List<MemberView> untold = situation.members().stream()
        .filter(member -> member.pod().filter(pod -> pod.waitingReason().isEmpty() || !message.contains(pod.waitingReason())).isPresent())
        .filter(member -> member.answer().isEmpty()).toList();
    return joined(message, MemberDiagnosis.of(situation, untold));
  }

  private String unhealthy() {
    return MemberDiagnosis.of(situation, situation.voters());
  }

  private String allCauses() {
    return MemberDiagnosis.of(situation, situation.members());
  }

  /** The members that answer are not at fault, unless all do. */
  private String withoutQuorum() {
    String silent = MemberDiagnosis.of(situation, situation.voters().stream().filter(voter -> voter.answer().isEmpty()).toList());
    String causes = silent.isEmpty() ? unhealthy() : silent;
    return causes.isEmpty() ? "the leader does not return the member list" : causes;
  }

  private static String joined(String first, String second) {
    return first.isEmpty() || second.isEmpty() ? first + second : first + "; " + second;
  }

  private void quorum() {
    if (situation.quorumAvailable()) {
      set("QuorumAvailable", Status.TRUE, "LeaderAgreed", "");
      return;
    }
    if (situation.clusterId() == 0 || situation.hibernating()) {
      set("QuorumAvailable", Status.FALSE, situation.clusterId() == 0 ? "Bootstrapping" : "Hibernated", "");
      return;
    }
    switch (QuorumLoss.kind(situation)) {
      case ELECTING -> set("QuorumAvailable", Status.FALSE, "LeaderElecting", "the members respond but do not agree on a leader; " + electionObstacle());
      case TRANSIENT -> set("QuorumAvailable", Status.FALSE, "TransientLoss", joined("too few members serve", withoutQuorum()));
      case PERMANENT -> set(
          "QuorumAvailable", Status.FALSE, "PermanentLoss", "a majority has lost its data, see status.survivors; " + BackupFacts.newestVerified(situation));
      case UNOBSERVABLE -> set("QuorumAvailable", Status.UNKNOWN, "Unobservable", withoutQuorum());
    }
  }

  private String electionObstacle() {
    MemberRepairs.Health repairs = MemberRepairs.health(situation);
    return repairs.reason().equals(MemberRepairs.WAITING) ? repairs.message() : "if this lasts, check that they reach each other's peer port";
  }

  private void progressing() {
    Reason reason = plan.progress().reason();
    Status status = switch (reason) {
      case STABLE, WAITING_FOR_USER, DEADLINE_EXCEEDED, PAUSED, FROZEN -> Status.FALSE;
      default -> Status.TRUE;
    };
    String message = plan.clusterId() == 0 ? bootstrapping(plan.progress().text()) : plan.progress().text();
    if (reason == Reason.SCALING_UP) {
      message = joined(message, MemberDiagnosis.of(situation, situation.learners()));
    }
    if (reason == Reason.HIBERNATING || reason == Reason.PAUSED) {
      message = joined(message, situation.members().stream().filter(MemberView::deletedByUser)
          .map(member -> "the KvorumMember " + member.name() + " was deleted, and is replaced when the cluster resumes").collect(Collectors.joining("; ")));
    }
    Optional<String> classChange = StorageClassChange.describe(situation).filter(text -> reason == Reason.SCALING_UP || reason == Reason.SCALING_DOWN);
    if (classChange.isPresent()) {
      set("Progressing", status, "ChangingStorageClass", joined(message, classChange.get()));
    } else if (reason != Reason.STABLE || !expected() || unhealthy().isEmpty()) {
      set("Progressing", status, Api.word(reason), message);
    } else if (situation.voters().stream().anyMatch(voter -> voter.unreachable() && !situation.healthy(voter))) {
      set("Progressing", Status.FALSE, "WaitingForNode",
          unhealthy() + "; the operator waits for the node, and replaces the member after healing.replaceAfter (" + situation.spec().healing().replaceAfter() + ")");
    } else {
      set("Progressing", Status.FALSE, "WaitingForMember", unhealthy());
    }
  }

  /** The members should be serving. */
  private boolean expected() {
    return situation.clusterId() != 0 && !situation.hibernating() && !deleting();
  }

  private void degraded() {
    boolean expected = expected();
    Optional<WriteRefusal> refusal = WriteRefusal.of(situation);
    String outOfMemory = recentlyOutOfMemory();
    MemberRepairs.Health repairs = MemberRepairs.health(situation);
    int healthy = situation.healthyVoters().size();
    List<String> lagging = situation.healthyVoters().stream().filter(voter -> !situation.caughtUp(voter)).map(MemberView::name).toList();
    if (expected && refusal.isPresent()) {
      set("Degraded", Status.TRUE, refusal.get().reason(), joined(refusal.get().message(), unhealthy()));
    } else if (expected && healthy < situation.voterCount()) {
      set("Degraded", Status.TRUE, "MembersUnhealthy", unhealthy());
    } else if (expected && !VolumeHealth.deleting(situation).isEmpty()) {
      set("Degraded", Status.TRUE, "VolumeDeleting", VolumeHealth.of(situation).message());
    } else if (expected && repairs.reason().equals(MemberRepairs.WAITING)) {
      set("Degraded", Status.TRUE, repairs.reason(), repairs.message());
    } else if (expected && !outOfMemory.isEmpty()) {
      set("Degraded", Status.TRUE, "MemberOutOfMemory", outOfMemory);
    } else if (expected && situation.spec().replicas() >= 3 && situation.voterCount() < 3) {
      set("Degraded", Status.TRUE, "LowFaultTolerance", "writes stop if one more voter fails");
    } else if (expected && !lagging.isEmpty()) {
      set("Degraded", Status.TRUE, "MemberLagging", "more than update.maxLagEntries behind the leader: " + String.join(", ", lagging));
    } else if (expected && StandbyFacts.health(situation).filter(StandbyFacts.Health::degraded).isPresent()) {
      set("Degraded", Status.TRUE, "StandbyOutOfSync", StandbyFacts.health(situation).get().message());
    } else if (expected && ClockSkew.of(situation).isPresent()) {
      set("Degraded", Status.TRUE, "ClockSkew", ClockSkew.of(situation).get());
    } else {
      set("Degraded", Status.FALSE, plan.clusterId() == 0 ? "NotStarted" : "Healthy", "");
    }
  }

  private String recentlyOutOfMemory() {
    return situation.members().stream().flatMap(member -> MemberDiagnosis.recentOutOfMemory(situation, member).stream()).collect(Collectors.joining("; "));
  }

  private void accepted() {
    Optional<SpecCheck.Refusal> refusal = SpecCheck.check(situation);
    set("SpecAccepted", refusal.isPresent() ? Status.FALSE : Status.TRUE, refusal.map(found -> Api.word(found.reason())).orElse("Accepted"),
        refusal.map(SpecCheck.Refusal::message).or(() -> SpecCheck.warning(situation.spec())).orElse(""));
  }

  private void identity() {
    Optional<Identity.Finding> finding = Identity.find(situation);
    set("ClusterIdentityConsistent", finding.isPresent() ? Status.FALSE : Status.TRUE, finding.map(wrong -> Api.word(wrong.problem())).orElse("OneCluster"),
        finding.map(Identity.Finding::message).orElse(""));
  }

  private void data() {
    Optional<MemberView> corrupt = situation.members().stream().filter(MemberView::corrupt).findFirst();
    if (corrupt.isPresent()) {
      set("DataConsistent", Status.FALSE, "CorruptAlarm", corrupt.get().name() + " holds different data than the other members");
    } else if (!plan.memory().hashMismatch().isEmpty()) {
      set("DataConsistent", Status.FALSE, "HashMismatch", plan.memory().hashMismatch());
    } else {
      set("DataConsistent", Status.TRUE, "NoAlarm", DataComparison.undecided(situation));
    }
  }

  private void repairs() {
    MemberRepairs.Health health = MemberRepairs.health(situation);
    set(MemberRepairs.INTACT, health.status(), health.reason(), health.message());
  }

  private void storage() {
    Optional<Condition> before = situation.status().condition("StorageHealthy");
    StorageHealth health = StorageHealth.of(situation);
    if (situation.observation().store().answers().isEmpty() && before.isPresent() && health.state() == StorageState.ENOUGH_SPACE) {
      // No member reports its sizes and alarms, so what was known last still holds.
      set("StorageHealthy", before.get().status(), before.get().reason(), before.get().message());
    } else {
      set("StorageHealthy", health.state() == StorageState.ENOUGH_SPACE ? Status.TRUE : Status.FALSE, health.state().reason(), health.message());
    }
  }

  private void volumes() {
    VolumeHealth health = VolumeHealth.of(situation);
    set(VolumeHealth.INTACT, health.status(), health.reason(), health.message());
  }

  private void certificates() {
    Certificates certificates = situation.facts().certificates();
    Instant now = situation.at();
    Optional<String> expired = certificates.certificates().stream().filter(one -> one.notAfter().isBefore(now)).map(one -> one.name()).findFirst();
    Optional<String> soon =
        certificates.certificates().stream().filter(one -> one.notAfter().isBefore(now.plus(EXPIRES_SOON))).map(one -> one.name()).findFirst();
    TrustProgress progress = certificates.progress();
    String obstacles = joined(progress.problem(), progress.waitingFor());
    if (certificates.phase() != Authority.Phase.STABLE) {
      set(CertificatePhases.ROTATING, Status.TRUE, Api.word(certificates.phase()), "");
    }
    if (expired.isPresent()) {
      set("CertificatesValid", Status.FALSE, "Expired", joined(expired.get(), obstacles));
    } else if (!progress.problem().isEmpty()) {
      set("CertificatesValid", Status.FALSE, "SourceUnusable", obstacles);
    } else if (soon.isPresent()) {
      set("CertificatesValid", Status.FALSE, "ExpiringSoon", joined(soon.get(), obstacles));
    } else if (certificates.phase() != Authority.Phase.STABLE) {
      set("CertificatesValid", Status.TRUE, CertificatePhases.IN_PROGRESS, joined(CertificatePhases.describe(certificates.phase()), obstacles));
    } else if (!obstacles.isEmpty()) {
      set("CertificatesValid", Status.TRUE, "WaitingForIssuer", obstacles);
    } else {
      set("CertificatesValid", Status.TRUE, "Valid", progress.retained());
    }
  }

  private void backup() {
    BackupFacts.Health health = BackupFacts.health(situation);
    set("BackupHealthy", health.status(), health.reason(), health.message());
  }

  private void standby() {
    StandbyFacts.health(situation).ifPresent(health -> set(StandbyFacts.IN_SYNC, health.status(), Api.word(health.reason()), health.message()));
  }

  /** Returns the message of the standby's condition, if it has this reason. */
  private Optional<String> standby(StandbyFacts.Reason reason) {
    return StandbyFacts.health(situation).filter(health -> health.reason() == reason).map(StandbyFacts.Health::message);
  }

  /** An operator that has just started keeps the condition until it has read the users. */
  private void credentials() {
    if (InheritedUsers.applies(situation.cluster())) {
      situation.facts().credentials().ifPresentOrElse(
          report -> set(CredentialsReport.TYPE, report.status(), Api.word(report.reason()), report.message()),
          () -> situation.status().condition(CredentialsReport.TYPE).ifPresent(old -> set(old.type(), old.status(), old.reason(), old.message())));
    }
  }

  private void spread() {
    int voters = situation.voterCount();
    long node = most(member -> member.pod().map(pod -> pod.node()).orElse(""));
    long zone = most(MemberView::zone);
    long zones = situation.voters().stream().map(MemberView::zone).filter(name -> !name.isEmpty()).distinct().count();
    long tolerated = Math.max(1, voters - Situation.quorum(voters));
    if (node > tolerated) {
      set("FaultDomainsSpread", Status.FALSE, "SharedNode", node + " of " + voters + " voters run on one node");
    } else if (zones > 1 && zone > tolerated) {
      set("FaultDomainsSpread", Status.FALSE, "SharedZone", zone + " of " + voters + " voters run in one zone");
    } else {
      set("FaultDomainsSpread", Status.TRUE, "Spread", zone > 0 ? "at most " + zone + " voters in one zone" : "");
    }
  }

  private void workloads() {
    List<String> problems = situation.facts().workloadProblems();
    String all = String.join("; ", problems);
    set("WorkloadsServed", problems.isEmpty() ? Status.TRUE : Status.FALSE, problems.isEmpty() ? "Served" : "Problems", all);
  }

  private long most(Function<MemberView, String> place) {
    Map<String, Long> counts = situation.voters().stream().map(place).filter(name -> !name.isEmpty())
        .collect(Collectors.groupingBy(Function.identity(), Collectors.counting()));
    return counts.values().stream().mapToLong(Long::longValue).max().orElse(0);
  }

  private void attention() {
    boolean lost = situation.clusterId() != 0 && !situation.hibernating() && !situation.quorumAvailable()
        && QuorumLoss.kind(situation) == QuorumLoss.Kind.PERMANENT;
    if (Identity.find(situation).isPresent()) {
      set("OperatorAttention", Status.TRUE, "InterventionNeeded", "compare etcdctl member list with etcdctl endpoint status --cluster; the operator changes nothing until they agree");
    } else if (VolumeHealth.needsUser(situation)) {
      set("OperatorAttention", Status.TRUE, "InterventionNeeded", VolumeHealth.of(situation).message());
    } else if (lost) {
      set("OperatorAttention", Status.TRUE, "InterventionNeeded", QuorumLoss.remedy(situation));
    } else if (!plan.memory().hashMismatch().isEmpty()) {
      set("OperatorAttention", Status.TRUE, "InterventionNeeded", plan.memory().hashMismatch() + "; replace the wrong member with " + AdvisedCommand.plugin(situation.cluster(), "replace") + " MEMBER");
    } else if (plan.progress().reason() == Reason.WAITING_FOR_USER || plan.progress().reason() == Reason.DEADLINE_EXCEEDED) {
      set("OperatorAttention", Status.TRUE, "InterventionNeeded", plan.progress().message());
    } else if (standby(StandbyFacts.Reason.DIVERGED).isPresent()) {
      set("OperatorAttention", Status.TRUE, "InterventionNeeded", standby(StandbyFacts.Reason.DIVERGED).get());
    } else if (!beyondRepair().isEmpty()) {
      set("OperatorAttention", Status.TRUE, "InterventionNeeded", beyondRepair());
    } else if (!ExistingData.unused(situation).isEmpty()) {
      set("OperatorAttention", Status.TRUE, "InterventionNeeded", ExistingData.describeUnused(situation));
    } else {
      set("OperatorAttention", Status.FALSE, "None", "");
    }
  }

  /** Faults that no rung mends; empty for none. */
  private String beyondRepair() {
    if (deleting()) {
      return "";
    }
    boolean mending = plan.progress().reason() == Reason.RELIEVING_QUOTA || plan.progress().reason() == Reason.RESIZING_VOLUMES;
    String refused = WriteRefusal.of(situation).filter(refusal -> !mending && !refusal.reason().equals(RefusedWrites.CORRUPT)).map(WriteRefusal::message).orElse("");
    return joined(joined(refused, failedRepairs()), MemberDiagnosis.of(situation, situation.members().stream()
        .filter(member -> MemberDiagnosis.unreachable(situation, member) || crashLoopsForMemory(member) || (expected() && member.refusesData())).toList()));
  }

  /** The repairs that have failed, unless a replacement or other work is under way. */
  private String failedRepairs() {
    String failed = situation.voters().stream().filter(voter -> MemberRepairs.hasFailed(situation, voter))
        .flatMap(voter -> MemberRepairs.unrepaired(situation, voter).stream()).collect(Collectors.joining("; "));
    return failed.isEmpty() || !expected() || plan.currentAction().isPresent()
        ? "" : failed + "; the operator cannot safely replace a member now, so bring back any member that is down, replace the member yourself, or restore a backup";
  }

  private boolean crashLoopsForMemory(MemberView member) {
    return MemberDiagnosis.recentOutOfMemory(situation, member).isPresent() && !member.podReady() && member.pod().orElseThrow().restarts() > 1;
  }

  private void set(String type, Status status, String reason, String message) {
    found.add(carried(situation.status().conditions(), type, status, reason, message, situation));
  }

  static Condition carried(List<Condition> old, String type, Status status, String reason, String message, Situation situation) {
    String since = TransitionTime.of(old.stream().filter(condition -> condition.type().equals(type)).findFirst(), status, situation.at());
    return new Condition(type, status, reason, Text.bytes(message, MESSAGE), since, situation.cluster().getMetadata().getGeneration());
  }
}
