package io.kvorum.operator.cluster.rule.lifecycle;

import io.kvorum.operator.cluster.plan.Draft;
import io.kvorum.operator.cluster.plan.OldVersion;
import io.kvorum.operator.cluster.plan.Plan.Reason;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.cluster.plan.WantedBackup;
import io.kvorum.operator.cluster.rule.maintenance.Upkeep;
import io.kvorum.operator.shared.status.EventReason;

/**
 * The backup that is taken and proven before the members stop, for good or to hibernate, when the specification wants one. Until it is, the members are kept going.
 * One that failed is for people: its KvorumBackup is deleted to try once more, or the wish is taken back.
 */
final class FinalBackup {
  private static final Upkeep UPKEEP = new Upkeep();

  private FinalBackup() {}

  /** The members may stop. */
  static boolean done(Situation situation, Draft draft, String occasion) {
    if (!situation.spec().wantsFinalBackup() || situation.clusterId() == 0 || draft.memory().finalBackupVerified()) {
      return true;
    }
    if (situation.facts().namespaceEnds()) {
      return true; // Nothing can be made there any more: neither a backup nor the pods that it would be taken of.
    }
    if (OldVersion.isInUse(situation)) {
      draft.progress(Reason.WAITING_FOR_USER, "the cluster's version is too old for a final backup; set deletion.finalBackup to false to skip it");
      return false;
    }
    draft.requeue(Draft.PROMPT);
    if (draft.memory().finalBackup().isEmpty()) {
      draft.memory().finalBackup(WantedBackup.name(situation, occasion, situation.at()));
    }
    String name = draft.memory().finalBackup();
    WantedBackup.Progress progress = WantedBackup.progress(situation, name);
    switch (progress.state()) {
      case VERIFIED -> {
        draft.memory().finalBackupVerified(true);
        return true;
      }
      case UNDER_WAY, STALLED -> draft.progress(Reason.BACKING_UP, progress.message());
      case FAILED -> draft.progress(Reason.WAITING_FOR_USER, progress.message() + "; delete it to try again, or set deletion.finalBackup to false to skip the final backup");
      case ABSENT -> absent(situation, draft, name);
    }
    if (!draft.acts() && !asleep(situation, draft)) {
      UPKEEP.keepRunning(situation, draft);
    }
    return false;
  }

  private static void absent(Situation situation, Draft draft, String name) {
    if (situation.quorumAvailable()) {
      draft.progress(Reason.BACKING_UP, "taking the final backup");
      draft.event(EventReason.BACKUP_WANTED, "", "taking a final backup before the members stop: KvorumBackup " + name);
      draft.act(WantedBackup.make(situation, name));
    } else if (asleep(situation, draft)) {
      draft.progress(Reason.WAITING_FOR_USER, "a hibernated cluster cannot take its final backup; set hibernated to false first, or set deletion.finalBackup to false to skip it");
    } else {
      draft.progress(Reason.WAITING_FOR_USER, "the final backup waits for a majority of the members; set deletion.finalBackup to false to skip it");
    }
  }

  private static boolean asleep(Situation situation, Draft draft) {
    return draft.memory().hibernated() && situation.observation().pods().isEmpty();
  }
}
