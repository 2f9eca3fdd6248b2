package io.kvorum.operator.cluster.plan;

import io.kvorum.operator.cluster.observe.Observation;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.Condition.Status;
import io.kvorum.operator.crd.KvorumClusterStatus;
import io.kvorum.operator.crd.StandbySpec;
import io.kvorum.operator.crd.StandbyStatus;
import io.kvorum.operator.crd.StandbyStatus.State;
import io.kvorum.operator.crd.StandbyStatusBuilder;
import io.kvorum.operator.shared.status.AdvisedCommand;
import io.kvorum.operator.shared.status.EventReason;
import io.kvorum.operator.shared.status.Text;
import io.kvorum.operator.shared.store.StandbyReport;
import java.time.Duration;
import java.util.Optional;

/**
 * Whether a cluster is a standby, and how well it follows. The store's replicated state decides,
 * never the spec, so no manifest can undo a promotion.
 */
public final class StandbyFacts {
  /** The type of the condition. */
  public static final String IN_SYNC = "StandbyInSync";

  /**
   * Each write of the status starts a reconcile, and a busy source changes the numbers all the
   * time.
   */
  private static final Duration REFRESH = Duration.ofSeconds(10);

  private static final int PROBLEM_BYTES = 1_000;

  private StandbyFacts() {}

  /** The reasons of the condition StandbyInSync. */
  public enum Reason {
    FOLLOWING,
    SEEDING,
    RESEEDING,
    STALLED,
    LAGGING,
    SOURCE_UNAVAILABLE,
    DIVERGED,
    NOT_FOLLOWING,
    NO_LEADER
  }

  /** What the condition StandbyInSync says. */
  public record Health(Status status, Reason reason, String message) {
    /** Whether the cluster is a standby that could not take over without losing writes. */
    public boolean degraded() {
      return reason == Reason.LAGGING
          || reason == Reason.STALLED
          || reason == Reason.SOURCE_UNAVAILABLE
          || reason == Reason.DIVERGED;
    }
  }

  /**
   * Whether the cluster refuses writes as a standby. Without a leader, what was known last counts.
   */
  public static boolean readOnly(Situation situation) {
    return readOnly(situation.observation());
  }

  /** The same, for an observation. */
  public static boolean readOnly(Observation seen) {
    return seen.store()
        .standby()
        .leader()
        .map(report -> report.state().readOnly())
        .orElse(seen.cluster().readOnlyStandby());
  }

  /** Whether the standby is loading a snapshot. Its data is then incomplete, or does not change. */
  public static boolean seeding(Situation situation) {
    return status(situation).filter(status -> status.state() == State.SEEDING).isPresent();
  }

  /** Returns what the leader has reported in this reconcile. */
  public static Optional<StandbyStatus> reported(Situation situation) {
    return situation.observation().store().standby().leader();
  }

  /** Returns the rest of the leader's report. */
  public static StandbyReport.Details details(Situation situation) {
    return situation.observation().store().standby().details();
  }

  /** Returns status.standby as this reconcile writes it. */
  public static Optional<StandbyStatus> status(Situation situation) {
    Optional<StandbyStatus> before = Optional.ofNullable(situation.status().standby());
    if (reported(situation).isEmpty()) {
      return before;
    }
    StandbyStatus report = reported(situation).get();
    if (report.state() == State.NONE && situation.spec().standby() == null) {
      return Optional.empty();
    }
    // Once it accepts writes, its revision and lag say nothing about a source.
    StandbyStatusBuilder next =
        report.state().readOnly()
            ? StandbyStatusBuilder.builder(report)
                .problem(Text.bytes(Text.shown(report.problem()), PROBLEM_BYTES))
            : StandbyStatusBuilder.builder()
                .state(report.state())
                .promotedRevision(report.promotedRevision());
    next.authEnabled(
        situation
            .observation()
            .store()
            .authEnabled()
            .orElse(before.map(StandbyStatus::authEnabled).orElse(false)));
    StandbyStatus fresh = next.updateTime(before.map(StandbyStatus::updateTime).orElse("")).build();
    return before
        .filter(old ->
            old.equals(fresh)
                || (differsOnlyInNumbers(old, fresh)
                    && situation.since(old.updateTime()).abs().compareTo(REFRESH) < 0))
        .or(() -> Optional.of(next.updateTime(Api.time(situation.at())).build()));
  }

  private static boolean differsOnlyInNumbers(StandbyStatus old, StandbyStatus fresh) {
    return old.state() == fresh.state()
        && old.promotedRevision().equals(fresh.promotedRevision())
        && old.source().equals(fresh.source())
        && old.authEnabled().equals(fresh.authEnabled())
        && old.problem().isEmpty() == fresh.problem().isEmpty();
  }

