package io.kvorum.server.backup.repository;

import io.kvorum.client.retention.ChainRetention;
import io.kvorum.client.retention.RetentionPolicy;
import io.kvorum.server.backup.repository.BackupException.Reason;
import io.kvorum.server.backup.repository.BackupManifest.Previous;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;

/**
 * Applies the retention rules to the backups of one cluster in a repository.
 *
 * <ol>
 *   <li>{@code keepLast} counts chains. A chain with a broken backup displaces no other one.
 *   <li>{@code keepFor} covers a chain as long as it covers its newest backup.
 *   <li>A backup that the user has named, or whose time is in the future, is kept and does not
 *       count.
 *   <li>{@link ChainRetention} protects the newest backups.
 *   <li>Each history keeps the backup that reaches furthest in its log, which no clock decides. If
 *       all are broken, it keeps a broken one, whose files may only be unmounted.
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
  private static final Comparator<PublishedBackup> BY_AGE =
      Comparator.comparing((PublishedBackup backup) -> backup.manifest().completedAt())
          .thenComparing(PublishedBackup::id);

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
    List<PublishedBackup> backups =
        histories.stream().flatMap(history -> history.backups().stream()).sorted(BY_AGE).toList();
    Predicate<PublishedBackup> usable = backup -> !unusable.contains(backup.id());
    Predicate<PublishedBackup> future =
        backup -> backup.manifest().completedAt().isAfter(now.plus(CLOCK_SKEW_MAX));
    Predicate<PublishedBackup> exempt = future.or(this::isExemptByName);
    List<List<PublishedBackup>> chains = chains(backups);
    Set<PublishedBackup> covered = new HashSet<>();
    policy
        .last(
            chains.reversed(),
            chain -> chain.stream().allMatch(usable) && !exempt.test(chain.getFirst()),
            chain -> chain.getFirst().manifest().startedAt(),
            periodStart)
        .forEach(covered::addAll);
    Comparator<PublishedBackup> byProgress =
        Comparator.comparing(usable::test)
            .thenComparingLong(backup -> backup.manifest().span().toIndex())
            .thenComparing(BY_AGE);
    histories.forEach(history -> covered.add(Collections.max(history.backups(), byProgress)));
    return ChainRetention.deletable(
        chains,
        backups.stream().filter(usable.and(future.negate())).toList(),
        backup -> historyOf.get(backup.id()),
        List.of(backup -> verified.contains(backup.id())),
        exempt
            .or(covered::contains)
            .or(backup -> policy.coversAge(backup.manifest().completedAt(), now)));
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

  private static List<List<PublishedBackup>> chains(List<PublishedBackup> backups) {
    Map<String, PublishedBackup> byId = new HashMap<>();
    Map<String, Collection<PublishedBackup>> linked = new HashMap<>();
    for (PublishedBackup backup : backups) {
      byId.put(backup.id(), backup);
      linked.put(backup.id(), new ArrayList<>());
    }
    for (PublishedBackup backup : backups) {
      backup
          .manifest()
          .previous()
          .map(Previous::id)
          .map(byId::get)
          .ifPresent(
              previous -> {
                linked.get(backup.id()).add(previous);
                linked.get(previous.id()).add(backup);
              });
    }
    return ChainRetention.chains(backups, backup -> linked.get(backup.id()), BY_AGE);
  }
}
