package io.kvorum.operator.backups.catalog;

import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.Condition;
import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumBackupStatus;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.Optional;

/**
 * Tells where the status of a backup comes from. The operator has either taken the backup, or has
 * adopted it. An adopted backup has the condition Confirmed, and counts only while that is true.
 */
public final class Provenance {
  /** How far the clocks of members, the API server and the operator may differ. */
  public static final Duration CLOCK_SKEW = Duration.ofMinutes(5);

  /** No backup takes longer with all its attempts. */
  private static final Duration RUN_MAX = Duration.ofDays(3);

  public static final String NOT_CHECKED = "NotChecked";

  /** The reason of the condition Verified if only the annotation tells of a verification. */
  public static final String VERIFIED_BEFORE = "VerifiedBeforeRestore";

  private Provenance() {}

  /** Returns whether the operator has taken the backup or found it, and its time is possible. */
  public static boolean counts(KvorumBackup backup, Instant at) {
    return isConfirmed(backup) && !isFromFuture(backup.known(), at);
  }

  /** Returns whether this KvorumBackup stands for a backup that an earlier one has taken. */
  public static boolean isAdopted(KvorumBackupStatus status) {
    return status.condition(KvorumBackupStatus.CONFIRMED).isPresent()
        || status
            .condition(KvorumBackupStatus.COMPLETED)
            .filter(condition -> condition.reason().equals(StoredStatus.FOUND))
            .isPresent();
  }

  /** Returns a time up to which the backup has all writes. */
  public static Instant restorablePoint(KvorumBackup backup) {
    KvorumBackupStatus status = backup.known();
    return Api.time(status.startedAt())
        .or(() -> Api.time(status.completedAt()))
        .orElse(Instant.EPOCH);
  }

  /** Returns when the backup finished, for its age. */
  static Instant finished(KvorumBackup backup) {
    return plausible(backup, Api.time(backup.known().completedAt()).orElse(Instant.MAX));
  }

  /** Corrects a time of a wrong operator's clock with the API server's time of the creation. */
  static Instant plausible(KvorumBackup backup, Instant time) {
    Instant created = created(backup);
    boolean wrong = time.isBefore(created.minus(CLOCK_SKEW)) || time.isAfter(created.plus(RUN_MAX));
    return wrong && !isAdopted(backup.known()) ? created : time;
  }

  public static Instant created(KvorumBackup backup) {
    return Instant.parse(backup.getMetadata().getCreationTimestamp());
  }

  public static boolean isConfirmed(KvorumBackup backup) {
    return confirmation(backup.known()) == Condition.Status.TRUE;
  }

  /** Returns whether the repository or the cluster contradicts what the backup claims. */
  public static boolean isRefuted(KvorumBackupStatus status) {
    return confirmation(status) == Condition.Status.FALSE;
  }

  public static boolean isFromFuture(KvorumBackupStatus status, Instant at) {
    return isFuture(status.completedAt(), at) || isFuture(status.startedAt(), at);
  }

  public static boolean isFuture(String moment, Instant at) {
    // Each idle check asks this about every backup, and parsing is slow. Dates sort as texts.
    if (moment.startsWith("2")
        && moment.endsWith("Z")
        && moment.compareTo(LocalDate.ofInstant(at, ZoneOffset.UTC).toString()) < 0) {
      return false;
    }
    return Api.time(moment).filter(time -> time.isAfter(at.plus(CLOCK_SKEW))).isPresent();
  }

  private static Condition.Status confirmation(KvorumBackupStatus status) {
    return status
        .condition(KvorumBackupStatus.CONFIRMED)
        .map(Condition::status)
        .orElse(Condition.Status.TRUE);
  }

  static boolean awaitsListing(KvorumBackup backup) {
    Optional<Condition> answer = backup.known().condition(KvorumBackupStatus.CONFIRMED);
    return answer.filter(one -> one.reason().equals(NOT_CHECKED)).isPresent();
  }
}
