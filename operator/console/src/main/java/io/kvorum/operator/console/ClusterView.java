package io.kvorum.operator.console;

import io.kvorum.operator.cluster.plan.Plan;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.cluster.state.StorageState;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.Condition;
import io.kvorum.operator.crd.CurrentAction;
import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumBackupSchedule;
import io.kvorum.operator.crd.KvorumBackupScheduleStatus;
import io.kvorum.operator.crd.KvorumBackupStatus;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumClusterStatus;
import io.kvorum.operator.crd.KvorumMemberStatus;
import io.kvorum.operator.crd.StandbyStatus;
import io.kvorum.operator.shared.store.RepairReport;
import io.kvorum.operator.shared.store.StandbyReport;
import io.kvorum.operator.shared.store.StoreState;
import io.kvorum.operator.shared.store.StoreState.MemberAnswer;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Builds the console's view of a cluster from its status and its members' live responses. The live
 * responses take precedence, because the status is updated less often. Pure.
 */
final class ClusterView {
  private static final int BACKUPS_MAX = 50;
  private static final int EVENTS_MAX = 100;
  private static final int PREFIXES_MAX = 3;

  private final Inputs inputs;
  private final KvorumClusterStatus status;
  private final Optional<MemberAnswer> leader;

  /**
   * The data from which the view is built.
   *
   * @param store the members' latest responses
   * @param fullQuotas the prefixes whose quotas are full
   * @param events newest first
   */
  record Inputs(
      KvorumCluster cluster,
      StoreState store,
      List<String> fullQuotas,
      List<KvorumBackup> backups,
      List<KvorumBackupSchedule> schedules,
      List<ClusterEvent> events,
      Responses.Permissions may,
      Instant at) {}

  private ClusterView(Inputs inputs) {
    this.inputs = inputs;
    this.status = inputs.cluster().known();
    this.leader = leader(inputs.store());
  }

  /** Returns the leader of the highest term, if it responds. */
  private static Optional<MemberAnswer> leader(StoreState store) {
    return store.answers().stream()
        .filter(answer -> answer.leaderId() != 0)
        .max(Comparator.comparingLong(MemberAnswer::term))
        .flatMap(newest ->
            store.answers().stream()
                .filter(answer -> answer.memberId() == newest.leaderId())
                .findFirst());
  }

  /** Returns a row of the cluster list, built from the status alone. */
  static Responses.Summary summary(KvorumCluster cluster) {
    KvorumClusterStatus status = cluster.known();
    return new Responses.Summary(
        cluster.getMetadata().getNamespace(),
        cluster.getMetadata().getName(),
        Api.word(status.phase()),
        isReady(status),
        refusesWrites(status),
        cluster.getSpec().replicas(),
        status.quorum() == null ? 0 : number(status.quorum().healthyVoters()),
        status.leader() == null ? null : emptyToNull(status.leader().name()),
        mainProblem(status),
        status.version() == null ? null : emptyToNull(status.version().cluster()));
  }

  /** Adds full prefix quotas as a problem, after any problem of the whole cluster. */
  static Responses.Summary withFullQuotas(Responses.Summary summary, List<String> prefixes) {
    if (prefixes.isEmpty()) {
      return summary;
    }
    String names =
        prefixes.stream().limit(PREFIXES_MAX).collect(Collectors.joining("\", \"", "\"", "\""))
            + (prefixes.size() > PREFIXES_MAX
                ? " and " + (prefixes.size() - PREFIXES_MAX) + " more"
                : "");
    String problem =
        prefixes.size() == 1
            ? "The quota of the prefix "
                + names
                + " is full. Delete keys and compact, or raise the quota."
            : "The quotas of the prefixes "
                + names
                + " are full. Delete keys and compact, or raise the quotas.";
    String other = summary.message();
    return new Responses.Summary(
        summary.namespace(),
        summary.name(),
        summary.phase(),
        false,
        summary.writesRefused(),
        summary.members(),
        summary.ready(),
        summary.leader(),
        other.isEmpty() ? problem : other + (other.endsWith(".") ? " " : ". ") + problem,
        summary.version());
  }

  /** Returns the details of a cluster. */
  static Responses.Cluster of(Inputs inputs) {
    return new ClusterView(inputs).build();
  }

