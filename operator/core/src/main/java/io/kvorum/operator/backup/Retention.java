package io.kvorum.operator.backup;

import io.kvorum.operator.api.Api;
import io.kvorum.operator.api.Condition;
import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumBackupSchedule;
import io.kvorum.operator.crd.KvorumBackupScheduleSpec;
import io.kvorum.operator.crd.KvorumBackupStatus.Phase;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.desired.Names;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Which backups of a cluster are kept.
 *
 * <ol>
 *   <li>A run of a schedule is kept while its {@code keepLast} or its {@code keepFor} names it; what a user asked for, and what another cluster's data is in, always.
 *   <li>What is taken by itself, and what was found wanting, is kept as long as any older run of a schedule is; without a schedule its two newest chains are
 *       kept.
 *   <li>A chain is kept or deleted as a whole; so nothing goes that a kept delta needs. The newest chain that can be restored and the newest one that was
 *       verified are always kept, and so is one of which something is under way.
 *   <li>The newest restorable chain of each earlier cluster id is kept too. After a restore in place, a recovery or a re-creation of the cluster, it is the only
 *       copy of that history, and new backups do not replace it.
 *   <li>Backups of another cluster ({@link BackupOwnership}) are kept and do not count. All are kept until this KvorumCluster object has taken a backup itself,
 *       because the objects of a restored namespace arrive in any order.
 *   <li>Of failed runs the newest three of each schedule, and of those taken by themselves, are kept.
 * </ol>
 *
 * Nothing is deleted while a run is under way or when the newest one has failed: the space of old backups is freed by new ones alone.
 */
public final class Retention {
  /** Chains that are kept of what is taken by itself, when no schedule says more. */
  static final int CHAINS = 2;

  /** Failed runs that are kept, so that one can see why. */
  static final int FAILURES = 3;

  private final Instant at;
  private final List<KvorumBackup> backups;
  private final List<KvorumBackupSchedule> schedules;
  private final Chains chains;
  private final Predicate<KvorumBackup> prunable;

  /**
   * @param cluster name
   * @param object the KvorumCluster of that name; empty when there is none
   * @param all backups of the namespace
   * @param schedules of the namespace
   */
  public Retention(Instant at, String cluster, Optional<KvorumCluster> object, List<KvorumBackup> all, List<KvorumBackupSchedule> schedules) {
    this.at = at;
    this.backups = all.stream().filter(backup -> backup.getSpec().clusterRef().equals(cluster)).sorted(Chains.BY_AGE).toList();
    this.chains = new Chains(backups);
    Optional<BackupOwnership> ownership = object.map(one -> new BackupOwnership(one, all))
        .filter(own -> backups.stream().anyMatch(backup -> backup.known().usable() && own.takenByThisObject(backup)));
    this.prunable = backup -> backup.known().artefact() == null || backup.known().destination() == null || ownership.filter(own -> own.mayPrune(backup)).isPresent();
    this.schedules = schedules.stream()
        .filter(schedule -> schedule.getSpec().clusterRef().equals(cluster) && schedule.getMetadata().getDeletionTimestamp() == null).toList();
  }

  /** What may be deleted now, in an order in which nothing that is needed goes before what needs it. */
  public List<KvorumBackup> deletable() {
    if (!settled()) {
      return List.of();
    }
    List<List<KvorumBackup>> groups = chains.groups();
    Set<String> kept = kept();
    kept.addAll(newestOfEachClusterId());
    Optional<List<KvorumBackup>> newest = newest(groups, false);
    Optional<List<KvorumBackup>> verified = newest(groups, true);
    List<KvorumBackup> gone = new ArrayList<>();
    for (List<KvorumBackup> chain : groups) {
      boolean protects = newest.filter(one -> one == chain).isPresent() || verified.filter(one -> one == chain).isPresent();
      if (!protects && chain.stream().noneMatch(backup -> kept.contains(name(backup)) || !backup.known().phase().isFinal())) {
        gone.addAll(chain.reversed());
      }
    }
    gone.addAll(failures());
    return gone.stream().filter(backup -> backup.getMetadata().getDeletionTimestamp() == null).toList();
  }

  /** Names of the newest restorable backup of each cluster id. */
  private Collection<String> newestOfEachClusterId() {
    Map<String, String> newest = new HashMap<>();
    backups.stream().filter(backup -> !chains.upTo(backup).isEmpty()).forEach(backup -> newest.put(backup.known().artefact().clusterID(), name(backup)));
    return newest.values();
  }

  /** Nothing is under way, and the newest run that is one of ours has ended well. */
  private boolean settled() {
    boolean active = backups.stream().anyMatch(backup -> backup.known().phase() == Phase.RUNNING || backup.known().phase() == Phase.PENDING);
    List<KvorumBackup> ended = backups.stream().filter(backup -> backup.known().phase().isFinal() && ours(backup)).toList();
    return !active && !ended.isEmpty() && ended.getLast().known().phase() != Phase.FAILED;
  }

  private static boolean ours(KvorumBackup backup) {
    return !schedule(backup).isEmpty() || continuous(backup);
  }

