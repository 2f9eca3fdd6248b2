package io.kvorum.operator.cluster.rule.repair;

import io.kvorum.operator.cluster.plan.Action;
import io.kvorum.operator.cluster.plan.Draft;
import io.kvorum.operator.cluster.plan.Plan.Reason;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.cluster.plan.Steps;
import io.kvorum.operator.cluster.plan.StorageHealth;
import io.kvorum.operator.cluster.procedure.RelieveQuota;
import io.kvorum.operator.cluster.rule.Rung;
import io.kvorum.operator.crd.CurrentAction;
import io.kvorum.operator.crd.MaintenanceSpec.OnQuotaExceeded;
import io.kvorum.operator.shared.store.StoreState.ActiveAlarm;
import java.time.Duration;

/**
 * Handles the NOSPACE alarm.
 *
 * <ol>
 *   <li>When a full volume has room again, the alarm is disarmed, whatever the policy.
 *   <li>With the policy Alert, everything else is only reported.
 *   <li>With CompactAndDefragment, an alarm without a cause is disarmed. Otherwise space is
 *       reclaimed if there is any. After an attempt that did not help there is none, until somebody
 *       deletes keys.
 * </ol>
 */
public final class FullDatabase implements Rung {
  @Override
  public boolean decide(Situation situation, Draft draft) {
    boolean automatic = situation.spec().maintenance().onQuotaExceeded() != OnQuotaExceeded.ALERT;
    return switch (StorageHealth.of(situation).state()) {
      case VOLUME_RELIEVED -> disarm(situation, draft);
      // A member that does not answer may still be full.
      case NO_SPACE_ALARM ->
          automatic
              && situation.healthyVoters().size() == situation.voterCount()
              && disarm(situation, draft);
      case VOLUME_FULL, QUOTA_EXCEEDED ->
          automatic
              && situation.mayBegin()
              && StorageHealth.reclaimable(situation)
              && reclaim(situation, draft);
      case STORAGE_CLASS_NOT_FOUND,
          RESIZE_FAILED,
          MEMBER_VOLUME_FULL,
          VOLUME_NEARLY_FULL,
          DISK_NEARLY_FULL,
          HISTORY_NOT_COMPACTED,
          ENOUGH_SPACE ->
          false;
    };
  }

  private static boolean disarm(Situation situation, Draft draft) {
    ActiveAlarm alarm =
        situation.observation().store().alarms().stream()
            .filter(one -> one.kind() == ActiveAlarm.Kind.NOSPACE)
            .findFirst()
            .orElseThrow();
    draft.progress(Reason.RELIEVING_QUOTA, "disarming the NOSPACE alarm");
    draft.act(new Action.DisarmAlarm(alarm.memberId(), alarm.kind().name()));
    return true;
  }

  private static boolean reclaim(Situation situation, Draft draft) {
    CurrentAction action =
        Steps.begin(
            CurrentAction.Type.RELIEVE_QUOTA,
            "",
            RelieveQuota.COMPACT,
            situation.at(),
            Duration.ofHours(6),
            "",
            "the NOSPACE alarm is raised");
    draft.current(action);
    new RelieveQuota().advance(situation, action, draft);
    return true;
  }
}
