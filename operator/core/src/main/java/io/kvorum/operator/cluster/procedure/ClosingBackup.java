package io.kvorum.operator.cluster.procedure;

import io.kvorum.operator.backups.catalog.BackupAction;
import io.kvorum.operator.backups.catalog.Chains;
import io.kvorum.operator.backups.catalog.Turns;
import io.kvorum.operator.cluster.plan.Action;
import io.kvorum.operator.cluster.plan.Draft;
import io.kvorum.operator.cluster.plan.Plan.Reason;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.cluster.plan.Steps;
import io.kvorum.operator.cluster.plan.WantedBackup;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.CurrentAction;
import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumBackupSpec;
import io.kvorum.operator.shared.keys.ClusterKeys;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The delta that saves a cluster's last writes before a restore discards them. The restore goes on
 * without it if it cannot be taken, or takes too long.
 */
final class ClosingBackup {
  private static final Duration PATIENCE = Duration.ofMinutes(5);

  private ClosingBackup() {}

  /** Returns what became of the backup, or nothing while the restore has to wait for it. */
  static Optional<String> advance(
      Situation situation, CurrentAction restore, Duration deadline, Draft draft) {
    if (situation.spec().backup() == null || situation.spec().backup().destination() == null) {
      return Optional.of("no last backup is taken, because backup.destination is not set");
    }
    String name =
        WantedBackup.name(situation, "before-restore", Api.time(restore.stepSince()).orElseThrow());
    Optional<KvorumBackup> backup =
        situation.backups().stream()
            .filter(one -> one.getMetadata().getName().equals(name))
            .findFirst();
    if (backup.filter(one -> one.known().usable()).isPresent()) {
      return Optional.of(
          "KvorumBackup "
              + name
              + " has their writes up to revision "
              + Chains.revision(backup.get()));
    }
    Optional<String> obstacle = obstacle(situation, restore, deadline, backup);
    if (obstacle.isPresent()) {
      // It would otherwise be taken later, from the restored data.
      backup
          .filter(one -> !one.known().phase().isFinal())
          .ifPresent(one ->
              draft.act(
                  new Action.DeleteBackup(
                      new BackupAction.DeleteBackup(name, one.getMetadata().getUid()))));
      return Optional.of("no backup has their last writes, because " + obstacle.get());
    }
    draft.progress(
        Reason.RESTORING,
        "restore: waiting until KvorumBackup " + name + " has saved the last writes");
    if (backup.isEmpty()) {
      String cluster = situation.cluster().getMetadata().getName();
      var spec =
          new KvorumBackupSpec(
              cluster,
              KvorumBackupSpec.Type.DELTA,
              null,
              null,
              false,
              KvorumBackupSpec.DeletionPolicy.RETAIN);
      draft.current(Steps.issue(restore));
      draft.act(
          new Action.CreateBackup(
              new BackupAction.CreateBackup(
                  name, spec, Map.of(ClusterKeys.CLUSTER.name(), cluster))));
    }
    return Optional.empty();
  }

  private static Optional<String> obstacle(
      Situation situation,
      CurrentAction restore,
      Duration deadline,
      Optional<KvorumBackup> backup) {
    if (!situation.quorumAvailable()) {
      return Optional.of("the cluster has no quorum");
    }
    // The restore itself must not miss its deadline over this.
    Duration patience = Collections.min(List.of(PATIENCE, deadline.dividedBy(2)));
    if (situation.since(restore.stepSince()).compareTo(patience) > 0) {
      return Optional.of("none completed within " + patience.toSeconds() + " s");
    }
    return backup
        .map(KvorumBackup::known)
        .filter(status ->
            status.phase().isFinal()
                || !status.retryAfter().isEmpty()
                || status.reason().equals(Turns.STALLED))
        .map(status -> "its Job has failed or is stalled: " + status.message());
  }
}
