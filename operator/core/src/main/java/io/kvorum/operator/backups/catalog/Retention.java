package io.kvorum.operator.backups.catalog;

import io.kvorum.client.retention.ChainRetention;
import io.kvorum.client.retention.RetentionPolicy;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.Condition;
import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumBackupSchedule;
import io.kvorum.operator.crd.KvorumBackupSpec.Type;
import io.kvorum.operator.crd.KvorumBackupStatus;
import io.kvorum.operator.crd.KvorumBackupStatus.Phase;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.shared.keys.BackupKeys;
import io.kvorum.operator.shared.objects.Names;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BinaryOperator;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Which backups of a cluster are kept.
 *
 * <ol>
 *   <li>A run of a schedule is kept while its {@code keepLast} or its {@code keepFor} names it; what a user asked for, and what another cluster's data is in, always.
 *   <li>What is taken by itself, and what was found wanting, is kept as long as any older run of a schedule is, or {@code keepFor} reaches it; without a schedule its two newest chains are
 *       kept.
 *   <li>{@link ChainRetention} keeps whole chains, and the newest ones of each cluster id. A chain of which something is under way is kept too.
 *   <li>Backups of another cluster ({@link BackupOwnership}) are kept and do not count. All are kept until this KvorumCluster object has taken a backup itself,
 *       because the objects of a restored namespace arrive in any order.
 *   <li>A backup counts only if the operator has taken it or found it in the repository ({@link Provenance}). Until then it is kept, with its chain. If the
 *       repository has not had it for a day, only its KvorumBackup is deleted. {@link ScheduledRuns} limits what a label can do.
 *   <li>Of failed runs the newest three of each schedule, and of those taken by themselves, are kept.
 * </ol>
 *
 * Nothing is deleted while a run has its turn ({@link Turns}). While runs fail, backups do not age, so an outage shortens no history and only a lower
 * retention deletes more. They do age if the failure is a full destination, because nothing else would make room.
 */
public final class Retention {
  /** Chains that are kept of what is taken by itself, when no schedule says more. */
  static final int CHAINS = 2;

  /** Failed runs that are kept, so that one can see why. */
  static final int FAILURES = 3;

  /** How long a restored run may be missing from its repository before its KvorumBackup is deleted. */
  private static final Duration MISSING = Duration.ofDays(1);

  private final Instant at;

  /** Ages count up to the API server's time of the newest backup, so that an operator's clock that is ahead deletes nothing early. */
  private final Instant provenTime;

  private final Optional<KvorumCluster> cluster;
  /** The newest run of a schedule or of the deltas that has ended. */
  private final Optional<KvorumBackupStatus> lastRun;

