package io.kvorum.server.backup.repository;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Protects the files of backups whose manifests were moved away or are not mounted.
 *
 * <ol>
 *   <li>A backup lists its files in {@code published/} after it has written its manifest, and a
 *       deletion removes that list first. A list without a manifest holds its files.
 *   <li>Each full backup and each collection writes the lists that are missing. Until then, an
 *       empty {@code backups/} is implausible beside a state file, which a full backup uploads
 *       last.
 *   <li>All files are then held, unless the manifests of deleted backups explain each of them.
 *   <li>A new backup would hide the evidence, so it first writes the names of these files to {@code
 *       held/}.
 *   <li>A list ends when manifests name all its files again, or when the user gives them up.
 * </ol>
 */
record MissingManifests(ObjectStore store, Manifests manifests) {
  private static final String PREFIX = "held/";
  private static final String PUBLISHED = "published/";
  private static final String UNLISTED =
      "cannot write the lists that protect a backup's files if its manifest goes missing; the next"
          + " full backup or prune tries again: ";

  void afterPublishing(BackupManifest manifest, Consumer<String> warnings) {
    try {
      writeList(manifest);
    } catch (IOException failure) {
      // The backup is complete, so a disk that has just become full must not fail it.
      warnings.accept(UNLISTED + failure.getMessage());
    }
    if (manifest.previous().isEmpty()) {
      completeLists(warnings);
    }
  }

  private void writeList(BackupManifest manifest) throws IOException {
    byte[] names = String.join("\n", Manifests.sizes(manifest).keySet()).getBytes(UTF_8);
    store.putUnlessLocked(PUBLISHED + manifest.id(), Content.of(names));
  }

  void beforeDeleting(String id) throws IOException {
    store.deleteUnlessLocked(PUBLISHED + id);
  }

  /**
   * Returns when each list was written, by the id of its backup. Call it before anything else is
   * listed, or a concurrent backup would seem to be missing.
   */
  Map<String, Instant> published() throws IOException {
    Map<String, Instant> times = new TreeMap<>();
    store
        .list(PUBLISHED)
        .forEach(list -> times.put(list.name().substring(PUBLISHED.length()), list.modified()));
    times.keySet().removeIf(id -> !ObjectNames.isBackupId(id));
    return times;
  }

  /** Writes the lists that an early release, a crash or a full disk has left out. */
  void completeLists(Consumer<String> warnings) {
    try {
      Set<String> listed = published().keySet();
      List<PublishedBackup> unlisted = new ArrayList<>(manifests.list().backups());
      unlisted.removeIf(backup -> listed.contains(backup.id()));
      if (!unlisted.isEmpty()) {
        Set<String> beingDeleted = Set.copyOf(new DeferredDeletions(store).among(unlisted));
        unlisted.removeIf(backup -> beingDeleted.contains(backup.id()));
        ParallelRequests.forEach(store, unlisted, this::writeLateList);
      }
    } catch (IOException | UncheckedIOException failure) {
      // A full disk must fail neither a complete backup nor a prune.
      warnings.accept(UNLISTED + failure.getMessage());
    }
  }

  private void writeLateList(PublishedBackup backup) throws IOException {
    writeList(backup.manifest());
    // Another process may have deleted the backup meanwhile.
    if (store.find(Manifests.object(backup.id())).isEmpty()) {
      beforeDeleting(backup.id());
    }
  }

  /**
   * Call it before a full backup is published.
   *
   * @param added the files that this run has created
   */
  void holdBefore(BackupManifest full, Set<String> added) throws IOException {
    if (!manifests.stored(Manifests.PREFIX).isEmpty()) {
      return;
    }
    List<StoredObject> earlier =
        Retention.content(store).stream().filter(object -> !added.contains(object.name())).toList();
    if (!hasState(earlier)) {
      return;
    }
    Set<String> unexplained = unexplained(earlier, References.read(store, manifests));
    if (!Manifests.sizes(full).keySet().containsAll(unexplained)) {
      byte[] names =
          earlier.stream()
              .map(StoredObject::name)
              .collect(Collectors.joining("\n"))
              .getBytes(UTF_8);
      store.putUnlessLocked(
          PREFIX + HexFormat.of().formatHex(DigestStream.sha256().digest(names)),
          Content.of(names));
    }
  }

  /** Returns the names of the files that must stay, and removes the lists that have ended. */
  Set<String> held(
      List<String> publishedIds, List<StoredObject> objects, References references, boolean dryRun)
      throws IOException {
    Set<String> unexplained = unexplained(objects, references);
    Set<String> held = new HashSet<>();
    if (references.published().isEmpty()
        && !manifests.listing().wasEmptiedHere()
        && hasState(objects)
        && !unexplained.isEmpty()) {
      objects.stream()
          .filter(object -> !isAbandoned(object))
          .forEach(object -> held.add(object.name()));
    }
    for (String list : lists(publishedIds)) {
      List<String> names =
          new String(manifests.document(list).orElse(new byte[0]), UTF_8).lines().toList();
      if (names.stream().anyMatch(unexplained::contains)) {
        held.addAll(names);
      } else if (!dryRun) {
        store.deleteUnlessLocked(list);
      }
    }
    return held;
  }

  /** Call it before a deletion, which may leave no trace of the manifests that have come back. */
  void removeEndedLists() throws IOException {
    if (!lists(List.of()).isEmpty()) {
      held(List.of(), Retention.content(store), References.read(store, manifests), false);
    }
  }

  void forget(List<String> publishedIds) throws IOException {
    ParallelRequests.forEach(store, lists(publishedIds), store::deleteUnlessLocked);
  }

  ContentCorruptException refusal() {
    return new ContentCorruptException(
        store.uri(Manifests.PREFIX),
        "the manifests of some backups are missing from this directory, so their files are not"
            + " deleted. Mount it, or put them back. If those backups were never completed or are"
            + " lost, run: "
            + manifests.command("prune --forget-missing --keep-for=99999d"));
  }

  private List<String> lists(List<String> publishedIds) throws IOException {
    List<String> lists = new ArrayList<>();
    store.list(PREFIX).stream()
        .map(StoredObject::name)
        .filter(name -> ObjectNames.isHex(name.substring(PREFIX.length())))
        .forEach(lists::add);
    for (String id : publishedIds) {
      if (!manifests.listing().shows(Manifests.object(id))) {
        lists.add(PUBLISHED + id);
      }
    }
    return lists;
  }

  /** Returns whether these files show that a full backup has uploaded everything. */
  static boolean hasState(List<StoredObject> objects) {
    return objects.stream()
        .anyMatch(object -> object.name().startsWith(Kind.STATE.prefix()) && !isAbandoned(object));
  }

  private static Set<String> unexplained(List<StoredObject> objects, References references) {
    return objects.stream()
        .filter(object -> !isAbandoned(object))
        .map(StoredObject::name)
        .filter(name ->
            !references.published().contains(name) && !references.released().containsKey(name))
        .collect(Collectors.toSet());
  }

  private static boolean isAbandoned(StoredObject object) {
    return object.modified().equals(Repository.ABANDONED);
  }
}