  private Responses.Cluster build() {
    Optional<Responses.Quorum> quorum = quorum();
    return new Responses.Cluster(
        withFullQuotas(withLiveState(summary(inputs.cluster()), quorum), inputs.fullQuotas()),
        status.members().stream().map(this::member).toList(),
        quorum.orElse(null),
        inputs.store().alarms().stream()
            .map(alarm ->
                new Responses.Alarm(alarm.kind().name(), Long.toHexString(alarm.memberId())))
            .toList(),
        standby().orElse(null),
        activity(),
        status.conditions().stream().map(ClusterView::condition).toList(),
        status.certificates().stream().map(this::certificate).toList(),
        inputs.backups().stream()
            .sorted(Comparator.comparing(ClusterView::created).reversed())
            .limit(BACKUPS_MAX)
            .map(ClusterView::backup)
            .toList(),
        inputs.schedules().stream().map(ClusterView::schedule).toList(),
        inputs.events().stream().limit(EVENTS_MAX).toList(),
        inputs.may());
  }

  private static boolean isReady(KvorumClusterStatus status) {
    return status.condition("Ready").map(ClusterView::isTrue).orElse(false);
  }

  /** Whether the conditions report an alarm. */
  private static boolean refusesWrites(KvorumClusterStatus status) {
    return status.conditions().stream()
        .map(Condition::reason)
        .anyMatch(reason ->
            reason.endsWith("Alarm") && !reason.equals("NoAlarm")
                || reason.equals(StorageState.QUOTA_EXCEEDED.reason())
                || reason.equals(StorageState.VOLUME_FULL.reason()));
  }

  private static boolean isTrue(Condition condition) {
    return condition.status() == Condition.Status.TRUE;
  }

  /** Returns the most important problem, or the empty string for a healthy cluster. */
  private static String mainProblem(KvorumClusterStatus status) {
    if (status.conditions().isEmpty()) {
      return "The operator has not reconciled this cluster yet.";
    }
    Stream<Condition> wanted =
        status.condition("OperatorAttention").filter(ClusterView::isTrue).stream();
    Stream<Condition> unready = status.condition("Ready").filter(one -> !isTrue(one)).stream();
    Stream<Condition> degraded = status.condition("Degraded").filter(ClusterView::isTrue).stream();
    return Stream.of(wanted, unready, degraded)
        .flatMap(one -> one)
        .map(one -> one.message().isEmpty() ? humanize(one.reason()) : one.message())
        .findFirst()
        .orElse("");
  }

  /** Updates the summary with the members' live responses. */
  private Responses.Summary withLiveState(
      Responses.Summary stored, Optional<Responses.Quorum> quorum) {
    if (quorum.isEmpty() || inputs.cluster().getSpec().hibernated()) {
      return stored;
    }
    Responses.Quorum now = quorum.get();
    String unreachable =
        status.members().stream()
            .filter(member -> votes(member) && answer(member).isEmpty())
            .map(KvorumClusterStatus.Member::name)
            .collect(Collectors.joining(", "));
    Optional<String> split = inputs.store().disagreement().filter(_ -> !recovering());
    String message = split.orElse(stored.message());
    if (message.isEmpty() && leader.isEmpty()) {
      message = "The cluster has no leader and cannot accept writes.";
    } else if (message.isEmpty() && !inputs.store().alarms().isEmpty()) {
      message =
          "Writes are refused: the "
              + inputs.store().alarms().getFirst().kind()
              + " alarm is raised.";
    } else if (message.isEmpty() && inputs.store().standby().details().stalled()) {
      message = "The standby does not keep up with its source, so a failover may lose writes.";
    } else if (message.isEmpty() && !unreachable.isEmpty()) {
      message = "No response from " + unreachable + ".";
    }
    return new Responses.Summary(
        stored.namespace(),
        stored.name(),
        split.isPresent() ? Api.word(KvorumClusterStatus.Phase.FAILED) : stored.phase(),
        stored.healthy()
            && split.isEmpty()
            && leader.isPresent()
            && now.healthy() == now.voters()
            && inputs.store().alarms().isEmpty(),
        inputs.store().answers().isEmpty()
            ? stored.writesRefused()
            : !inputs.store().alarms().isEmpty(),
        stored.members(),
        now.healthy(),
        leader.map(MemberAnswer::member).orElse(null),
        message,
        stored.version());
  }

  /** A quorum recovery and a restore begin another history on purpose. */
  private boolean recovering() {
    CurrentAction action = status.currentAction();
    return action != null
        && (action.type() == CurrentAction.Type.RECOVER_QUORUM
            || action.type() == CurrentAction.Type.RESTORE_IN_PLACE);
  }

