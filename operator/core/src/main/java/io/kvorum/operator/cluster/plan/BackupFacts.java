package io.kvorum.operator.cluster.plan;

import io.kvorum.operator.backups.catalog.BackupOwnership;
import io.kvorum.operator.backups.catalog.Chains;
import io.kvorum.operator.backups.catalog.JobResult;
import io.kvorum.operator.backups.catalog.Provenance;
import io.kvorum.operator.backups.catalog.RestoreSourceCheck;
import io.kvorum.operator.backups.catalog.Turns;
import io.kvorum.operator.cluster.observe.Observation;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.BackupSpec;
import io.kvorum.operator.crd.Condition;
import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumBackupSchedule;
import io.kvorum.operator.crd.KvorumBackupStatus;
import io.kvorum.operator.crd.KvorumBackupStatus.Phase;
import io.kvorum.operator.crd.KvorumClusterStatus;
import io.kvorum.operator.shared.schedule.Cron;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** What a cluster's backups say about it. Those of an earlier cluster of the same name are its own only if it has adopted that data. */
public final class BackupFacts {
  /** With a shorter limit, the time that a healthy Job needs would count as lateness. */
  private static final Duration SHORTEST_LATENESS = Duration.ofMinutes(3);

  private BackupFacts() {}

  /** Whether the backups are as they should be. */
  public record Health(Condition.Status status, String reason, String message) {}

  private static List<KvorumBackup> own(Situation situation) {
    return situation.backups().stream().filter(backup -> Provenance.counts(backup, situation.at()))
        .filter(new BackupOwnership(situation.cluster(), situation.backups())::isOwn).toList();
  }

  /** Returns the restorable backup with the newest data. */
  private static Optional<KvorumBackup> newest(Situation situation, List<KvorumBackup> among) {
    return newestFirst(situation, among).filter(backup -> lostClaim(situation, backup).isEmpty()).findFirst();
  }

  private static Stream<KvorumBackup> newestFirst(Situation situation, List<KvorumBackup> among) {
    return Chains.inLogOrder(among.stream().sorted(Comparator.comparing(Provenance::restorablePoint)).toList()).reversed().stream().filter(situation.restorableBackups());
  }

  private static Optional<String> lostClaim(Situation situation, KvorumBackup backup) {
    return Chains.claim(backup).filter(situation.observation().backups().lostClaims()::contains);
  }

  /** The newest backup that was proven; of the same name's cluster before too, since it is what there is. */
  public static Optional<KvorumBackup> verified(Situation situation) {
    return newest(situation, situation.backups().stream().filter(backup -> backup.known().phase() == Phase.VERIFIED && Provenance.counts(backup, situation.at())).toList());
  }

  /** Returns why the installation forbids a restore of this cluster from the named backup, or from a location if the name is empty. */
  public static Optional<String> restoreRefusal(Situation situation, String backupRef) {
    Observation.Backups backups = situation.observation().backups();
    return RestoreSourceCheck.refusal(backups.restoreSources(), situation.cluster().getMetadata().getName(), backupRef, backups.all());
  }

  /** What a restore could begin with, in words. */
  public static String newestVerified(Situation situation) {
    return verified(situation)
        .map(backup -> "the newest verified backup is " + backup.getMetadata().getName() + " at revision " + Chains.revision(backup)
            + " of " + backup.known().completedAt())
        .orElse("there is no verified backup");
  }

  /** The status of the cluster's backups; null when there are none. */
  public static KvorumClusterStatus.Backup status(Situation situation) {
    List<KvorumBackup> usable = own(situation).stream().filter(Chains::usable).toList();
    Optional<KvorumBackup> verified = verified(situation);
    Optional<KvorumBackup> restorable = newest(situation, usable).or(() -> verified);
    if (restorable.isEmpty()) {
      return null;
    }
    KvorumBackupStatus newest = restorable.get().known();
    String first = usable.stream().filter(backup -> backup.known().artefact().previous().isEmpty()).map(backup -> backup.known().completedAt())
        .findFirst().orElse("");
    BackupSpec spec = situation.spec().backup();
    Long lag = spec == null || !spec.continuous() || situation.spec().hibernated() ? null : lagSeconds(age(situation, restorable.get()), spec);
    return new KvorumClusterStatus.Backup(
        newest.completedAt(), verified.map(backup -> backup.known().verification()).map(one -> one.at()).orElse(""), first, newest.artefact().toRevision(), lag,
        verified.map(backup -> backup.getMetadata().getName()).orElse(""), verified.map(Chains::revision).orElse(null));
  }

  /** Each step costs a write of the status, so the steps are five minutes long until the next delta is due. */
  private static long lagSeconds(Duration age, BackupSpec spec) {
    long step = age.compareTo(spec.delta().every()) < 0 ? 300 : 60;
    return age.toSeconds() / step * step;
  }

  private static Duration age(Situation situation, KvorumBackup backup) {
    Duration age = Duration.between(Provenance.restorablePoint(backup), situation.at());
    return age.isNegative() ? Duration.ZERO : age;
  }

