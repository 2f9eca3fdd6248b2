package io.kvorum.operator.backups.catalog;

import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.BackupSpec;
import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumBackupSpec;
import io.kvorum.operator.crd.KvorumBackupSpec.DeletionPolicy;
import io.kvorum.operator.crd.KvorumBackupSpec.Type;
import io.kvorum.operator.crd.KvorumBackupStatus.Phase;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.shared.keys.BackupKeys;
import io.kvorum.operator.shared.keys.ClusterKeys;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/** The deltas that a cluster takes by itself: one each interval after the backup before, later after failures, when no other backup has its turn. */
public final class Continuous {
  private static final DateTimeFormatter MOMENT = DateTimeFormatter.ofPattern("yyMMddHHmmss", Locale.ROOT).withZone(ZoneOffset.UTC);
  private static final Duration SHORTEST = Duration.ofSeconds(10);
  private static final Duration LONGEST = Duration.ofHours(1);
  private static final int DOUBLINGS = 10;
  private static final String INFIX = "-delta-";

  private Continuous() {}

  /** Returns the beginning of the names and ids of the continuous deltas of this backup's cluster. */
  public static String prefix(KvorumBackup backup) {
    return backup.getSpec().clusterRef() + INFIX;
  }

  /** @param backups those of the cluster, oldest first; the run that is due, empty when none is */
  public static Optional<BackupAction.CreateBackup> due(Instant at, KvorumCluster cluster, List<KvorumBackup> backups) {
    BackupSpec spec = cluster.getSpec().backup();
    if (spec == null || !spec.continuous() || spec.destination() == null || Sources.choose(cluster).isEmpty()) {
      return Optional.empty();
    }
    if (Turns.isBusy(backups, at) || Turns.hasTooManyUnfinished(backups.stream().filter(Retention::continuous).toList(), spec.destination())) {
      return Optional.empty();
    }
    // The failure of somebody else's backup postpones nothing.
    List<KvorumBackup> newest = backups.reversed().stream()
        .filter(backup -> spec.destination().equals(backup.known().destination()) && !backup.known().completedAt().isEmpty())
        .filter(backup -> Provenance.counts(backup, at) && (backup.known().usable() || Retention.continuous(backup))).limit(DOUBLINGS).toList();
    long failures = newest.stream().takeWhile(backup -> backup.known().phase() == Phase.FAILED && Retention.continuous(backup)).count();
    Duration pause = spec.delta().every().compareTo(SHORTEST) < 0 ? SHORTEST : spec.delta().every();
    Duration later = pause.multipliedBy(1L << failures);
    Duration wait = failures == 0 || later.compareTo(LONGEST) < 0 ? later : pause.compareTo(LONGEST) > 0 ? pause : LONGEST;
    if (!newest.isEmpty() && Api.time(newest.getFirst().known().completedAt()).orElseThrow().plus(wait).isAfter(at)) {
      return Optional.empty();
    }
    String name = cluster.getMetadata().getName();
    KvorumBackupSpec wanted = new KvorumBackupSpec(name, Type.DELTA, null, null, false, DeletionPolicy.DELETE);
    return Optional.of(new BackupAction.CreateBackup(
        name + INFIX + MOMENT.format(at), wanted, Map.of(ClusterKeys.CLUSTER.name(), name, BackupKeys.CONTINUOUS.name(), "true")));
  }
}