  /** Counts the voters that respond and know a leader. Returns empty if there are no voters. */
  private Optional<Responses.Quorum> quorum() {
    List<KvorumClusterStatus.Member> voters =
        status.members().stream().filter(ClusterView::votes).toList();
    if (voters.isEmpty()) {
      return Optional.empty();
    }
    int healthy =
        (int)
            voters.stream()
                .flatMap(member -> answer(member).stream())
                .filter(MemberAnswer::ready)
                .count();
    int required = Situation.quorum(voters.size());
    return Optional.of(
        new Responses.Quorum(voters.size(), healthy, required, Math.max(0, healthy - required)));
  }

  private static boolean votes(KvorumClusterStatus.Member member) {
    return member.role() == KvorumMemberStatus.Role.VOTER
        || member.role() == KvorumMemberStatus.Role.LEADER;
  }

  private Optional<MemberAnswer> answer(KvorumClusterStatus.Member member) {
    return inputs.store().answers().stream()
        .filter(answer -> answer.member().equals(member.name()))
        .findFirst();
  }

  private Responses.Member member(KvorumClusterStatus.Member member) {
    Optional<MemberAnswer> answer = answer(member);
    return new Responses.Member(
        member.name(),
        answer.map(one -> Api.id(one.memberId())).orElse(emptyToNull(member.memberID())),
        role(answer),
        answer.map(MemberAnswer::kvorumVersion).orElse(emptyToNull(member.version())),
        answer.map(one -> Long.toString(one.raftIndex())).orElse(null),
        answer.flatMap(this::lag).orElse(null),
        answer.map(MemberAnswer::databaseBytes).orElse(null),
        answer.map(MemberAnswer::inUseBytes).orElse(null),
        inputs.cluster().getSpec().effectiveQuota(),
        inputs.store().alarms().stream()
            .filter(alarm -> answer.map(one -> one.memberId() == alarm.memberId()).orElse(false))
            .map(alarm -> alarm.kind().name())
            .toList(),
        answer.isPresent()
            ? memberMessage(answer.get(), member.phase())
            : phaseMessage(member.phase()),
        emptyToNull(member.node()),
        emptyToNull(member.zone()));
  }

  private String role(Optional<MemberAnswer> answer) {
    if (answer.isEmpty()) {
      return "down";
    }
    return answer.get().learner() ? "learner" : answer.equals(leader) ? "leader" : "follower";
  }

  private Optional<String> lag(MemberAnswer answer) {
    return leader.map(one -> Long.toString(Math.max(0, one.raftIndex() - answer.appliedIndex())));
  }

  private static String memberMessage(MemberAnswer answer, KvorumMemberStatus.Phase phase) {
    if (!answer.errors().isEmpty()) {
      return String.join("; ", answer.errors());
    }
    if (!answer.ready()) {
      return "The member has no leader.";
    }
    return switch (phase) {
      case PENDING, REGISTERED, STARTING, VOTING -> repairMessage(answer.repairs());
      case CATCHING_UP, DRAINING, REMOVING, RECREATING, REPLACING, FAILED -> phaseMessage(phase);
      case null -> null;
    };
  }

  private static String repairMessage(RepairReport repairs) {
    return repairs
        .unrepaired()
        .map(RepairReport.Damage::describe)
        .or(repairs::describeHistory)
        .map(text -> "The member " + text + ".")
        .orElse(null);
  }

  private static String phaseMessage(KvorumMemberStatus.Phase phase) {
    return switch (phase) {
      case PENDING -> "The member is about to be created.";
      case REGISTERED -> "The member is about to start.";
      case STARTING -> "The member is starting.";
      case CATCHING_UP -> "The member is catching up as a learner.";
      case DRAINING -> "The member is transferring its leadership before it stops.";
      case REMOVING -> "The member is being removed.";
      case RECREATING -> "The member is restarting on its volume.";
      case REPLACING -> "The member is being replaced.";
      case FAILED -> "The member has failed.";
      case VOTING -> "The member does not respond.";
      case null -> "The member does not respond.";
    };
  }

  private Optional<Responses.Standby> standby() {
    return inputs
        .store()
        .standby()
        .leader()
        .or(() -> Optional.ofNullable(status.standby()))
        .filter(standby -> standby.state().readOnly())
        .map(standby ->
            new Responses.Standby(
                standbyState(standby.state()),
                standby.source(),
                standby.lagRevisions().toString(),
                standby.lagSeconds(),
                standby.verifiedRevision().toString(),
                standby.problem()));
  }

