package io.kvorum.server.backup.repository;

import io.kvorum.client.retention.ChainRetention;
import io.kvorum.client.retention.RetentionPolicy;
import io.kvorum.server.backup.repository.BackupException.Reason;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;

/**
 * Applies the retention rules to the backups of one cluster in a repository.
 *
 * <ol>
 *   <li>{@code keepLast} counts chains. A chain with a broken backup displaces no other one.
 *   <li>{@code keepFor} covers a chain as long as it covers its newest backup.
 *   <li>A backup that the user has named is kept and does not count. The same holds for one from
 *       the future, until the log shows a later one.
 *   <li>{@link ChainRetention} protects the newest backups.
 *   <li>Each history keeps its newest backup by the clock, and the one that reaches furthest in its
 *       log. If all are broken, it keeps a broken one, whose files may only be unmounted.
 * </ol>
 *
 * @param periodStart returns the scheduled time of a full backup at or before an instant
 * @param includeNamed whether backups with an {@code --id} of the user are pruned too
 */
public record PrunePlan(
    RetentionPolicy policy, UnaryOperator<Instant> periodStart, boolean includeNamed) {
  /** The clocks of hosts that share a destination may differ by this much. */
  public static final Duration CLOCK_SKEW_MAX = Duration.ofHours(1);

  private static final Pattern GENERATED_ID =
      Pattern.compile("[0-9]{8}T[0-9]{6}Z-(full|delta|run-[0-9a-f]{4})");

  /**
   * Returns the backups to delete, in the order of their deletion.
   *
   * @param unusable the ids of the backups that are broken, or whose deletion is deferred
   */
  public List<PublishedBackup> deletable(
      List<HistoryBackups> histories, Set<String> unusable, Set<String> verified, Instant now) {
    Map<String, String> historyOf = new HashMap<>();
    histories.forEach(
        history -> history.backups().forEach(backup -> historyOf.put(backup.id(), history.name())));
    List<PublishedBackup> backups = BackupOrder.merge(histories);
    Map<String, Instant> corrected = new HashMap<>();
    histories.forEach(history -> corrected.putAll(correctedTimes(history.backups(), now)));
    Function<PublishedBackup, Instant> completed =
        backup -> corrected.getOrDefault(backup.id(), backup.manifest().completedAt());
    Predicate<PublishedBackup> usable = backup -> !unusable.contains(backup.id());
    Predicate<PublishedBackup> future =
        backup -> completed.apply(backup).isAfter(now.plus(CLOCK_SKEW_MAX));
    Predicate<PublishedBackup> exempt = future.or(this::isExemptByName);
    List<List<PublishedBackup>> chains = BackupOrder.chains(backups);
    Set<PublishedBackup> covered = new HashSet<>();
    policy
        .last(
            chains.reversed(),
            chain -> chain.stream().allMatch(usable) && !exempt.test(chain.getFirst()),
            chain ->
                corrected.getOrDefault(
                    chain.getFirst().id(), chain.getFirst().manifest().startedAt()),
            periodStart)
        .forEach(covered::addAll);
    Comparator<PublishedBackup> byProgress =
        Comparator.comparing(usable::test)
            .thenComparingLong(backup -> backup.manifest().span().toIndex())
            .thenComparing(new BackupOrder(backups).byLog());
    for (HistoryBackups history : histories) {
      covered.add(Collections.max(history.backups(), byProgress));
      // An older release starts no timeline after a rollback of the disks.
      history.backups().stream()
          .filter(usable.and(backup -> !corrected.containsKey(backup.id())))
          .max(BackupOrder.BY_CLOCK)
          .ifPresent(covered::add);
    }
    Instant confirmed =
        confirmedTime(backups.stream().filter(future.negate()).toList(), completed, now);
    return ChainRetention.deletable(
        chains,
        backups.stream().filter(usable.and(future.negate())).toList(),
        backup -> historyOf.get(backup.id()),
        List.of(backup -> verified.contains(backup.id())),
        exempt
            .or(covered::contains)
            .or(backup -> policy.coversAge(completed.apply(backup), confirmed)));
  }

  /**
   * Returns the time from which ages count. A pause before a run of the timer may be a jump of the
   * clock, so it counts only after a day.
   */
  private static Instant confirmedTime(
      List<PublishedBackup> backups, Function<PublishedBackup, Instant> completed, Instant now) {
    for (int i = 1; i < backups.size(); i++) {
      Instant before = completed.apply(backups.get(i - 1));
      Instant after = completed.apply(backups.get(i));
      if (backups.get(i).isOfTimer()
          && after.isAfter(now.minus(Duration.ofDays(1)))
          && after.isAfter(before.plus(CLOCK_SKEW_MAX))) {
        return before;
      }
    }
    return now;
  }

  /**
   * Refuses to prune by age if this machine's clock is ahead of the cluster's.
   *
   * @param taken a backup that this machine has just taken from a member with a leader
   */
  public void requireClockOfCluster(BackupManifest taken) throws BackupException {
    if (policy.keepFor().isPresent()
        && taken.startedAt().isAfter(taken.span().toTime().plus(CLOCK_SKEW_MAX))) {
      throw new BackupException(
          Reason.FAILED,
          "backup %s is complete, but nothing was pruned, because the clock of this machine showed %s and that of member %s %s; correct the wrong clock"
              .formatted(
                  taken.id(),
                  taken.startedAt(),
                  taken.source().memberName(),
                  taken.span().toTime()));
    }
  }

  /** Returns whether a backup is kept because the user or the operator has named it. */
  public boolean isExemptByName(PublishedBackup backup) {
    return !includeNamed && !GENERATED_ID.matcher(backup.id()).matches();
  }

  /**
   * Returns times for the backups that are dated in the future or before a predecessor, by id. Each
   * gets the time of the next plausible backup, which is never too early.
   */
  private static Map<String, Instant> correctedTimes(List<PublishedBackup> history, Instant now) {
    Map<String, Instant> corrected = new HashMap<>();
    List<String> doubtful = new ArrayList<>();
    Instant earliest = Instant.MIN;
    for (PublishedBackup backup : history) {
      Instant time = backup.manifest().completedAt();
      if (time.isBefore(earliest)) {
        doubtful.add(backup.id());
        corrected.put(backup.id(), now);
      } else if (time.isAfter(now.plus(CLOCK_SKEW_MAX))) {
        doubtful.add(backup.id());
        corrected.put(backup.id(), time);
      } else {
        doubtful.forEach(id -> corrected.put(id, time));
        doubtful.clear();
        earliest = time.minus(CLOCK_SKEW_MAX);
      }
    }
    return corrected;
  }
}
