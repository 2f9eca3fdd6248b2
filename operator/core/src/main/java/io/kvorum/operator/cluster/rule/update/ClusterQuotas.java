package io.kvorum.operator.cluster.rule.update;

import io.kvorum.operator.cluster.plan.Action;
import io.kvorum.operator.cluster.plan.Draft;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.cluster.plan.StandbyFacts;
import io.kvorum.operator.cluster.rule.Rung;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.Condition.Status;
import io.kvorum.operator.shared.store.Quota;
import io.kvorum.operator.shared.store.QuotaChange;
import io.kvorum.operator.shared.store.QuotaState;
import java.util.List;
import java.util.Optional;

/**
 * Keeps the quotas of spec.quotas. The spec wins over whatever else has set a quota on one of its
 * prefixes. Of the other quotas, only those with this rule's owner mark are removed.
 */
public final class ClusterQuotas implements Rung {
  /** The type of the condition. */
  public static final String APPLIED = "QuotasApplied";

  /**
   * It has no cluster name, so that a cluster restored under another name manages these quotas too.
   */
  public static final String OWNER = Api.GROUP + "/KvorumCluster";

  /** The reasons of the condition. */
  public enum Reason {
    APPLIED,
    PENDING,
    CHANGE_FAILED,
    UNSUPPORTED,
    READ_ONLY_STANDBY,
    NOT_READ
  }

  /** What the condition says. */
  public record Finding(Status status, Reason reason, String message) {}

  @Override
  public boolean decide(Situation situation, Draft draft) {
    if (StandbyFacts.readOnly(situation)
        || !(situation.observation().store().quotas() instanceof QuotaState.Listed listed)
        || !listed.mayChange()) {
      return false;
    }
    List<QuotaChange> changes = changes(situation, listed);
    if (!changes.isEmpty()) {
      draft.act(new Action.ChangeQuotas(changes.stream().limit(QuotaChange.BATCH_MAX).toList()));
    }
    return draft.acts();
  }

  private static List<QuotaChange> changes(Situation situation, QuotaState.Listed listed) {
    List<Quota> wanted =
        situation.spec().quotas().stream().map(quota -> Quota.of(quota, OWNER)).toList();
    return QuotaChange.between(listed.quotas(), wanted, quota -> quota.owner().equals(OWNER));
  }

  /** Returns the condition, or empty if the spec has no quotas. */
  public static Optional<Finding> finding(Situation situation) {
    if (situation.spec().quotas().isEmpty()) {
      return Optional.empty();
    }
    if (StandbyFacts.readOnly(situation)) {
      return Optional.of(
          new Finding(
              Status.UNKNOWN,
              Reason.READ_ONLY_STANDBY,
              "the quotas are set when the standby is promoted"));
    }
    return Optional.of(
        switch (situation.observation().store().quotas()) {
          case QuotaState.Unknown _ ->
              new Finding(Status.UNKNOWN, Reason.NOT_READ, "no leader has listed the quotas");
          case QuotaState.Unsupported _ ->
              new Finding(
                  Status.FALSE,
                  Reason.UNSUPPORTED,
                  "the members' version has no quotas by prefix; raise spec.version");
          case QuotaState.Listed listed when changes(situation, listed).isEmpty() ->
              new Finding(Status.TRUE, Reason.APPLIED, "");
          case QuotaState.Listed listed ->
              new Finding(
                  Status.FALSE,
                  listed.failure().isEmpty() ? Reason.PENDING : Reason.CHANGE_FAILED,
                  listed.failure());
        });
  }
}