  /** Names of those that something names: the rules of the schedules, and whoever asked for one by hand. */
  private Set<String> kept() {
    Set<String> kept = new HashSet<>();
    Set<String> known = new HashSet<>();
    for (KvorumBackupSchedule schedule : schedules) {
      known.add(schedule.getMetadata().getName());
      kept(schedule).forEach(backup -> kept.add(name(backup)));
    }
    // Runs of a schedule that is gone are the user's from then on.
    backups.stream().filter(backup -> !continuous(backup) && !known.contains(schedule(backup))).forEach(backup -> kept.add(name(backup)));
    Optional<KvorumBackup> oldest = backups.stream().filter(backup -> known.contains(schedule(backup)) && kept.contains(name(backup))).findFirst();
    // So are the deltas between them: deleting a schedule deletes no stored data.
    List<KvorumBackup> left = backups.stream().filter(backup -> !schedule(backup).isEmpty() && !known.contains(schedule(backup)) && backup.known().usable()).toList();
    if (!left.isEmpty()) {
      backups.subList(backups.indexOf(left.getFirst()), backups.indexOf(left.getLast())).stream().filter(Retention::continuous).forEach(backup -> kept.add(name(backup)));
    }
    backups.stream().filter(prunable.negate()).forEach(backup -> kept.add(name(backup)));
    if (oldest.isPresent()) {
      backups.stream().filter(backup -> continuous(backup) || !backup.known().usable())
          .filter(backup -> Chains.BY_AGE.compare(backup, oldest.get()) >= 0).forEach(backup -> kept.add(name(backup)));
    } else {
      List<List<KvorumBackup>> own = new Chains(backups.stream().filter(backup -> continuous(backup) && !chains.upTo(backup).isEmpty()).toList()).groups();
      List<List<KvorumBackup>> newest = own.stream().sorted(Comparator.comparing(List::getLast, Chains.BY_AGE.reversed())).limit(CHAINS).toList();
      newest.stream().flatMap(List::stream).forEach(backup -> kept.add(name(backup)));
      // Deltas whose full backup was orphaned can still be restored, so they stay until two newer chains exist.
      backups.stream().filter(backup -> continuous(backup) && backup.known().usable() && !buildsOnFailure(backup))
          .filter(backup -> newest.size() < CHAINS || Chains.BY_AGE.compare(backup, newest.getLast().getFirst()) >= 0).forEach(backup -> kept.add(name(backup)));
    }
    // Who deletes a backup by hand means what is built on it as well, unless a rule wants that.
    backups.stream().filter(this::doomed).filter(backup -> continuous(backup) || backup.getMetadata().getDeletionTimestamp() != null)
        .forEach(backup -> kept.remove(name(backup)));
    return kept;
  }

  /** It, or what it builds on, is being deleted together with its stored data. */
  private boolean doomed(KvorumBackup backup) {
    return inChain(backup, link -> Removal.deletesData(link.known(), Condition.Status.TRUE));
  }

  private boolean buildsOnFailure(KvorumBackup backup) {
    return inChain(backup, link -> !link.known().usable());
  }

  /** The test holds for it or for a backup that it builds on. */
  private boolean inChain(KvorumBackup backup, Predicate<KvorumBackup> test) {
    Set<String> seen = new HashSet<>();
    Optional<KvorumBackup> link = Optional.of(backup);
    while (link.isPresent() && seen.add(name(link.get()))) {
      if (test.test(link.get())) {
        return true;
      }
      link = chains.previous(link.get());
    }
    return false;
  }

  private List<KvorumBackup> kept(KvorumBackupSchedule schedule) {
    KvorumBackupScheduleSpec.Retention rule = schedule.getSpec().retention();
    List<KvorumBackup> runs =
        backups.stream().filter(backup -> Chains.usable(backup) && prunable.test(backup) && schedule(backup).equals(schedule.getMetadata().getName())).toList();
    int last = rule.keepLast() == null ? 0 : rule.keepLast();
    List<KvorumBackup> kept = new ArrayList<>(runs.subList(Math.max(0, runs.size() - last), runs.size()));
    Optional<Duration> span = rule.keptFor();
    span.ifPresent(age -> runs.stream().filter(run -> completed(run).plus(age).isAfter(at)).forEach(kept::add));
    return kept;
  }

  private static Instant completed(KvorumBackup backup) {
    return Api.time(backup.known().completedAt()).orElse(Instant.MAX);
  }

  /** The chain with the newest backup that can be restored, or that was found equal when it was. */
  private Optional<List<KvorumBackup>> newest(List<List<KvorumBackup>> groups, boolean verified) {
    return backups.reversed().stream()
        .filter(backup -> !verified || backup.known().phase() == Phase.VERIFIED)
        .filter(backup -> !chains.upTo(backup).isEmpty())
        .findFirst()
        .flatMap(backup -> groups.stream().filter(chain -> chain.contains(backup)).findFirst());
  }

  private List<KvorumBackup> failures() {
    List<KvorumBackup> gone = new ArrayList<>();
    List<KvorumBackup> failed = backups.stream().filter(backup -> backup.known().phase() == Phase.FAILED && backup.known().artefact() == null).toList();
    Set<String> names = new HashSet<>(schedules.stream().map(schedule -> schedule.getMetadata().getName()).toList());
    for (String owner : names) {
      List<KvorumBackup> own = failed.stream().filter(backup -> schedule(backup).equals(owner)).toList();
      gone.addAll(own.subList(0, Math.max(0, own.size() - FAILURES)));
    }
    List<KvorumBackup> own = failed.stream().filter(Retention::continuous).toList();
    gone.addAll(own.subList(0, Math.max(0, own.size() - FAILURES)));
    return gone;
  }

  /** Name of the schedule whose run it is; empty for none. */
  static String schedule(KvorumBackup backup) {
    return label(backup, Names.SCHEDULE);
  }

  /** It was taken by itself. */
  static boolean continuous(KvorumBackup backup) {
    return label(backup, Names.CONTINUOUS).equals("true");
  }

  private static String label(KvorumBackup backup, String label) {
    Map<String, String> labels = backup.getMetadata().getLabels();
    return labels == null ? "" : labels.getOrDefault(label, "");
  }

  private static String name(KvorumBackup backup) {
    return backup.getMetadata().getName();
  }
}
