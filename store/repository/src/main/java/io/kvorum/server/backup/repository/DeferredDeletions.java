package io.kvorum.server.backup.repository;

import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Remembers the backups that were to be deleted while the storage locked them. A marker is named by
 * the manifest's hash, because it may outlive the backup, whose id can then be used again.
 */
record DeferredDeletions(ObjectStore store) {
  private static final String PREFIX = "deferred/";

  void add(PublishedBackup backup) throws IOException {
    store.putUnlessLocked(PREFIX + backup.sha256(), Content.of(new byte[0]));
  }

  /** Returns the hashes of the marked manifests. */
  Set<String> read() throws IOException {
    return store.list(PREFIX).stream()
        .map(marker -> marker.name().substring(PREFIX.length()))
        .filter(ObjectNames::isHex)
        .collect(Collectors.toSet());
  }

  /** Returns the ids of the marked backups. */
  List<String> among(List<PublishedBackup> backups) throws IOException {
    Set<String> marked = read();
    return backups.stream()
        .filter(backup -> marked.contains(backup.sha256()))
        .map(PublishedBackup::id)
        .toList();
  }

  void remove(String sha256) throws IOException {
    store.deleteUnlessLocked(PREFIX + sha256);
  }
}