  private String standbyState(StandbyStatus.State state) {
    StandbyReport.Details details = inputs.store().standby().details();
    String word =
        state == StandbyStatus.State.SEEDING && details.hasData() ? "Reseeding" : Api.word(state);
    return details.stalled() && state != StandbyStatus.State.DIVERGED ? word + ", stalled" : word;
  }

  private Responses.Activity activity() {
    Optional<Condition> progressing = status.condition("Progressing");
    String message = progressing.map(Condition::message).orElse("");
    CurrentAction action = status.currentAction();
    if (action != null && action.type() != null) {
      String step = action.step().isEmpty() ? "" : ": " + lower(humanize(action.step()));
      String member = action.member().isEmpty() ? "" : " " + action.member();
      String why =
          Stream.of(action.reason(), message)
              .filter(text -> !text.isEmpty())
              .distinct()
              .collect(Collectors.joining("; "));
      return new Responses.Activity(
          (action.type() == null ? "Unknown procedure" : humanize(Api.word(action.type())))
              + member
              + step,
          why,
          emptyToNull(action.startedAt()));
    }
    return progressing
        .filter(one -> !one.reason().equals(Api.word(Plan.Reason.STABLE)))
        .map(one ->
            new Responses.Activity(
                humanize(one.reason()), message, emptyToNull(one.lastTransitionTime())))
        .orElse(null);
  }

  private static Responses.ClusterCondition condition(Condition condition) {
    return new Responses.ClusterCondition(
        condition.type(),
        Api.word(condition.status()),
        !condition.trouble(),
        condition.reason(),
        condition.message(),
        emptyToNull(condition.lastTransitionTime()));
  }

  private Responses.Certificate certificate(KvorumClusterStatus.Certificate certificate) {
    Duration left = Duration.between(inputs.at(), Instant.parse(certificate.notAfter()));
    return new Responses.Certificate(certificate.name(), certificate.notAfter(), left.toDays());
  }

  private static String created(KvorumBackup backup) {
    return Objects.requireNonNullElse(backup.getMetadata().getCreationTimestamp(), "");
  }

  private static Responses.Backup backup(KvorumBackup backup) {
    KvorumBackupStatus status = backup.known();
    Optional<KvorumBackupStatus.Artefact> artefact = Optional.ofNullable(status.artefact());
    return new Responses.Backup(
        backup.getMetadata().getName(),
        Api.word(status.type() == null ? backup.getSpec().type() : status.type()),
        Api.word(status.phase()),
        emptyToNull(status.completedAt()),
        artefact.map(KvorumBackupStatus.Artefact::sizeBytes).orElse(null),
        artefact.map(one -> Long.toString(one.toRevision())).orElse(null),
        Optional.ofNullable(status.verification())
            .filter(KvorumBackupStatus.Verification::hashMatched)
            .map(one -> emptyToNull(one.at()))
            .orElse(null),
        status.message());
  }

  private static Responses.Schedule schedule(KvorumBackupSchedule schedule) {
    KvorumBackupScheduleStatus status =
        Objects.requireNonNullElse(schedule.getStatus(), KvorumBackupScheduleStatus.EMPTY);
    return new Responses.Schedule(
        schedule.getMetadata().getName(),
        schedule.getSpec().schedule() + " " + schedule.getSpec().timeZone(),
        schedule.getSpec().suspend(),
        emptyToNull(status.lastScheduleTime()),
        emptyToNull(status.nextScheduleTime()),
        emptyToNull(status.lastSuccessfulBackup()),
        // The page marks a suspended schedule itself, and would show a message as a warning.
        schedule.getSpec().suspend() ? "" : status.message());
  }

  /** Turns an identifier such as RollingUpdate into "Rolling update". */
  private static String humanize(String word) {
    String spaced = word.replaceAll("(?<=[a-z0-9])(?=[A-Z])", " ").replace('_', ' ');
    return spaced.isEmpty() ? "" : spaced.charAt(0) + lower(spaced.substring(1));
  }

  private static String lower(String text) {
    return text.toLowerCase(Locale.ROOT);
  }

  private static int number(Integer number) {
    return number == null ? 0 : number;
  }

  private static String emptyToNull(String text) {
    return text == null || text.isEmpty() ? null : text;
  }
}
