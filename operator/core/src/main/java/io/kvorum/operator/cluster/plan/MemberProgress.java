package io.kvorum.operator.cluster.plan;

import io.kvorum.operator.cluster.observe.LongWork.Advance;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.Condition;
import io.kvorum.operator.crd.Condition.Status;
import io.kvorum.operator.crd.CurrentAction;
import io.kvorum.operator.shared.status.Text;
import io.kvorum.operator.shared.status.TransitionTime;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Measures time without progress, which is what healing and deadlines count.
 *
 * <p>A member's condition {@value #CONDITION} is true while it advances. Afterwards its transition
 * time is that of the last advance, which therefore survives a restart of the operator.
 */
public final class MemberProgress {
  /** The condition of a member, and of a cluster that has such members. */
  public static final String CONDITION = "Advancing";

  private static final Duration RECENT = Duration.ofSeconds(15);
  private static final String STALLED = "Stalled";
  private static final String FINISHED = "Finished";
  private static final int MESSAGE_BYTES = 1_000;

  private MemberProgress() {}

  /** Returns the time since a moment in a status, or since the member's later progress. */
  public static Duration stalledFor(Situation situation, MemberView member, String moment) {
    Duration all = situation.since(moment);
    return lastAdvance(situation, member)
        .map(at -> Duration.between(at, situation.at()))
        .filter(idle -> idle.compareTo(all) < 0)
        .orElse(all);
  }

  /** Returns the time since a moment in a status, or since the later progress of any member. */
  public static Duration stalledFor(Situation situation, String moment) {
    return situation.members().stream()
        .map(member -> stalledFor(situation, member, moment))
        .min(Comparator.naturalOrder())
        .orElse(situation.since(moment));
  }

  /** Whether a procedure is past its deadline. Each advance of its member restarts its time. */
  public static boolean isLate(Situation situation, CurrentAction action) {
    Duration overdue = situation.since(action.deadline());
    Duration allowed = situation.since(action.startedAt()).minus(overdue);
    return overdue.isPositive()
        && situation
            .member(action.member())
            .map(member -> stalledFor(situation, member, action.startedAt()).compareTo(allowed) > 0)
            .orElse(true);
  }

  /** Whether the member has just made progress. */
  public static boolean isAdvancing(Situation situation, MemberView member) {
    return observed(situation, member)
        .filter(advance -> advance.at().plus(RECENT).isAfter(situation.at()))
        .isPresent();
  }

  /** Returns the member's condition, or nothing if it has never been seen to advance. */
  public static Optional<Condition> condition(Situation situation, MemberView member) {
    return lastAdvance(situation, member).map(at -> condition(situation, member, at));
  }

  private static Condition condition(Situation situation, MemberView member, Instant last) {
    Optional<Advance> advance = observed(situation, member);
    Optional<Condition> before = member.condition(CONDITION);
    String text =
        advance
            .map(found -> found.activity() + ", " + found.detail())
            .or(() -> before.map(Condition::message))
            .orElse("");
    if (isAdvancing(situation, member)) {
      return new Condition(
          CONDITION,
          Status.TRUE,
          advance.orElseThrow().activity(),
          text,
          TransitionTime.of(before, Status.TRUE, situation.at()),
          null);
    }
    boolean finished = text.isEmpty() || (advance.isEmpty() && situation.healthy(member));
    return new Condition(
        CONDITION,
        Status.FALSE,
        finished ? FINISHED : STALLED,
        finished ? "" : text,
        Api.time(last),
        null);
  }

  /** Returns the cluster's condition, or nothing if no running member has unfinished work. */
  public static Optional<Condition> condition(Situation situation) {
    List<MemberView> busy =
        situation.members().stream()
            .filter(member -> describe(situation, member).isPresent())
            .toList();
    if (busy.isEmpty()) {
      return Optional.empty();
    }
    boolean advancing = busy.stream().anyMatch(member -> isAdvancing(situation, member));
    Status status = advancing ? Status.TRUE : Status.FALSE;
    String text =
        busy.stream()
            .flatMap(member -> describe(situation, member).stream())
            .collect(Collectors.joining("; "));
    return Optional.of(
        new Condition(
            CONDITION,
            status,
            advancing ? "MembersAdvance" : STALLED,
            Text.bytes(text, MESSAGE_BYTES),
            TransitionTime.of(situation.status().condition(CONDITION), status, situation.at()),
            situation.cluster().getMetadata().getGeneration()));
  }

  private static Optional<String> describe(Situation situation, MemberView member) {
    return condition(situation, member)
        .filter(found ->
            found.status() == Status.TRUE
                || (found.reason().equals(STALLED) && member.pod().isPresent()))
        .map(found ->
            member.name()
                + ": "
                + found.message()
                + (found.status() == Status.TRUE
                    ? ""
                    : ", no progress since " + found.lastTransitionTime()));
  }

  private static Optional<Instant> lastAdvance(Situation situation, MemberView member) {
    return observed(situation, member)
        .map(Advance::at)
        .or(() ->
            member
                .condition(CONDITION)
                .flatMap(found ->
                    found.status() == Status.TRUE
                        ? Optional.of(situation.at())
                        : Api.time(found.lastTransitionTime())));
  }

  private static Optional<Advance> observed(Situation situation, MemberView member) {
    return Optional.ofNullable(situation.observation().work().progress().get(member.name()));
  }
}
