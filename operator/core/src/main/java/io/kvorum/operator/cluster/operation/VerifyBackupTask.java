package io.kvorum.operator.cluster.operation;

import io.kvorum.operator.backups.catalog.DeltaIndex;
import io.kvorum.operator.cluster.plan.Action;
import io.kvorum.operator.cluster.plan.Draft;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumBackupStatus.Verification;
import io.kvorum.operator.crd.KvorumOperation;
import io.kvorum.operator.crd.KvorumOperationSpec;
import io.kvorum.operator.shared.keys.BackupKeys;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Has a Job read a backup. Only the result for this very operation counts, so each one reads it
 * again.
 */
record VerifyBackupTask(KvorumOperation operation, KvorumOperationSpec.VerifyBackup request)
    implements Task {
  private static final String VERIFY = "Verify";

  @Override
  public Traits traits() {
    return new Traits(Lane.BACKUPS, Impact.NONE, Repetition.ALWAYS);
  }

  @Override
  public Optional<String> result(Situation situation) {
    return backup(situation)
        .flatMap(this::verification)
        .filter(Verification::hashMatched)
        .map(done -> "restored to revision " + done.restoredRevision() + ", the content matches");
  }

  @Override
  public Optional<String> refusal(Situation situation) {
    KvorumBackup backup = backup(situation).orElse(null);
    if (backup == null) {
      return Optional.of("there is no KvorumBackup " + request.backupRef());
    }
    if (backup.known().artefact() == null) {
      return Optional.of("KvorumBackup " + request.backupRef() + " has no stored data to verify");
    }
    return verification(backup).map(failed -> backup.known().reason() + ": " + failed.message());
  }

  @Override
  public boolean advance(Situation situation, Draft draft) {
    KvorumBackup backup = backup(situation).orElseThrow();
    String detail =
        backup.known().phase().isFinal() || backup.known().message().isEmpty()
            ? ""
            : ": " + backup.known().message();
    draft.running(
        operation,
        VERIFY,
        "waits for the Job that verifies KvorumBackup " + request.backupRef() + detail);
    Map<String, String> annotations = backup.getMetadata().getAnnotations();
    boolean asked = annotations != null && id().equals(annotations.get(BackupKeys.VERIFY.name()));
    // One that somebody else has asked for is finished first.
    if (!asked && backup.known().phase().isFinal() && !draft.acts()) {
      draft.act(new Action.VerifyBackup(request.backupRef(), id()));
    }
    return draft.acts();
  }

  /** A recorded delta gets its object back, at first without a status. */
  private Optional<KvorumBackup> backup(Situation situation) {
    List<KvorumBackup> all = situation.observation().backups().all();
    String name = request.backupRef();
    return DeltaIndex.find(name, all)
        .map(one ->
            one.known().artefact() == null ? DeltaIndex.recorded(name, all).orElse(one) : one);
  }

  private Optional<Verification> verification(KvorumBackup backup) {
    return Optional.ofNullable(backup.known().verification())
        .filter(last -> last.request().equals(id()) && backup.known().phase().isFinal());
  }
}
