package io.kvorum.operator.cluster.procedure;

import io.kvorum.operator.cluster.plan.Draft;
import io.kvorum.operator.cluster.plan.MemberProgress;
import io.kvorum.operator.cluster.plan.MemberView;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.cluster.plan.WantedBackup;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.KvorumOperation;
import io.kvorum.operator.crd.KvorumOperationStatus;
import io.kvorum.operator.crd.KvorumOperationStatus.Phase;
import io.kvorum.operator.shared.status.EventReason;
import java.time.Duration;
import java.time.Instant;

/**
 * The end of a recovery of quorum or of a restore in place: the cluster has grown again, and a backup of it is taken and proven. The recovery itself is over when this
 * begins, so that the operation succeeds whatever becomes of the backup; what became of it is in its message. Without a destination for backups it succeeds at once.
 */
public final class Aftermath {
  /** Step of an operation that waits for the cluster to grow, and then for its backup. */
  public static final String GROW = "Grow";

  private Aftermath() {}

  /** @param what has been reached */
  static void begin(Situation situation, KvorumOperation operation, Draft draft, String what) {
    if (situation.spec().backup() == null || situation.spec().backup().destination() == null) {
      draft.operation(operation, Phase.SUCCEEDED, "", what + "; more members join if replicas asks for them; no backup is taken, because backup.destination is not set");
    } else {
      draft.operation(operation, Phase.RUNNING, GROW, what + "; a backup follows once all members have joined", what);
    }
  }

  /** It waits for that; a crash may have kept that from being written into it, but not into the cluster's status. */
  public static boolean of(Situation situation, KvorumOperation operation) {
    // An operation that still replaces the data has only taken the name of the last one.
    boolean replacing = situation.recovering() && situation.status().currentAction().operation().equals(operation.getMetadata().getName());
    return operation.known().phase() == Phase.RUNNING && !replacing
        && (operation.getStatus().step().equals(GROW) || situation.status().memory().recovered().equals(operation.getMetadata().getName()));
  }

  /** Goes on; true when this pass has acted or ended it. What brings the cluster to its size comes below. */
  public static boolean advance(Situation situation, KvorumOperation operation, Draft draft) {
    KvorumOperationStatus status = operation.getStatus();
    if (!status.step().equals(GROW)) {
      begin(situation, operation, draft, "the cluster continues with " + situation.leading().map(MemberView::name).orElse("one member"));
      return true;
    }
    Instant started = Api.time(status.startedAt()).orElse(situation.at());
    if (MemberProgress.stalledFor(situation, status.startedAt()).compareTo(Duration.ofSeconds(operation.getSpec().deadlineSeconds())) > 0) {
      draft.operation(operation, Phase.SUCCEEDED, "", status.reached() + "; before the deadline the cluster did not reach its size or complete its backup");
      return true;
    }
    String name = WantedBackup.name(situation, "recovered", started);
    WantedBackup.Progress progress = WantedBackup.progress(situation, name);
    boolean grown = situation.voterCount() >= situation.spec().replicas() && situation.healthyVoters().size() == situation.voterCount();
    return switch (progress.state()) {
      case ABSENT -> {
        if (grown) {
          draft.event(EventReason.BACKUP_WANTED, "", "taking a backup after the recovery: KvorumBackup " + name);
          draft.act(WantedBackup.make(situation, name));
        }
        yield grown;
      }
      case UNDER_WAY -> {
        String message = status.reached() + "; waits for its backup: " + progress.message();
        if (!message.equals(status.message())) {
          draft.operation(operation, Phase.RUNNING, GROW, message, status.reached());
        }
        yield false;
      }
      case VERIFIED, FAILED, STALLED -> {
        draft.operation(operation, Phase.SUCCEEDED, "", status.reached() + "; " + progress.message());
        yield true;
      }
    };
  }
}
