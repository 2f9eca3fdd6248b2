package io.kvorum.server.backup.repository;

import io.kvorum.server.backup.repository.BackupException.Reason;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Lists {@code backups/}, and checks each listing against what this process already knows. A
 * manifest counts as deleted only if a request for it alone does not find it either.
 */
final class ManifestListing {
  private static final int ATTEMPTS_MAX = 3;

  private final ObjectStore store;
  private final Set<String> expected = new HashSet<>();
  private boolean removedAny;
  private boolean lostAny;

  ManifestListing(ObjectStore store) {
    this.store = store;
  }

  List<StoredObject> read() throws IOException {
    for (int attempt = 1; ; attempt++) {
      List<StoredObject> listed =
          store.list(Manifests.PREFIX).stream().filter(Manifests::isManifest).toList();
      Set<String> omitted = new HashSet<>(expected);
      for (StoredObject object : listed) {
        omitted.remove(object.name());
        expected.add(object.name());
      }
      Optional<String> existing = firstExisting(new TreeSet<>(omitted));
      if (existing.isEmpty()) {
        return listed;
      }
      if (attempt == ATTEMPTS_MAX) {
        throw new BackupException(
            Reason.DESTINATION_UNAVAILABLE,
            store.uri(existing.get())
                + ": the listing is incomplete, because it lacks this file; check the storage and"
                + " any proxy, and run the command again");
      }
    }
  }

  private Optional<String> firstExisting(Set<String> names) throws IOException {
    for (String name : names) {
      if (store.find(name).isPresent()) {
        return Optional.of(name);
      }
      expected.remove(name);
      lostAny = true;
    }
    return Optional.empty();
  }

  /** Returns whether a manifest exists that no listing has shown. The next one must show it. */
  boolean discovers(String name) throws IOException {
    return !expected.contains(name) && store.find(name).isPresent() && expected.add(name);
  }

  /** Returns whether the last listing has shown a manifest. */
  boolean shows(String name) {
    return expected.contains(name);
  }

  int size() {
    return expected.size();
  }

  /** Notes that this process has deleted a manifest. */
  void removed(String name) {
    expected.remove(name);
    removedAny = true;
  }

  /** Returns whether the deletions of this process explain an empty listing. */
  boolean wasEmptiedHere() {
    return removedAny && !lostAny && expected.isEmpty();
  }
}
