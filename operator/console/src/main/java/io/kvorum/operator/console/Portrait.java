package io.kvorum.operator.console;

import io.kvorum.operator.api.Api;
import io.kvorum.operator.api.Condition;
import io.kvorum.operator.api.CurrentAction;
import io.kvorum.operator.api.KvorumBackup;
import io.kvorum.operator.api.KvorumBackupSchedule;
import io.kvorum.operator.api.KvorumBackupScheduleStatus;
import io.kvorum.operator.api.KvorumBackupStatus;
import io.kvorum.operator.api.KvorumCluster;
import io.kvorum.operator.api.KvorumClusterStatus;
import io.kvorum.operator.api.KvorumMemberStatus;
import io.kvorum.operator.observe.StoreState;
import io.kvorum.operator.observe.StoreState.MemberAnswer;
import io.kvorum.operator.plan.Plan;
import io.kvorum.operator.plan.Situation;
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
 * A cluster as people look at it: what the operator has written into its status, and what its
 * members say at this moment. The members count where the two differ, because the operator looks
 * less often. A function of its arguments.
 */
final class Portrait {
  private static final int BACKUPS = 50;
  private static final int EVENTS = 100;

  private final Sight sight;
  private final KvorumClusterStatus status;
  private final Optional<MemberAnswer> leader;

  /**
   * All that is looked at.
   *
   * @param store what the members answered just now
   * @param events newest first
   */
  record Sight(
      KvorumCluster cluster,
      StoreState store,
      List<KvorumBackup> backups,
      List<KvorumBackupSchedule> schedules,
      List<Happening> events,
      Shown.May may,
      Instant at) {}

  private Portrait(Sight sight) {
    this.sight = sight;
    this.status = status(sight.cluster());
    this.leader = leader(sight.store());
  }

  /** The one that leads in the newest term, if it answers. */
  private static Optional<MemberAnswer> leader(StoreState store) {
    return store.answers().stream()
        .filter(answer -> answer.leaderId() != 0)
        .max(Comparator.comparingLong(MemberAnswer::term))
        .flatMap(
            newest ->
                store.answers().stream()
                    .filter(answer -> answer.memberId() == newest.leaderId())
                    .findFirst());
  }

  /** A cluster in a list, by its status alone. */
  static Shown.Summary summary(KvorumCluster cluster) {
    KvorumClusterStatus status = status(cluster);
    return new Shown.Summary(
        cluster.getMetadata().getNamespace(),
        cluster.getMetadata().getName(),
        Api.word(status.phase()),
        isReady(status),
        cluster.getSpec().replicas(),
        status.quorum() == null ? 0 : number(status.quorum().healthyVoters()),
        status.leader() == null ? null : known(status.leader().name()),
        trouble(status),
        status.version() == null ? null : known(status.version().cluster()));
  }

  /** A cluster with all that belongs to it. */
  static Shown.Cluster of(Sight sight) {
    return new Portrait(sight).whole();
  }

  private Shown.Cluster whole() {
    Optional<Shown.Quorum> quorum = quorum();
    return new Shown.Cluster(
        present(summary(sight.cluster()), quorum),
        status.members().stream().map(this::member).toList(),
        quorum.orElse(null),
        doing(),
        status.conditions().stream().map(Portrait::fact).toList(),
        status.certificates().stream().map(this::certificate).toList(),
        sight.backups().stream()
            .sorted(Comparator.comparing(Portrait::created).reversed())
            .limit(BACKUPS)
            .map(Portrait::backup)
            .toList(),
        sight.schedules().stream().map(Portrait::schedule).toList(),
        sight.events().stream().limit(EVENTS).toList(),
        sight.may());
  }

  private static KvorumClusterStatus status(KvorumCluster cluster) {
    return cluster.getStatus() == null ? KvorumClusterStatus.EMPTY : cluster.getStatus();
  }

  private static boolean isReady(KvorumClusterStatus status) {
    return status.condition("Ready").map(Portrait::holds).orElse(false);
  }

  private static boolean holds(Condition condition) {
    return condition.status() == Condition.Status.TRUE;
  }