  /** The condition BackupHealthy. */
  public static Health health(Situation situation) {
    List<KvorumBackup> own = own(situation);
    Optional<KvorumBackup> newest = newest(situation, own);
    String state = newest.map(BackupFacts::point).orElse("there is no restorable backup") + stalled(own) + hole(own);
    BackupSpec spec = situation.spec().backup();
    boolean wanted = (spec != null && spec.destination() != null) || !schedules(situation).isEmpty();
    Optional<KvorumBackup> last = own.reversed().stream().filter(backup -> !backup.known().completedAt().isEmpty()).findFirst();
    Optional<KvorumBackup> gap =
        own.stream().filter(backup -> backup.known().phase() == Phase.RUNNING && backup.known().reason().equals(JobResult.DELTA_GAP)).findFirst();
    Optional<KvorumBackup> wrong = differs(own);
    Optional<String> lost = newestFirst(situation, own).findFirst().flatMap(backup -> lostClaim(situation, backup));
    if (lost.isPresent()) {
      return bad("DestinationLost", "the PVC " + lost.get() + " with the newest backup is gone or being deleted, so take a new full backup; " + state);
    }
    if (wrong.isPresent()) {
      return bad("VerificationFailed", wrong.get().getMetadata().getName() + ": " + wrong.get().known().message() + "; " + state);
    }
    if (gap.isPresent()) {
      return bad("DeltaGap", gap.get().getMetadata().getName() + " is taken as a full backup, because the chain cannot be continued; " + state);
    }
    if (last.filter(backup -> backup.known().phase() == Phase.FAILED && backup.known().artefact() == null).isPresent()) {
      return bad("LastRunFailed", last.get().getMetadata().getName() + ": " + last.get().known().reason() + ": " + last.get().known().message() + "; " + state);
    }
    if (newest.isEmpty()) {
      return new Health(
          wanted ? Condition.Status.FALSE : Condition.Status.UNKNOWN, "NeverBackedUp", wanted ? "no backup has completed yet" + stalled(own) : "no backup yet: spec.backup.destination is not set");
    }
    Optional<String> old = tooOld(situation, newest.get());
    if (old.isPresent()) {
      return bad("TooOld", old.get() + "; " + state);
    }
    boolean proven = newest(situation, own.stream().filter(backup -> backup.known().phase() == Phase.VERIFIED).toList()).isPresent();
    return new Health(Condition.Status.TRUE, proven ? "Verified" : "Completed", proven ? state : "no backup has been verified yet; " + state);
  }

  private static String point(KvorumBackup backup) {
    return "the newest restorable point is " + Api.time(Provenance.restorablePoint(backup)) + ", in KvorumBackup " + backup.getMetadata().getName();
  }

  /** A hole before the oldest backup is outside the retention. */
  private static String hole(List<KvorumBackup> own) {
    return own.stream().filter(Chains::usable).skip(1).flatMap(backup -> backup.known().condition(KvorumBackupStatus.CONTIGUOUS).stream())
        .map(hole -> "; " + hole.message()).reduce("", (_, newer) -> newer);
  }

  private static String stalled(List<KvorumBackup> own) {
    return own.stream().filter(backup -> !backup.known().phase().isFinal() && backup.known().reason().equals(Turns.STALLED)).findFirst()
        .map(backup -> "; KvorumBackup " + backup.getMetadata().getName() + " is stalled: " + backup.known().message()).orElse("");
  }

  private static Health bad(String reason, String message) {
    return new Health(Condition.Status.FALSE, reason, message);
  }

  /** One that was found different, unless a newer one was proven since. */
  private static Optional<KvorumBackup> differs(List<KvorumBackup> own) {
    for (KvorumBackup backup : own.reversed()) {
      if (backup.known().phase() == Phase.VERIFIED) {
        return Optional.empty();
      }
      if (backup.known().condition(KvorumBackupStatus.VERIFIED).filter(condition -> condition.status() == Condition.Status.FALSE).isPresent()) {
        return Optional.of(backup);
      }
    }
    return Optional.empty();
  }

  private static List<KvorumBackupSchedule> schedules(Situation situation) {
    String name = situation.cluster().getMetadata().getName();
    return situation.observation().backups().schedules().stream().filter(schedule -> schedule.getSpec().clusterRef().equals(name)).toList();
  }

  /** It is older than three intervals of the deltas, or than the last moment but one of a schedule. */
  private static Optional<String> tooOld(Situation situation, KvorumBackup newest) {
    BackupSpec spec = situation.spec().backup();
    if (situation.spec().hibernated() && situation.observation().pods().isEmpty()) {
      return Optional.empty();
    }
    Instant point = Provenance.restorablePoint(newest);
    if (spec != null && spec.continuous()) {
      Duration most = spec.delta().every().multipliedBy(3);
      Duration limit = most.compareTo(SHORTEST_LATENESS) < 0 ? SHORTEST_LATENESS : most;
      if (point.plus(limit).isBefore(situation.at())) {
        return Optional.of("the deltas are more than three intervals behind");
      }
    }
    for (KvorumBackupSchedule schedule : schedules(situation)) {
      Optional<Instant> before = schedule.getSpec().suspend() ? Optional.empty() : lastButOne(schedule, situation.at());
      Instant created = Instant.parse(schedule.getMetadata().getCreationTimestamp());
      if (before.filter(moment -> moment.isAfter(created) && point.isBefore(moment)).isPresent()) {
        return Optional.of("schedule " + schedule.getMetadata().getName() + " has been due twice since the last backup");
      }
    }
    return Optional.empty();
  }

  private static Optional<Instant> lastButOne(KvorumBackupSchedule schedule, Instant at) {
    try {
      Cron cron = Cron.parse(schedule.getSpec().schedule(), schedule.getSpec().timeZone());
      return cron.last(at).flatMap(last -> cron.last(last.minusMillis(1)));
    } catch (IllegalArgumentException wrong) {
      return Optional.empty();
    }
  }
}