  private final List<KvorumBackup> refuted;
  private final List<KvorumBackup> failed;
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
    this.cluster = object;
    List<KvorumBackup> named = Chains.inLogOrder(all.stream().filter(backup -> backup.getSpec().clusterRef().equals(cluster)).sorted(Chains.BY_AGE).toList());
    this.refuted = named.stream().filter(backup -> Provenance.isRefuted(backup.known())).toList();
    this.backups = named.stream().filter(backup -> !Provenance.isRefuted(backup.known()) && !Provenance.isFromFuture(backup.known(), at)).toList();
    this.lastRun = backups.stream().filter(backup -> backup.known().phase().isFinal() && ours(backup) && Provenance.isConfirmed(backup))
        .map(KvorumBackup::known).reduce((_, newer) -> newer);
    boolean outage = lastRun.filter(run -> run.phase() == Phase.FAILED && !run.reason().equals(JobResult.DESTINATION_FULL)).isPresent();
    this.provenTime = named.stream().filter(backup -> !outage || backup.known().usable())
        .map(backup -> Provenance.created(backup).plus(Provenance.CLOCK_SKEW)).max(Instant::compareTo).filter(at::isAfter).orElse(at);
    this.failed = named.stream().filter(backup -> backup.known().phase() == Phase.FAILED && backup.known().artefact() == null)
        .sorted(Comparator.comparing(backup -> Provenance.counts(backup, at))).toList();
    this.chains = new Chains(backups);
    this.schedules = schedules.stream()
        .filter(schedule -> schedule.getSpec().clusterRef().equals(cluster) && schedule.getMetadata().getDeletionTimestamp() == null).toList();
    Optional<BackupOwnership> ownership = object.map(one -> new BackupOwnership(one, all))
        .filter(own -> backups.stream().anyMatch(backup -> backup.known().usable() && own.takenByThisObject(backup)));
    this.prunable = backup -> backup.known().artefact() == null || backup.known().destination() == null
        || (ownership.filter(own -> own.mayPrune(backup)).isPresent() && (!Provenance.isAdopted(backup.known()) || wasRun(backup)));
  }

  /** Returns whether the name of an adopted backup agrees with its label. Otherwise a label could get any retained backup deleted. */
  private boolean wasRun(KvorumBackup backup) {
    return continuous(backup)
        ? name(backup).matches(Pattern.quote(backup.getSpec().clusterRef()) + "-delta-[0-9]{12}")
        : rules().anyMatch(runs -> runs.mayPruneAdopted(backup));
  }

  private Stream<ScheduledRuns> rules() {
    return schedules.stream().map(schedule -> new ScheduledRuns(schedule, cluster));
  }

  /** What may be deleted now, in an order in which nothing that is needed goes before what needs it. */
  public List<KvorumBackup> deletable() {
    if (lastRun.isEmpty() || Turns.isBusy(backups, at)) {
      return List.of();
    }
    Set<String> kept = kept();
    // Afterwards, one Job deletes such a chain.
    DeltaReduction.plan(chains).forEach(step -> kept.add(name(step.base())));
    List<KvorumBackup> gone = new ArrayList<>(ChainRetention.deletable(
        chains.groups(),
        backups.stream().filter(chains.complete()).toList(),
        backup -> backup.known().artefact().clusterID(),
        List.of(Retention::verified, backup -> verified(backup) || verifiedBeforeRestore(backup)),
        backup -> kept.contains(name(backup)) || !backup.known().phase().isFinal()));
    // The pause between deltas grows with the failures in a row.
    if (lastRun.get().phase() != Phase.FAILED) {
      gone.addAll(failures());
      refuted.stream().filter(this::staysMissing).forEach(gone::add);
    }
    return gone.stream().filter(backup -> backup.getMetadata().getDeletionTimestamp() == null).toList();
  }

  private boolean staysMissing(KvorumBackup backup) {
    Condition answer = backup.known().condition(KvorumBackupStatus.CONFIRMED).orElseThrow();
    return ours(backup) && answer.reason().equals(JobResult.NOT_FOUND)
        && Api.time(answer.lastTransitionTime()).filter(since -> since.plus(MISSING).isBefore(at)).isPresent();
  }

  public static boolean ours(KvorumBackup backup) {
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
    Optional<KvorumBackup> oldest = backups.stream().filter(backup -> kept.contains(name(backup)) && (known.contains(schedule(backup)) || continuous(backup))).findFirst();
    backups.stream().filter(backup -> !known.containsAll(RecordedDeltas.of(backup).runs().keySet())).forEach(backup -> kept.add(name(backup)));
    // So are the deltas between them: deleting a schedule deletes no stored data.
    List<KvorumBackup> left = backups.stream().filter(backup -> !schedule(backup).isEmpty() && !known.contains(schedule(backup)) && backup.known().usable()).toList();
    if (!left.isEmpty()) {
      backups.subList(backups.indexOf(left.getFirst()), backups.indexOf(left.getLast())).stream().filter(Retention::continuous).forEach(backup -> kept.add(name(backup)));
    }
    backups.stream().filter(prunable.negate()).forEach(backup -> kept.add(name(backup)));
    if (oldest.isPresent()) {
      backups.stream().skip(backups.indexOf(oldest.get())).filter(backup -> continuous(backup) || !backup.known().usable()).forEach(backup -> kept.add(name(backup)));
      // The chain that reaches into the retention covers its first hours.
      Instant since = rules().flatMap(runs -> runs.policy().keepFor().stream()).map(provenTime::minus).reduce(Provenance.finished(oldest.get()), BinaryOperator.minBy(Instant::compareTo));
      List<KvorumBackup> stored = chains.all();
      for (int i = 0; i < stored.size(); i++) {
        KvorumBackup backup = stored.get(i);
        RecordedDeltas deltas = RecordedDeltas.of(backup);
        // The next backup has closed the chain with a delta that has no object.
        Instant closed = Provenance.finished(stored.get(Math.min(i + 1, stored.size() - 1)));
        if ((continuous(backup) || deltas.count() > deltas.runs().values().stream().mapToInt(runs -> runs).sum()) && (closed.isAfter(since) || Instant.parse(deltas.until()).isAfter(since))) {
          kept.add(name(backup));
        }
      }
    }
    // A run in another place is no reason to give up chains in this one.
    if (oldest.isEmpty() || rules().noneMatch(runs -> backups.stream().anyMatch(backup -> Chains.usable(backup) && runs.isInPlace(backup)))) {
      List<List<KvorumBackup>> own = new Chains(backups.stream().filter(Retention::continuous).filter(chains.complete()).toList()).groups();
      List<List<KvorumBackup>> newest = own.reversed().stream().limit(CHAINS).toList();
      newest.stream().flatMap(List::stream).forEach(backup -> kept.add(name(backup)));
      // Deltas whose full backup was orphaned can still be restored, so they stay until two newer chains exist.
      backups.stream().skip(newest.size() < CHAINS ? 0 : backups.indexOf(newest.getLast().getFirst()))
          .filter(Retention::continuous).filter(chains.inChain(link -> !link.known().usable()).negate()).forEach(backup -> kept.add(name(backup)));
    }
    // Who deletes a backup by hand means what is built on it as well, unless a rule wants that.
    backups.stream().filter(chains.inChain(link -> Chains.deletesData(link.known(), Condition.Status.TRUE)))
        .filter(backup -> (continuous(backup) && RecordedDeltas.of(backup).runs().isEmpty()) || backup.getMetadata().getDeletionTimestamp() != null)
        .forEach(backup -> kept.remove(name(backup)));
    return kept;
  }

  private List<KvorumBackup> kept(KvorumBackupSchedule schedule) {
    ScheduledRuns rules = new ScheduledRuns(schedule, cluster);
    List<KvorumBackup> runs =
        backups.stream().filter(backup -> Chains.usable(backup) && prunable.test(backup) && schedule(backup).equals(schedule.getMetadata().getName())).toList();
    List<KvorumBackup> kept = new ArrayList<>(rules.last(runs));
    RetentionPolicy policy = rules.policy();
    List<KvorumBackup> stored = backups.stream().filter(prunable.and(Chains::usable)).toList();
    List<KvorumBackup> bases = stored.stream().filter(backup -> RecordedDeltas.of(backup).runs().containsKey(schedule.getMetadata().getName())).toList();
    if (!bases.isEmpty()) {
      kept.addAll(bases);
      kept.removeIf(Chains.among(rules.displaced(stored, provenTime)));
      bases.stream().filter(base -> policy.coversAge(Instant.parse(RecordedDeltas.of(base).until()), provenTime)).forEach(kept::add);
    }
    runs.stream().filter(run -> policy.coversAge(Provenance.finished(run), provenTime)).forEach(kept::add);
    return kept;
  }

  private static boolean verified(KvorumBackup backup) {
    return backup.known().phase() == Phase.VERIFIED;
  }

  /** This claim protects its backup, but takes no protection from another one. */
  private static boolean verifiedBeforeRestore(KvorumBackup backup) {
    return backup.known().condition(KvorumBackupStatus.VERIFIED).filter(one -> one.reason().equals(Provenance.VERIFIED_BEFORE)).isPresent();
  }

  private List<KvorumBackup> failures() {
    List<KvorumBackup> gone = new ArrayList<>();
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
  public static String schedule(KvorumBackup backup) {
    return BackupKeys.SCHEDULE.text(backup);
  }

  /** It was taken by itself, or cannot be told from a backup that was. */
  public static boolean continuous(KvorumBackup backup) {
    return BackupKeys.CONTINUOUS.value(backup).orElse(false) && backup.getSpec().type() == Type.DELTA && backup.getSpec().destination() == null;
  }

  private static String name(KvorumBackup backup) {
    return backup.getMetadata().getName();
  }
}