  /** What somebody should know first; empty when all is well. */
  private static String trouble(KvorumClusterStatus status) {
    if (status.conditions().isEmpty()) {
      return "The operator has not looked at this cluster yet.";
    }
    Stream<Condition> wanted =
        status.condition("OperatorAttention").filter(Portrait::holds).stream();
    Stream<Condition> unready = status.condition("Ready").filter(one -> !holds(one)).stream();
    Stream<Condition> degraded = status.condition("Degraded").filter(Portrait::holds).stream();
    return Stream.of(wanted, unready, degraded)
        .flatMap(one -> one)
        .map(one -> one.message().isEmpty() ? words(one.reason()) : one.message())
        .findFirst()
        .orElse("");
  }

  /** The summary with what the members say. */
  private Shown.Summary present(Shown.Summary written, Optional<Shown.Quorum> quorum) {
    if (quorum.isEmpty() || sight.cluster().getSpec().hibernated()) {
      return written;
    }
    Shown.Quorum now = quorum.get();
    String silent =
        status.members().stream()
            .filter(member -> votes(member) && answer(member).isEmpty())
            .map(KvorumClusterStatus.Member::name)
            .collect(Collectors.joining(", "));
    String message = written.message();
    if (message.isEmpty() && leader.isEmpty()) {
      message = "No member leads: nothing can be written.";
    } else if (message.isEmpty() && !sight.store().alarms().isEmpty()) {
      message =
          "Writes are refused: the "
              + sight.store().alarms().getFirst().kind()
              + " alarm is raised.";
    } else if (message.isEmpty() && !silent.isEmpty()) {
      message = "No answer from " + silent + ".";
    }
    return new Shown.Summary(
        written.namespace(),
        written.name(),
        written.phase(),
        written.healthy()
            && leader.isPresent()
            && now.healthy() == now.voters()
            && sight.store().alarms().isEmpty(),
        written.members(),
        now.healthy(),
        leader.map(MemberAnswer::member).orElse(null),
        message,
        written.version());
  }