  /** Returns the condition, or empty for a cluster that is promoted or has no spec.standby. */
  public static Optional<Health> health(Situation situation) {
    if (reported(situation).isEmpty() && readOnly(situation)) {
      return Optional.of(
          new Health(
              Status.UNKNOWN, Reason.NO_LEADER, "no leader reports the state of the standby"));
    }
    return status(situation)
        .flatMap(status ->
            switch (status.state()) {
              case PROMOTED -> Optional.empty();
              case FOLLOWING -> Optional.of(following(situation, status));
              case SEEDING -> loading(situation, status);
              case DIVERGED -> no(Reason.DIVERGED, diverged(situation, status));
              case NONE ->
                  no(
                      Reason.NOT_FOLLOWING,
                      "the cluster has spec.standby, but it has its own data or a version"
                          + " without standbys, and accepts writes; run "
                          + AdvisedCommand.plugin(situation.cluster(), "follow")
                          + ", or remove spec.standby");
            });
  }

  private static Optional<Health> loading(Situation situation, StandbyStatus status) {
    if (!details(situation).hasData()) {
      return no(
          Reason.SEEDING,
          "the standby is loading a snapshot of the source and serves no keys yet"
              + detail(status));
    }
    boolean stalled =
        details(situation).stalled() && status.lagSeconds() > maxLagSeconds(situation);
    return no(
        stalled ? Reason.STALLED : Reason.RESEEDING,
        "the standby serves its older copy while it loads a new snapshot of the source"
            + detail(status));
  }

  /** The store's message names the flag exactly when a confirmation can help. */
  private static String diverged(Situation situation, StandbyStatus status) {
    String remedy =
        status.problem().contains("--accept-source")
            ? "if the source is right, run %s --accept-source"
            : "if spec.standby was wrong, correct it and run %s; if the"
                + " source is right, create a new standby";
    return "the standby has stopped following, because the source has or may have other data"
        + detail(status)
        + "; if the source has lost data, keep this copy with "
        + AdvisedCommand.plugin(situation.cluster(), "promote")
        + " --force; "
        + remedy.formatted(AdvisedCommand.plugin(situation.cluster(), "follow"));
  }

  private static int maxLagSeconds(Situation situation) {
    StandbySpec spec = situation.spec().standby();
    return spec == null ? StandbySpec.MAX_LAG_SECONDS : spec.maxLagSeconds();
  }

  private static Health following(Situation situation, StandbyStatus status) {
    int limit = maxLagSeconds(situation);
    if (status.lagSeconds() > limit) {
      Reason behind = status.problem().isEmpty() ? Reason.LAGGING : Reason.SOURCE_UNAVAILABLE;
      return new Health(
          Status.FALSE,
          details(situation).stalled() ? Reason.STALLED : behind,
          "the standby is more than "
              + limit
              + " seconds (spec.standby.maxLagSeconds) behind the source"
              + detail(status));
    }
    return new Health(
        Status.TRUE,
        Reason.FOLLOWING,
        situation.spec().wantsAuth() && !status.authEnabled()
            ? "the client Service has no endpoints until the promotion, because spec.auth.enabled"
                + " is set and the source has no authentication"
            : "");
  }

  private static Optional<Health> no(Reason reason, String message) {
    return Optional.of(new Health(Status.FALSE, reason, message));
  }

  private static String detail(StandbyStatus status) {
    return status.problem().isEmpty() ? "" : ": " + status.problem();
  }

  /** Whether this status says that the standby is stalled. */
  public static boolean stalled(KvorumClusterStatus status) {
    return status
        .condition(IN_SYNC)
        .filter(condition -> condition.reason().equals(Api.word(Reason.STALLED)))
        .isPresent();
  }

  /** Emits one Event for each stall, and for each change of the state. */
  public static void addEvents(Situation situation, Draft draft) {
    health(situation)
        .filter(health -> health.reason() == Reason.STALLED && !stalled(situation.status()))
        .ifPresent(health -> draft.event(EventReason.STANDBY_STALLED, "", health.message()));
    State before =
        situation.status().standby() == null ? State.NONE : situation.status().standby().state();
    Optional<StandbyStatus> changed = status(situation).filter(status -> status.state() != before);
    if (changed.isEmpty()) {
      return;
    }
    StandbyStatus status = changed.get();
    String source = String.join(", ", status.source());
    switch (status.state()) {
      case NONE -> {}
      case SEEDING ->
          draft.event(
              EventReason.STANDBY_SEEDING, "", "the standby is loading a snapshot of " + source);
      case FOLLOWING ->
          draft.event(
              EventReason.STANDBY_FOLLOWING, "", "the cluster is a read-only standby of " + source);
      case DIVERGED ->
          draft.event(
              EventReason.STANDBY_DIVERGED,
              "",
              "the standby has stopped following " + source + detail(status));
      case PROMOTED -> draft.event(EventReason.STANDBY_PROMOTED, "", promoted(situation, status));
    }
  }

  /** Describes a promoted cluster. */
  public static String promoted(Situation situation, StandbyStatus status) {
    String promoted =
        "the cluster was promoted at revision " + status.promotedRevision() + " and accepts writes";
    StandbyReport.Details details = details(situation);
    if (!details.forced()) {
      return promoted;
    }
    return "%s; the promotion was forced and skipped %d revisions, and writes that the source accepted after %s may be lost"
        .formatted(
            promoted,
            details.skippedRevisions(),
            details.caughtUp().map(Api::time).orElse("revision " + status.promotedRevision()));
  }
}
