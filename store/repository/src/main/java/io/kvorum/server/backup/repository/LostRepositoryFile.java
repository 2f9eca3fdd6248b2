package io.kvorum.server.backup.repository;

import io.kvorum.server.backup.repository.BackupException.Reason;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/**
 * Derives {@code repository.json} from the newest manifests. It is the oldest file of a repository,
 * so it is the first one that a deletion by age removes. No backup depends on the repository's id.
 */
final class LostRepositoryFile {
  private LostRepositoryFile() {}

  /**
   * Returns the file, or empty if no manifest is readable. If the backups are encrypted and there
   * is no key, the result accepts no key and must not be stored.
   *
   * @throws BackupException {@code WRONG_KEY} if the backups were written with another key
   */
  static Optional<RepositoryFile> derive(
      ObjectStore store, Optional<EncryptionKey> key, Settings settings) throws IOException {
    Manifests manifests = new Manifests(store, Optional.empty(), settings);
    List<PublishedBackup> backups = manifests.recent().backups();
    if (backups.isEmpty()) {
      return Optional.empty();
    }
    String newest = backups.getLast().id();
    Optional<EncryptionKey> used = Optional.empty();
    if (manifests.isAuthenticated(newest)) {
      if (key.isPresent()) {
        try {
          new Manifests(store, key, settings).require(newest);
        } catch (ContentCorruptException other) {
          throw new BackupException(
              Reason.WRONG_KEY, "the encryption key does not belong to this repository", other);
        }
      }
      byte[] unknown = new byte[EncryptionKey.BYTES];
      settings.random().nextBytes(unknown);
      used = Optional.of(key.orElseGet(() -> new EncryptionKey(unknown)));
    }
    boolean compressed =
        backups.stream().anyMatch(backup -> backup.manifest().hasCompressedObjects());
    return Optional.of(
        RepositoryFile.create(used, compressed, settings.random(), settings.clock().instant()));
  }
}
