package io.kvorum.operator.cluster.plan;

import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.Condition;
import io.kvorum.operator.crd.Condition.Status;
import io.kvorum.operator.shared.status.EventReason;
import io.kvorum.operator.shared.status.TransitionTime;
import io.kvorum.operator.shared.store.RepairReport;
import io.kvorum.operator.shared.store.RepairReport.Damage;
import io.kvorum.operator.shared.store.StoreState.MemberAnswer;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Follows the repairs that members make of their own files.
 *
 * <p>Two conditions of a member keep what must survive a restart of the member or the operator.
 * {@value #INTACT} is false from the first report of damage until the member serves without any.
 * The transition time of {@value #REPAIRED} is that of the last repair that has had its Event.
 */
public final class MemberRepairs {
  /** The condition of the cluster, and of each member that has had unrepaired damage. */
  public static final String INTACT = "DataIntact";

  /** The reason while a repair cannot go on. */
  public static final String WAITING = "RepairWaiting";

  /** A member is replaced when it reports this many incidents. */
  private static final int INCIDENTS_TO_REPLACE = 3;

  private static final String REPAIRED = "Repaired";
  private static final String REPEAT = "RepairsRepeat";
  private static final String REPAIRING = "Repairing";
  private static final String NO_DAMAGE = "NoDamage";

  /** The status, reason and message of the cluster's condition {@value #INTACT}. */
  public record Health(Status status, String reason, String message) {}

  private MemberRepairs() {}

  /** Returns the member's conditions. A member that has never reported damage has none. */
  public static List<Condition> conditions(Situation situation, MemberView member) {
    return Stream.concat(intact(situation, member).stream(), repaired(member).stream()).toList();
  }

  private static Optional<Condition> intact(Situation situation, MemberView member) {
    Optional<Condition> before = member.condition(INTACT);
    Optional<Damage> damage =
        member.answer().isPresent()
            ? member.answer().get().repairs().unrepaired()
            : Optional.ofNullable(situation.observation().work().unrepaired().get(member.name()));
    // A process that has just started may not have found the damage again yet.
    if (damage.isEmpty() && (member.answer().isEmpty() || before.isEmpty())) {
      return before;
    }
    Status status = damage.isEmpty() ? Status.TRUE : Status.FALSE;
    return Optional.of(
        new Condition(
            INTACT,
            status,
            damage.map(found -> found.isWaiting() ? WAITING : REPAIRING).orElse(NO_DAMAGE),
            damage.map(found -> member.name() + " " + found.describe()).orElse(""),
            TransitionTime.of(before, status, situation.at()),
            null));
  }

  private static Optional<Condition> repaired(MemberView member) {
    if (member.answer().isEmpty()) {
      return member.condition(REPAIRED);
    }
    RepairReport report = member.answer().get().repairs();
    return report
        .describeHistory()
        .map(text ->
            new Condition(
                REPAIRED,
                Status.TRUE,
                report.repeats() ? REPEAT : REPAIRED,
                member.name() + " " + text,
                Api.time(report.finished().getLast().at()),
                null));
  }

  /** Describes the member's unrepaired damage, beginning with its name. */
  public static Optional<String> unrepaired(Situation situation, MemberView member) {
    return damage(situation, member).map(Condition::message);
  }

  private static Optional<Condition> damage(Situation situation, MemberView member) {
    return intact(situation, member).filter(found -> found.status() == Status.FALSE);
  }

  /**
   * Whether the member has had unrepaired damage for {@code healing.replaceAfter} without progress.
   *
   * <p>The time starts again whenever another voter comes, goes or finishes a repair, because that
   * voter may have the intact copy that this member is waiting for.
   */
  public static boolean hasFailed(Situation situation, MemberView member) {
    Duration limit = situation.spec().healing().untilReplace();
    return damage(situation, member)
            .filter(found ->
                MemberProgress.stalledFor(situation, member, found.lastTransitionTime())
                        .compareTo(limit)
                    >= 0)
            .isPresent()
        && situation.voters().stream()
            .filter(other -> !other.name().equals(member.name()))
            .noneMatch(other -> hasChangedWithin(situation, other, limit));
  }

  private static boolean hasChangedWithin(Situation situation, MemberView voter, Duration time) {
    Optional<Condition> ready = voter.condition("Ready");
    return ready
            .filter(before -> (before.status() == Status.TRUE) != situation.healthy(voter))
            .isPresent()
        || Stream.concat(ready.stream(), intact(situation, voter).stream())
            .anyMatch(found -> situation.since(found.lastTransitionTime()).compareTo(time) < 0);
  }

  /** Whether the member's data is damaged so often that its disk must not be trusted. */
  public static boolean repeatTooOften(MemberView member) {
    return report(member).incidents() >= INCIDENTS_TO_REPLACE;
  }

  private static RepairReport report(MemberView member) {
    return member.answer().map(MemberAnswer::repairs).orElse(RepairReport.NONE);
  }

  /** Emits one Event for each new repair, and one when a repair begins to wait. */
  static void addEvents(Situation situation, MemberView member, Draft draft) {
    Instant announced =
        member
            .condition(REPAIRED)
            .flatMap(before -> Api.time(before.lastTransitionTime()))
            .orElse(Instant.MIN);
    report(member).finished().stream()
        .filter(repair -> repair.at().isAfter(announced))
        .forEach(repair ->
            draft.event(
                EventReason.DATA_REPAIRED, member.name(), member.name() + " " + repair.describe()));
    newReason(repaired(member), member, REPEAT)
        .ifPresent(text -> draft.event(EventReason.REPAIRS_REPEAT, member.name(), text));
    newReason(intact(situation, member), member, WAITING)
        .ifPresent(text -> draft.event(EventReason.REPAIR_WAITING, member.name(), text));
  }

  private static Optional<String> newReason(
      Optional<Condition> now, MemberView member, String reason) {
    return now.filter(found -> found.reason().equals(reason))
        .filter(found ->
            member
                .condition(found.type())
                .filter(before -> before.reason().equals(reason))
                .isEmpty())
        .map(Condition::message);
  }

  /** Returns the most serious finding about any member, with the messages of all. */
  public static Health health(Situation situation) {
    List<Condition> all =
        situation.members().stream()
            .flatMap(member -> conditions(situation, member).stream())
            .toList();
    List<String> order = List.of(WAITING, REPAIRING, REPEAT, REPAIRED);
    List<Condition> findings =
        order.stream()
            .flatMap(reason -> all.stream().filter(found -> found.reason().equals(reason)))
            .toList();
    String reason = findings.isEmpty() ? NO_DAMAGE : findings.getFirst().reason();
    return new Health(
        findings.isEmpty() || reason.equals(REPAIRED) ? Status.TRUE : Status.FALSE,
        reason,
        findings.stream().map(Condition::message).collect(Collectors.joining("; ")));
  }
}
