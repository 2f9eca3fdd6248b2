package io.kvorum.operator.backups.catalog;

import io.kvorum.client.retention.RetentionPolicy;
import io.kvorum.operator.crd.BackupSpec;
import io.kvorum.operator.crd.BackupSpec.Destination;
import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumBackupSchedule;
import io.kvorum.operator.crd.KvorumBackupScheduleSpec;
import io.kvorum.operator.crd.KvorumBackupSpec.DeletionPolicy;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.shared.schedule.Cron;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/**
 * Applies the rules of one schedule to the backups that carry its label. Anyone who creates a
 * KvorumBackup can set that label, so such a backup must displace no more than the schedule's own
 * run would have displaced.
 */
public final class ScheduledRuns {
  private record Place(Destination destination, String key) {
    static Place of(KvorumBackup run) {
      return new Place(run.known().destination(), run.known().encryptionKeySecretRef());
    }
  }

  private final String name;
  private final KvorumBackupScheduleSpec spec;
  private final Place place;

  public ScheduledRuns(KvorumBackupSchedule schedule, Optional<KvorumCluster> cluster) {
    this.name = schedule.getMetadata().getName();
    this.spec = schedule.getSpec();
    Optional<BackupSpec> own = cluster.map(one -> one.getSpec().backup());
    this.place =
        spec.template().destination() != null
            ? new Place(spec.template().destination(), spec.template().encryptionKeySecretRef())
            : new Place(
                own.map(BackupSpec::destination).orElse(null),
                own.map(BackupSpec::encryptionKeySecretRef).orElse(""));
  }

  /** Returns where the next run goes, or null if neither schedule nor cluster has a destination. */
  public Destination destination() {
    return place.destination();
  }

  /** Returns whether the backup has this schedule's label, and is stored where its runs go. */
  boolean isInPlace(KvorumBackup backup) {
    return Retention.schedule(backup).equals(name) && Place.of(backup).equals(place);
  }

  /**
   * Returns whether the stored backup can have been a run whose data retention deletes. The name
   * decides, because it is a part of the id in the repository.
   */
  boolean mayPruneAdopted(KvorumBackup backup) {
    return Retention.schedule(backup).equals(name)
        && backup.getMetadata().getName().matches(Pattern.quote(name) + "-[0-9]{10}(-[0-9a-f]+)?")
        && (spec.template().deletionPolicy() == DeletionPolicy.DELETE
            || backup.getSpec().deletionPolicy() == DeletionPolicy.RETAIN);
  }

  /**
   * Returns the runs that {@code keepLast} covers. All runs between two scheduled times count as
   * one. A run is displaced only by runs in its own place, or in the schedule's present place.
   */
  List<KvorumBackup> last(List<KvorumBackup> runs) {
    if (runs.size() <= keepLast()) {
      return runs;
    }
    Cron cron;
    try {
      cron = Cron.parse(spec.schedule(), spec.timeZone());
    } catch (IllegalArgumentException invalid) {
      return runs;
    }
    List<KvorumBackup> newestFirst =
        runs.stream().sorted(Comparator.comparing(ScheduledRuns::taken).reversed()).toList();
    List<KvorumBackup> kept = new ArrayList<>();
    runs.stream()
        .map(Place::of)
        .distinct()
        .forEach(where -> kept.addAll(last(newestFirst, where, cron)));
    return kept;
  }

  /**
   * Returns the backups whose own and recorded runs are all beyond {@code keepLast}: so many runs
   * are newer, and so many scheduled times have passed.
   */
  List<KvorumBackup> displaced(List<KvorumBackup> oldestFirst, Instant now) {
    Instant start = now;
    try {
      Cron cron = Cron.parse(spec.schedule(), spec.timeZone());
      for (int i = 0; i < keepLast(); i++) {
        start = cron.last(start.minusSeconds(1)).orElse(Instant.EPOCH);
      }
    } catch (IllegalArgumentException invalid) {
      return List.of();
    }
    List<KvorumBackup> displaced = new ArrayList<>();
    long newer = 0;
    for (KvorumBackup one : oldestFirst.reversed()) {
      RecordedDeltas deltas = RecordedDeltas.of(one);
      int recorded = deltas.runs().getOrDefault(name, 0);
      Instant end = recorded > 0 ? Instant.parse(deltas.until()) : taken(one);
      if (newer >= keepLast() && end.isBefore(start)) {
        displaced.add(one);
      }
      newer += (isInPlace(one) ? 1 : 0) + (Place.of(one).equals(place) ? recorded : 0);
    }
    return List.copyOf(displaced);
  }

  private static Instant taken(KvorumBackup run) {
    return Provenance.plausible(run, Provenance.restorablePoint(run));
  }

  private int keepLast() {
    return spec.retention().keepLast() == null ? 0 : spec.retention().keepLast();
  }

  RetentionPolicy policy() {
    return new RetentionPolicy(keepLast(), spec.retention().keptFor());
  }

  private List<KvorumBackup> last(List<KvorumBackup> newestFirst, Place where, Cron cron) {
    Predicate<KvorumBackup> here = run -> Place.of(run).equals(where);
    return policy()
        .last(
            newestFirst,
            here.or(this::isInPlace),
            ScheduledRuns::taken,
            taken -> cron.last(taken).orElse(Instant.MIN))
        .stream()
        .filter(here)
        .toList();
  }
}
