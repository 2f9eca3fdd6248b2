package io.kvorum.operator.backups.catalog;

import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.Condition;
import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumBackupStatus;
import io.kvorum.operator.crd.KvorumBackupStatus.Phase;
import io.kvorum.operator.shared.keys.BackupKeys;
import io.kvorum.operator.shared.objects.Unsupported;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Chooses the continuous and scheduled deltas that give up their KvorumBackups. No stored data
 * changes.
 *
 * <ol>
 *   <li>They are recorded on the nearest backup before them that keeps its object, usually the full
 *       one. They share its deletion, so it must have the same policy and ownership.
 *   <li>Each delta loses its finalizer and its object, unless it has changed since it was read.
 *   <li>After a crash, the record links the remaining objects to the chain, and both steps repeat.
 * </ol>
 */
public final class DeltaReduction {
  /** So many of a cluster's newest deltas keep their objects. */
  private static final int RECENT = 3;

  /** Bounds both the deltas of one pass, and those of a record that still takes more. */
  private static final int DELTAS_MAX = 2 * RunType.LONGEST;

  /** So many deltas wait for a run that still needs its object, before they are recorded on it. */
  private static final int WAITING_MAX = 32;

  private DeltaReduction() {}

  /** Returns what is left to do for the backups of one cluster, the oldest chain first. */
  public static List<BackupAction.RecordDeltas> plan(Chains chains) {
    Set<KvorumBackup> old = Collections.newSetFromMap(new IdentityHashMap<>());
    chains.all().reversed().stream().filter(DeltaReduction::isPlain).skip(RECENT).forEach(old::add);
    old.removeIf(delta -> chains.previous(delta).filter(base -> canRecord(base, delta)).isEmpty());
    // Otherwise a second object of the chain would get a record, and stay.
    old.removeIf(chains.inChain(Provenance::awaitsListing));
    // Retention and a schedule's status need its newest run with each result of verification.
    Set<List<?>> seen = new HashSet<>();
    for (KvorumBackup run : chains.all().reversed()) {
      var verdict = run.known().condition(KvorumBackupStatus.VERIFIED).map(Condition::reason);
      var kind = List.of(Retention.schedule(run), run.known().artefact().clusterID(), verdict);
      if (seen.add(kind) && !Retention.continuous(run) && old.remove(run)) {
        var later = chains.descendants(chains.dependents(run), old::contains);
        later.stream().filter(_ -> later.size() <= WAITING_MAX).forEach(old::remove);
      }
    }
    List<BackupAction.RecordDeltas> steps = new ArrayList<>();
    for (KvorumBackup base : chains.all()) {
      if (!old.contains(base) && chains.dependents(base).stream().anyMatch(old::contains)) {
        var deltas = chains.descendants(chains.dependents(base), old::contains).stream();
        steps.add(new BackupAction.RecordDeltas(base, deltas.limit(DELTAS_MAX).toList()));
      }
    }
    return steps;
  }

  /** Returns whether the object has nothing that the record of a delta would lose. */
  public static boolean isPlain(KvorumBackup backup) {
    Set<String> annotations = backup.getMetadata().getAnnotations().keySet();
    return isPruned(backup)
        && backup.known().phase().isFinal()
        && (backup.known().phase() == Phase.COMPLETED || !Retention.continuous(backup))
        && !backup.known().artefact().previous().isEmpty()
        && DeltaIndex.entry(backup).isPresent()
        && backup.getFinalizers().stream().allMatch(Api.FINALIZER::equals)
        && Stream.of(
                BackupKeys.VERIFY.name(),
                BackupKeys.DELTAS.name(),
                BackupKeys.KEEP_DEPENDENTS.name())
            .noneMatch(annotations::contains);
  }

  private static boolean canRecord(KvorumBackup base, KvorumBackup delta) {
    return isPruned(base)
        && base.getSpec().deletionPolicy() == delta.getSpec().deletionPolicy()
        && StoredStatus.ownsData(base.known()) == StoredStatus.ownsData(delta.known())
        && RecordedDeltas.of(base).count() < DELTAS_MAX;
  }

  private static boolean isPruned(KvorumBackup backup) {
    return Retention.ours(backup) && Chains.usable(backup) && Unsupported.in(backup).isEmpty();
  }

  /** Returns the backup whose passes look after the finished ones: a cluster's newest of those. */
  public static Optional<KvorumBackup> newestFinished(List<KvorumBackup> ofCluster) {
    var byCreation =
        Comparator.comparing(ObjectMeta::getCreationTimestamp).thenComparing(ObjectMeta::getName);
    return ofCluster.stream()
        .filter(one -> one.known().phase().isFinal() && !one.isMarkedForDeletion())
        .max(Comparator.comparing(KvorumBackup::getMetadata, byCreation));
  }
}
