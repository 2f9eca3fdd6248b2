package io.kvorum.server.backup.repository;

import io.kvorum.server.backup.repository.BackupManifest.Previous;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Finds the backups that cannot be restored. It lists the repository once and reads no content, so
 * it sees altered content of the right size only after a verification or a restore has noted it.
 */
final class BrokenBackups {
  private final ObjectStore store;
  private final Manifests manifests;
  private final Damage damage;
  private final boolean encrypted;
  private final boolean archivedIsBroken;
  private final Set<String> mismatched;
  private final Map<String, StoredObject> stored = new HashMap<>();

  /** The caller lists the manifests first, because a backup's files are older than its manifest. */
  BrokenBackups(ObjectStore store, Manifests manifests, boolean encrypted, boolean archivedIsBroken)
      throws IOException {
    this.store = store;
    this.manifests = manifests;
    this.damage = new Damage(store);
    this.encrypted = encrypted;
    this.archivedIsBroken = archivedIsBroken;
    this.mismatched = new Verifications(store).failed();
    for (Kind kind : Kind.values()) {
      store.list(kind.prefix()).forEach(object -> stored.put(object.name(), object));
    }
  }

  /** Returns the reasons by id. The list must have all backups that its deltas depend on. */
  Map<String, Defect> among(List<PublishedBackup> backups) throws IOException {
    Map<Previous, PublishedBackup> byLink = new HashMap<>();
    backups.forEach(backup -> byLink.put(new Previous(backup.id(), backup.sha256()), backup));
    Map<String, Optional<Defect>> problems = new HashMap<>();
    Map<String, Defect> broken = new HashMap<>();
    for (PublishedBackup last : backups) {
      // A link contains the hash of the previous manifest, so links cannot form a cycle.
      Deque<PublishedBackup> path = new ArrayDeque<>();
      for (PublishedBackup at = last;
          at != null && !problems.containsKey(at.id());
          at = at.manifest().previous().map(byLink::get).orElse(null)) {
        path.addFirst(at);
      }
      for (PublishedBackup backup : path) {
        Optional<Previous> previous = backup.manifest().previous();
        Optional<Defect> problem;
        if (previous.isPresent() && !byLink.containsKey(previous.get())) {
          problem =
              Optional.of(
                  new Defect(
                      "the manifest of backup " + previous.get().id() + " is missing or damaged",
                      true));
        } else {
          problem = previous.flatMap(link -> problems.get(link.id()));
        }
        problem = problem.isPresent() ? problem : ownProblem(backup);
        problems.put(backup.id(), problem);
        problem.ifPresent(why -> broken.put(backup.id(), why));
      }
    }
    return broken;
  }

  private Optional<Defect> ownProblem(PublishedBackup backup) throws IOException {
    for (ObjectReference object : manifests.objectsUnlessDeleted(backup)) {
      String name = object.kind().object(object.hex());
      if (!stored.containsKey(name)) {
        // A listing alone does not prove an absence.
        store.find(name).ifPresent(unlisted -> stored.put(name, unlisted));
      }
      StoredObject found = stored.get(name);
      long expected = encrypted ? Frames.stored(object.objectBytes()) : object.objectBytes();
      String file = "the file " + name + " of backup " + backup.id();
      if (found == null) {
        return Optional.of(new Defect(file + " is missing", true));
      }
      if (found.bytes() != expected) {
        return Optional.of(
            new Defect(file + " has " + found.bytes() + " bytes instead of " + expected, false));
      }
      if (archivedIsBroken && found.archived()) {
        return Optional.of(new Defect(file + " is archived", false));
      }
      if (damage.isNoted(name)) {
        return Optional.of(new Defect(file + " is damaged", false));
      }
    }
    return mismatched.contains(backup.sha256())
        ? Optional.of(new Defect("backup " + backup.id() + " has failed its verification", false))
        : Optional.empty();
  }
}
