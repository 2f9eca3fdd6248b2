package io.kvorum.server.backup.repository;

/**
 * A backup that is in a repository.
 *
 * @param sha256 of its manifest as stored, hexadecimal: what a delta names it by
 * @param uri of its manifest
 */
public record PublishedBackup(BackupManifest manifest, String sha256, String uri) {
  /** Ends the id of a closing delta. Older releases prune such an id as one of the timer. */
  public static final String CLOSING = "run-0000";

  /** Returns whether a full backup has taken this delta to close the previous chain. */
  public boolean isClosing() {
    return manifest.previous().isPresent() && id().endsWith("Z-" + CLOSING);
  }

  boolean isOfTimer() {
    return id().contains("Z-run-");
  }

  public String id() {
    return manifest.id();
  }

  /** Compares the hashes of the manifests, because comparing the entries may read both again. */
  @Override
  public boolean equals(Object other) {
    return other instanceof PublishedBackup backup
        && sha256.equals(backup.sha256)
        && uri.equals(backup.uri)
        && id().equals(backup.id());
  }

  @Override
  public int hashCode() {
    return sha256.hashCode();
  }
}
