package io.kvorum.operator.backup;

import io.kvorum.client.retention.ChainRetention;
import io.kvorum.operator.crd.BackupSpec.Destination;
import io.kvorum.operator.crd.Condition;
import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumBackupStatus.Artefact;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** How artefacts build on each other: a full one, and deltas each of which needs the one before. Made of all backups of a namespace at one moment. */
public final class Chains {
  /** By the end of the run, then by the last revision, then by name; runs without an end come last. */
  public static final Comparator<KvorumBackup> BY_AGE =
      Comparator.comparing((KvorumBackup backup) -> backup.known().completedAt().isEmpty() ? "~" : backup.known().completedAt())
          .thenComparing(Chains::revision).thenComparing(backup -> backup.getMetadata().getName());

  /** Where an artefact is: in one repository, under one key. */
  private record Place(Destination destination, String key, String id) {}

  private final List<KvorumBackup> withArtefact;
  private final Map<Place, KvorumBackup> byPlace = new HashMap<>();
  private final Map<Place, List<KvorumBackup>> byPrevious = new HashMap<>();

  public Chains(List<KvorumBackup> all) {
    this.withArtefact = all.stream().filter(backup -> backup.known().artefact() != null && backup.known().destination() != null)
        .filter(backup -> !Provenance.isRefuted(backup.known())).sorted(BY_AGE).toList();
    for (KvorumBackup backup : withArtefact) {
      Artefact artefact = backup.known().artefact();
      byPlace.putIfAbsent(place(backup, artefact.id()), backup);
      if (!artefact.previous().isEmpty()) {
        byPrevious.computeIfAbsent(place(backup, artefact.previous()), place -> new ArrayList<>()).add(backup);
      }
    }
  }

  private static Place place(KvorumBackup backup, String id) {
    return new Place(backup.known().destination(), backup.known().encryptionKeySecretRef(), id);
  }

  /** The last revision in it; 0 without an artefact. */
  public static long revision(KvorumBackup backup) {
    return backup.known().artefact() == null ? 0 : backup.known().artefact().toRevision();
  }

  /** It has an artefact that the operator has taken or found, that was not found wanting, and nobody deletes it. */
  public static boolean usable(KvorumBackup backup) {
    return backup.known().usable() && Provenance.isConfirmed(backup) && backup.getMetadata().getDeletionTimestamp() == null;
  }

  /** Returns the PVC that holds the backup's data, unless that is in a bucket. */
  public static Optional<String> claim(KvorumBackup backup) {
    return Optional.ofNullable(backup.known().destination()).map(Destination::pvc).map(pvc -> pvc.claimName());
  }

  /** The backup that this one builds on; empty for a full one, and when its object is gone. */
  public Optional<KvorumBackup> previous(KvorumBackup backup) {
    Artefact artefact = backup.known().artefact();
    return artefact == null || artefact.previous().isEmpty() ? Optional.empty() : Optional.ofNullable(byPlace.get(place(backup, artefact.previous())));
  }

  /** From the full one up to this one; empty when one of them is missing, was found wanting or is being deleted. */
  public List<KvorumBackup> upTo(KvorumBackup backup) {
    Deque<KvorumBackup> chain = new ArrayDeque<>();
    Set<String> seen = new HashSet<>();
    Optional<KvorumBackup> link = Optional.of(backup);
    while (link.isPresent() && seen.add(link.get().getMetadata().getName()) && usable(link.get())) {
      chain.addFirst(link.get());
      if (link.get().known().artefact().previous().isEmpty()) {
        return List.copyOf(chain);
      }
      link = previous(link.get());
    }
    return List.of();
  }

  /** Returns whether it is usable and builds on nothing that is damaged or loses its data. A base whose KvorumBackup is gone has kept its data. */
  public boolean isRestorable(KvorumBackup backup) {
    return usable(backup) && !inChain(backup, link -> !link.known().usable() || Removal.deletesData(link.known(), Condition.Status.TRUE));
  }

  /** The test holds for it or for a backup that it builds on. */
  boolean inChain(KvorumBackup backup, Predicate<KvorumBackup> test) {
    Set<String> seen = new HashSet<>();
    Optional<KvorumBackup> link = Optional.of(backup);
    while (link.isPresent() && seen.add(link.get().getMetadata().getName())) {
      if (test.test(link.get())) {
        return true;
      }
      link = previous(link.get());
    }
    return false;
  }

  /** Returns the bytes that a restore of this backup reads, as far as the KvorumBackups of its chain still exist. */
  public long restoredBytes(KvorumBackup backup) {
    List<KvorumBackup> chain = groups().stream().filter(group -> group.stream().anyMatch(one -> one.getMetadata().getName().equals(backup.getMetadata().getName())))
        .findFirst().orElse(List.of());
    return chain.stream().filter(one -> revision(one) <= revision(backup)).mapToLong(one -> one.known().artefact().sizeBytes()).sum();
  }

  /** Those that build directly on this one, those that are being deleted too. */
  public List<KvorumBackup> dependents(KvorumBackup backup) {
    Artefact artefact = backup.known().artefact();
    return artefact == null || backup.known().destination() == null ? List.of() : byPrevious.getOrDefault(place(backup, artefact.id()), List.of());
  }

  /** All that belong together, as sets, oldest first: what builds on what, usable or not; each backup with an artefact is in one of them. */
  public List<List<KvorumBackup>> groups() {
    return ChainRetention.chains(withArtefact, backup -> Stream.concat(dependents(backup).stream(), previous(backup).stream()).toList(), BY_AGE);
  }

  /** From the full one to the newest backup of this data in a repository; empty when there is none, or one of them is missing, wanting or being deleted. */
  public List<KvorumBackup> newest(Destination destination, String key, String clusterID) {
    // A Job builds on the newest backup in the repository, so an older chain is no alternative to an unusable one.
    return withArtefact.reversed().stream()
        .filter(backup -> Provenance.isConfirmed(backup) && destination.equals(backup.known().destination()) && key.equals(backup.known().encryptionKeySecretRef())
            && clusterID.equals(backup.known().artefact().clusterID()))
        .findFirst().map(this::upTo).orElse(List.of());
  }
}
