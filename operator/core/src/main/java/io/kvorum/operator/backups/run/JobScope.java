package io.kvorum.operator.backups.run;

import io.kvorum.operator.backups.catalog.Chains;
import io.kvorum.operator.backups.catalog.Continuous;
import io.kvorum.operator.backups.catalog.Provenance;
import io.kvorum.operator.backups.catalog.RecordedDeltas;
import io.kvorum.operator.backups.catalog.Retention;
import io.kvorum.operator.backups.catalog.Turns;
import io.kvorum.operator.backups.job.BackupJob.Kind;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.BackupSpec;
import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumBackupSpec.Type;
import io.kvorum.operator.crd.KvorumBackupStatus.Phase;
import io.kvorum.operator.shared.keys.BackupKeys;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Decides which other backups of the repository a backup's Job deletes, lists or continues. */
public final class JobScope {
  private static final int LISTED_DELTAS_MAX = 200;

  /** A pause that ends sooner may end before that backup's reconcile sees this Job. */
  private static final Duration RETRY_MARGIN = Duration.ofSeconds(5);

  private JobScope() {}

  /**
   * Returns whether the deletion includes the recorded deltas. There must be no sign of a dependent
   * that a user wants to keep.
   */
  public static boolean cascades(BackupObservation seen) {
    KvorumBackup backup = seen.backup();
    return RecordedDeltas.of(backup).count() > 0
        && !BackupKeys.KEEP_DEPENDENTS.isOn(backup)
        && new Chains(seen.backups())
            .sameData(backup).stream()
                .dropWhile(
                    one -> !one.getMetadata().getName().equals(backup.getMetadata().getName()))
                .skip(1)
                .takeWhile(one -> !one.known().artefact().previous().isEmpty())
                .allMatch(Retention::continuous);
  }

  /** Returns the settings for which the commands have variables. */
  public static Map<String, String> environment(Kind kind, BackupObservation seen) {
    return switch (kind) {
      case BACKUP -> {
        Map<String, String> variables = new HashMap<>();
        if (seen.takesDeltas()) {
          // Otherwise the command looks for deltas, which a schedule or a user can take too.
          variables.put("KVORUM_BACKUP_CLOSE_CHAIN", "true");
        }
        claim(seen, seen.backup())
            .ifPresent(claim ->
                variables.put(
                    "KVORUM_BACKUP_GRACE_WHEN_FULL", isAloneOn(claim, seen) ? "0" : "24h"));
        yield variables;
      }
      case DELETE -> {
        var schedules = RecordedDeltas.of(seen.backup()).runs().keySet().stream().sorted();
        String prefixes = schedules.reduce(Continuous.prefix(seen.backup()), "%s,%s-"::formatted);
        yield Map.of("KVORUM_BACKUP_CASCADE_PREFIX", prefixes);
      }
      case VERIFY -> Map.of();
      case LIST -> {
        List<String> names =
            Stream.concat(
                    Stream.of(seen.backup()),
                    seen.ofCluster().stream()
                        .filter(one ->
                            one.known().type() == Type.DELTA && !Provenance.isConfirmed(one)))
                .map(one -> one.getMetadata().getName())
                .limit(LISTED_DELTAS_MAX)
                .toList();
        yield Map.of("KVORUM_BACKUP_LIST_INCLUDE", String.join(",", names));
      }
    };
  }

  /**
   * The grace period protects the files that another backup has written or relies on. One that
   * pauses relies on none, and {@link #writerOfSamePvc} holds back its next Job.
   */
  private static boolean isAloneOn(String claim, BackupObservation seen) {
    Instant soon = seen.at().plus(RETRY_MARGIN);
    return others(claim, seen)
        .filter(other -> other.known().phase() == Phase.RUNNING)
        .allMatch(other -> Api.time(other.known().retryAfter()).filter(soon::isBefore).isPresent());
  }

  /** Returns the backup whose Job may delete the files of a Job that starts now. */
  static Optional<KvorumBackup> writerOfSamePvc(BackupObservation seen) {
    return claim(seen, seen.backup()).stream()
        .flatMap(claim -> others(claim, seen))
        .filter(other -> !other.known().job().isEmpty() && Turns.isRunning(other, seen.at()))
        .findFirst();
  }

  private static Stream<KvorumBackup> others(String claim, BackupObservation seen) {
    return seen.backups().stream()
        .filter(
            other -> !other.getMetadata().getName().equals(seen.backup().getMetadata().getName()))
        .filter(other -> claim(seen, other).equals(Optional.of(claim)));
  }

  /** The first Job is created in the reconcile that writes the destination into the status. */
  private static Optional<String> claim(BackupObservation seen, KvorumBackup backup) {
    return Optional.ofNullable(backup.known().destination())
        .or(() -> Optional.ofNullable(backup.getSpec().destination()))
        .or(() ->
            seen.cluster().map(cluster -> cluster.getSpec().backup()).map(BackupSpec::destination))
        .map(BackupSpec.Destination::pvc)
        .map(pvc -> pvc.claimName());
  }
}
