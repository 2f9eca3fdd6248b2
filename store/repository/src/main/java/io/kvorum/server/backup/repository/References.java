package io.kvorum.server.backup.repository;

import io.kvorum.server.backup.repository.Repository.Listing;
import java.io.IOException;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Which objects are named by manifests.
 *
 * @param published by backups that are there
 * @param released by deleted backups, with the time at which the last of these was deleted
 * @param damaged manifests that cannot be read, by object, with the reason and the remedy
 */
record References(Set<String> published, Map<String, Instant> released, Map<String, String> damaged) {
  private static final String NOT_COLLECTED = "no files are deleted, because it is unknown which ones this manifest needs: ";

  /** Looks at the backups first: one that is being deleted is in one of the two lists then. */
  static References read(ObjectStore store, Manifests manifests) throws IOException {
    return read(store, manifests, Set.of(), Instant.MIN);
  }

  /** Reads them as if some backups had been deleted now. */
  static References read(ObjectStore store, Manifests manifests, Set<String> deleted, Instant now) throws IOException {
    Listing there = manifests.list();
    Map<String, String> damaged = new TreeMap<>();
    for (Map.Entry<String, String> each : there.damaged().entrySet()) {
      damaged.put(Manifests.object(each.getKey()), NOT_COLLECTED + each.getValue());
    }
    NameFilter filter = new NameFilter(store);
    Set<String> published = new HashSet<>();
    Map<String, Instant> released = new HashMap<>();
    for (PublishedBackup backup : there.backups()) {
      filter.forEach(manifests.objectsUnlessDeleted(backup), deleted.contains(backup.id()) ? name -> released.put(name, now) : published::add);
    }
    manifests
        .forEach(
            manifests.stored(Manifests.DELETED),
            _ -> "wait until its grace period is over, or remove this file",
            (copy, backup) -> filter.forEach(backup.manifest().objects(), name -> released.merge(name, copy.modified(), (a, b) -> a.isAfter(b) ? a : b)))
        .forEach((name, why) -> damaged.put(name, NOT_COLLECTED + why));
    return new References(published, released, damaged);
  }

  /**
   * Keeps manifests from filling the heap with the names of objects that do not exist. Dropping such a name is safe, because an object that is written later is protected by its age. The
   * listing that this needs is not worth its requests for a small repository.
   */
  private static final class NameFilter {
    private static final int UNFILTERED_MAX = 100_000;

    private final ObjectStore store;
    private final Set<String> existing = new HashSet<>();
    private long seen;

    NameFilter(ObjectStore store) {
      this.store = store;
    }

    synchronized void forEach(List<ObjectReference> objects, Consumer<String> names) throws IOException {
      if (seen <= UNFILTERED_MAX && seen + objects.size() > UNFILTERED_MAX) {
        for (Kind kind : Kind.values()) {
          store.list(kind.prefix()).forEach(object -> existing.add(object.name()));
        }
      }
      seen += objects.size();
      objects.stream().map(object -> object.kind().object(object.hex())).filter(name -> seen <= UNFILTERED_MAX || existing.contains(name)).forEach(names);
    }
  }

  /** Whether the object is named, or was written or named after that time. */
  boolean hold(StoredObject object, Instant since) {
    return published.contains(object.name()) || lastUse(object).isAfter(since);
  }

  /** Returns when the grace period of an object began, if no backup names it. */
  Instant lastUse(StoredObject object) {
    Instant deleted = released.getOrDefault(object.name(), Instant.MIN);
    return deleted.isAfter(object.modified()) ? deleted : object.modified();
  }
}
