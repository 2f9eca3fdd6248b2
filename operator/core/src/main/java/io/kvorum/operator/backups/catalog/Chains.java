package io.kvorum.operator.backups.catalog;

import io.kvorum.client.retention.ChainRetention;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.BackupSpec.Destination;
import io.kvorum.operator.crd.Condition;
import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumBackupStatus;
import io.kvorum.operator.crd.KvorumBackupStatus.Artefact;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** How artefacts build on each other: a full one, and deltas each of which needs the one before. Made of all backups of a namespace at one moment. */
public final class Chains {
  /** By the end of the run, then by the last revision, then by name; runs without an end come last. */
  public static final Comparator<KvorumBackup> BY_AGE =
      Comparator.comparing(Chains::end)
          .thenComparing(Chains::revision).thenComparing(backup -> backup.getMetadata().getName());

  /** Where an artefact is: in one repository, under one key. */
  private record Place(Destination destination, String key, String id) {}

  private final List<KvorumBackup> withArtefact;
  private final Map<Place, KvorumBackup> byPlace = new HashMap<>();
  private final Map<Place, List<KvorumBackup>> byPrevious = new HashMap<>();

  public Chains(List<KvorumBackup> all) {
    this.withArtefact = inLogOrder(all.stream().filter(backup -> backup.known().artefact() != null && backup.known().destination() != null)
        .filter(backup -> !Provenance.isRefuted(backup.known())).sorted(BY_AGE).toList());
    withArtefact.forEach(backup -> byPlace.putIfAbsent(place(backup, backup.known().artefact().id()), backup));
    // Usually the newest record has the only missing link, so that no other one is parsed.
    Set<Place> missing = withArtefact.stream().filter(backup -> !backup.known().artefact().previous().isEmpty() && previous(backup).isEmpty())
        .map(backup -> place(backup, backup.known().artefact().previous())).collect(Collectors.toCollection(HashSet::new));
    for (int i = withArtefact.size() - 1; i >= 0 && !missing.isEmpty(); i--) {
      KvorumBackup base = withArtefact.get(i);
      RecordedDeltas.of(base).links().stream().map(id -> place(base, id)).filter(missing::remove).forEach(link -> byPlace.put(link, base));
    }
    for (KvorumBackup backup : withArtefact) {
      previous(backup).ifPresent(base -> byPrevious.computeIfAbsent(place(base, base.known().artefact().id()), _ -> new ArrayList<>()).add(backup));
    }
  }

  /**
   * Reorders the backups of each history among themselves by their revisions, whatever the clocks said. The cluster's UID is a part of the history, because
   * restored volumes keep the cluster id and return to an earlier revision.
   */
  public static List<KvorumBackup> inLogOrder(List<KvorumBackup> byTime) {
    Predicate<KvorumBackup> hasLog = backup -> backup.known().artefact() != null && !backup.known().clusterUID().isEmpty();
    Function<KvorumBackup, String> history = backup -> backup.known().clusterUID() + backup.known().artefact().clusterID();
    Map<String, Deque<KvorumBackup>> histories =
        byTime.stream().filter(hasLog).sorted(Comparator.comparingLong(Chains::revision)).collect(Collectors.groupingBy(history, Collectors.toCollection(ArrayDeque::new)));
    return byTime.stream().map(backup -> hasLog.test(backup) ? histories.get(history.apply(backup)).remove() : backup).toList();
  }

  /** Returns the backups with an artefact, oldest first. */
  List<KvorumBackup> all() {
    return withArtefact;
  }

  /** Returns the backups with the same repository, key and cluster id, oldest first. */
  public List<KvorumBackup> sameData(KvorumBackup backup) {
    Place wanted = place(backup, backup.known().artefact().clusterID());
    return withArtefact.stream().filter(one -> place(one, one.known().artefact().clusterID()).equals(wanted)).toList();
  }

