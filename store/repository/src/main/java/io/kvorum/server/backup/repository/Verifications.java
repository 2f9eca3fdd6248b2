package io.kvorum.server.backup.repository;

import java.io.IOException;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Remembers the results of scheduled verifications, as empty objects that are named by the hash of
 * the manifest. All hosts that share a destination see them, and older releases ignore them.
 */
record Verifications(ObjectStore store) {
  private static final String PASSED = "verified/";
  private static final String FAILED = "mismatched/";

  void add(PublishedBackup backup, boolean passed) throws IOException {
    store.putUnlessLocked((passed ? PASSED : FAILED) + backup.sha256(), Content.of(new byte[0]));
  }

  /** Returns when backups passed, by the hash of the manifest. */
  Map<String, Instant> passed() throws IOException {
    return read(PASSED);
  }

  /** Returns the hashes of the manifests whose restored content differed from the member's. */
  Set<String> failed() throws IOException {
    return read(FAILED).keySet();
  }

  private Map<String, Instant> read(String prefix) throws IOException {
    Map<String, Instant> times = new HashMap<>();
    for (StoredObject marker : store.list(prefix)) {
      String hash = marker.name().substring(prefix.length());
      if (ObjectNames.isHex(hash)) {
        times.put(hash, marker.modified());
      }
    }
    return times;
  }

  /** The markers are read first, so that those of a backup that is published meanwhile stay. */
  void forgetDeleted(Manifests manifests) throws IOException {
    for (String prefix : List.of(PASSED, FAILED)) {
      Set<String> marked = read(prefix).keySet();
      if (!marked.isEmpty()) {
        marked.removeAll(
            manifests.list().backups().stream()
                .map(PublishedBackup::sha256)
                .collect(Collectors.toSet()));
        ParallelRequests.forEach(store, marked, hash -> store.deleteUnlessLocked(prefix + hash));
      }
    }
  }
}