  /** Voters that answer and know who leads; empty while the cluster has none. */
  private Optional<Shown.Quorum> quorum() {
    List<KvorumClusterStatus.Member> voters =
        status.members().stream().filter(Portrait::votes).toList();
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
        new Shown.Quorum(voters.size(), healthy, required, Math.max(0, healthy - required)));
  }

  private static boolean votes(KvorumClusterStatus.Member member) {
    return member.role() == KvorumMemberStatus.Role.VOTER
        || member.role() == KvorumMemberStatus.Role.LEADER;
  }

  private Optional<MemberAnswer> answer(KvorumClusterStatus.Member member) {
    return sight.store().answers().stream()
        .filter(answer -> answer.member().equals(member.name()))
        .findFirst();
  }

  private Shown.Member member(KvorumClusterStatus.Member member) {
    Optional<MemberAnswer> answer = answer(member);
    return new Shown.Member(
        member.name(),
        answer.map(one -> Api.id(one.memberId())).orElse(known(member.memberID())),
        role(answer),
        answer.map(MemberAnswer::kvorumVersion).orElse(known(member.version())),
        answer.map(one -> Long.toString(one.raftIndex())).orElse(null),
        answer.flatMap(this::lag).orElse(null),
        answer.map(MemberAnswer::databaseBytes).orElse(null),
        answer.map(MemberAnswer::inUseBytes).orElse(null),
        sight.cluster().getSpec().effectiveQuota(),
        sight.store().alarms().stream()
            .filter(alarm -> answer.map(one -> one.memberId() == alarm.memberId()).orElse(false))
            .map(alarm -> alarm.kind().name())
            .toList(),
        answer.isPresent() ? said(answer.get(), member.phase()) : silence(member.phase()),
        known(member.node()),
        known(member.zone()));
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

  private static String said(MemberAnswer answer, KvorumMemberStatus.Phase phase) {
    if (!answer.errors().isEmpty()) {
      return String.join("; ", answer.errors());
    }
    if (!answer.ready()) {
      return "Knows no leader.";
    }
    return switch (phase) {
      case PENDING, REGISTERED, STARTING, VOTING -> null;
      case CATCHING_UP, DRAINING, REMOVING, RECREATING, REPLACING, FAILED -> silence(phase);
      case null -> null;
    };
  }

  private static String silence(KvorumMemberStatus.Phase phase) {
    return switch (phase) {
      case PENDING -> "Is about to be made.";
      case REGISTERED -> "Is about to start.";
      case STARTING -> "Is starting.";
      case CATCHING_UP -> "Copies the data before it votes.";
      case DRAINING -> "Gives up leadership before it stops.";
      case REMOVING -> "Is being removed.";
      case RECREATING -> "Is being started again on its volume.";
      case REPLACING -> "Is being replaced by a new member.";
      case FAILED -> "Has failed.";
      case VOTING -> "Does not answer.";
      case null -> "Does not answer.";
    };
  }

  private Shown.Doing doing() {
    Optional<Condition> progressing = status.condition("Progressing");
    String message = progressing.map(Condition::message).orElse("");
    CurrentAction action = status.currentAction();
    if (action != null && action.type() != null) {
      String step = action.step().isEmpty() ? "" : ": " + lower(words(action.step()));
      String member = action.member().isEmpty() ? "" : " " + action.member();
      String why =
          Stream.of(action.reason(), message)
              .filter(text -> !text.isEmpty())
              .distinct()
              .collect(Collectors.joining("; "));
      return new Shown.Doing(
          words(Api.word(action.type())) + member + step, why, known(action.startedAt()));
    }
    return progressing
        .filter(one -> !one.reason().equals(Api.word(Plan.Reason.STABLE)))
        .map(one -> new Shown.Doing(words(one.reason()), message, known(one.lastTransitionTime())))
        .orElse(null);
  }

  private static Shown.Fact fact(Condition condition) {
    return new Shown.Fact(
        condition.type(),
        Api.word(condition.status()),
        !condition.trouble(),
        condition.reason(),
        condition.message(),
        known(condition.lastTransitionTime()));
  }

  private Shown.Certificate certificate(KvorumClusterStatus.Certificate certificate) {
    Duration left = Duration.between(sight.at(), Instant.parse(certificate.notAfter()));
    return new Shown.Certificate(certificate.name(), certificate.notAfter(), left.toDays());
  }

  private static String created(KvorumBackup backup) {
    return Objects.requireNonNullElse(backup.getMetadata().getCreationTimestamp(), "");
  }

  private static Shown.Backup backup(KvorumBackup backup) {
    KvorumBackupStatus status = backup.known();
    Optional<KvorumBackupStatus.Artefact> artefact = Optional.ofNullable(status.artefact());
    return new Shown.Backup(
        backup.getMetadata().getName(),
        Api.word(status.type() == null ? backup.getSpec().type() : status.type()),
        Api.word(status.phase()),
        known(status.completedAt()),
        artefact.map(KvorumBackupStatus.Artefact::sizeBytes).orElse(null),
        artefact.map(one -> Long.toString(one.toRevision())).orElse(null),
        Optional.ofNullable(status.verification())
            .filter(KvorumBackupStatus.Verification::hashMatched)
            .map(one -> known(one.at()))
            .orElse(null),
        status.message());
  }

  private static Shown.Schedule schedule(KvorumBackupSchedule schedule) {
    KvorumBackupScheduleStatus status =
        Objects.requireNonNullElse(schedule.getStatus(), KvorumBackupScheduleStatus.EMPTY);
    return new Shown.Schedule(
        schedule.getMetadata().getName(),
        schedule.getSpec().schedule() + " " + schedule.getSpec().timeZone(),
        schedule.getSpec().suspend(),
        known(status.lastScheduleTime()),
        known(status.nextScheduleTime()),
        known(status.lastSuccessfulBackup()),
        // The page says by itself that a schedule is suspended, and shows a message as a warning.
        schedule.getSpec().suspend() ? "" : status.message());
  }

  /** A word for programs as people write it: RollingUpdate as "Rolling update". */
  private static String words(String word) {
    String spaced = word.replaceAll("(?<=[a-z0-9])(?=[A-Z])", " ").replace('_', ' ');
    return spaced.isEmpty() ? "" : spaced.charAt(0) + lower(spaced.substring(1));
  }

  private static String lower(String text) {
    return text.toLowerCase(Locale.ROOT);
  }

  private static int number(Integer number) {
    return number == null ? 0 : number;
  }

  /** Null for what is not known. */
  private static String known(String text) {
    return text == null || text.isEmpty() ? null : text;
  }
}