  /** Returns these backups and what builds on them, each once, and stops at those that fail the test. */
  List<KvorumBackup> descendants(List<KvorumBackup> from, Predicate<KvorumBackup> test) {
    Map<String, KvorumBackup> found = new LinkedHashMap<>();
    for (Deque<KvorumBackup> open = new ArrayDeque<>(from); !open.isEmpty(); ) {
      KvorumBackup backup = open.remove();
      if (test.test(backup) && found.putIfAbsent(backup.getMetadata().getName(), backup) == null) {
        open.addAll(dependents(backup));
      }
    }
    return List.copyOf(found.values());
  }

  /** Returns the ids that these backups build on. */
  public static Set<String> builtOn(List<KvorumBackup> backups) {
    return backups.stream().map(backup -> backup.known().artefact()).filter(Objects::nonNull).map(Artefact::previous).collect(Collectors.toSet());
  }

  /** Returns a test for the backups whose {@link #upTo} is not empty. */
  Predicate<KvorumBackup> complete() {
    return among(descendants(withArtefact.stream().filter(backup -> backup.known().artefact().previous().isEmpty()).toList(), Chains::usable));
  }

  /** Returns a test for the names of these backups. */
  public static Predicate<KvorumBackup> among(List<KvorumBackup> backups) {
    Set<String> names = backups.stream().map(backup -> backup.getMetadata().getName()).collect(Collectors.toSet());
    return backup -> names.contains(backup.getMetadata().getName());
  }

  /** A run cannot end before the API server has created it, so such a time is that of a wrong clock. */
  private static String end(KvorumBackup backup) {
    String completed = backup.known().completedAt();
    String created = Api.orEmpty(backup.getMetadata().getCreationTimestamp());
    return completed.isEmpty() ? "~" : completed.compareTo(created) < 0 && !backup.known().clusterUID().isEmpty() ? created : completed;
  }

  private static Place place(KvorumBackup backup, String id) {
    return new Place(backup.known().destination(), backup.known().encryptionKeySecretRef(), id);
  }

  /** The last revision in it; 0 without an artefact. */
  public static long revision(KvorumBackup backup) {
    Artefact artefact = backup.known().artefact();
    return artefact == null ? 0 : artefact.toRevision();
  }

  /** It has an artefact that the operator has taken or found, that was not found wanting, and nobody deletes it. */
  public static boolean usable(KvorumBackup backup) {
    return backup.known().usable() && Provenance.isConfirmed(backup) && backup.getMetadata().getDeletionTimestamp() == null;
  }

  /** Returns the PVC that holds the backup's data, unless that is in a bucket. */
  public static Optional<String> claim(KvorumBackup backup) {
    return Optional.ofNullable(backup.known().destination()).map(Destination::pvc).map(pvc -> pvc.claimName());
  }

  /** The backup that this one builds on, or that has recorded it; empty for a full one, and when its object is gone. */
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

  /** Returns a test for usable backups that build on nothing that is damaged or loses its data. A base whose KvorumBackup is gone has kept its data. */
  public Predicate<KvorumBackup> restorable() {
    return inChain(link -> !link.known().usable() || deletesData(link.known(), Condition.Status.TRUE)).negate().and(Chains::usable);
  }

  /** Extends the test to the backups that build on one that passes it. */
  Predicate<KvorumBackup> inChain(Predicate<KvorumBackup> test) {
    return test.or(among(descendants(withArtefact.stream().filter(test).toList(), _ -> true)));
  }

  /** Returns the bytes that a restore of this backup reads, as far as the KvorumBackups of its chain still exist. */
  public long restoredBytes(KvorumBackup backup) {
    List<KvorumBackup> chain = groups().stream().filter(group -> group.stream().anyMatch(one -> one.getMetadata().getName().equals(backup.getMetadata().getName())))
        .findFirst().orElse(List.of());
    return chain.stream().filter(one -> revision(one) <= revision(backup))
        .mapToLong(one -> one.known().artefact().sizeBytes() + (revision(one) < revision(backup) ? RecordedDeltas.of(one).bytes() : 0)).sum();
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

  /** The condition DeletesData has this value. */
  public static boolean deletesData(KvorumBackupStatus status, Condition.Status value) {
    return status.condition(KvorumBackupStatus.DELETES_DATA).filter(condition -> condition.status() == value).isPresent();
  }
}
