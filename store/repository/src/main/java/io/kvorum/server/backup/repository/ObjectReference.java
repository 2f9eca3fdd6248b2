package io.kvorum.server.backup.repository;

/** A manifest's entry for one object. */
public sealed interface ObjectReference
    permits BackupManifest.Segment, BackupManifest.LogChunk, BackupManifest.State {
  Kind kind();

  /** The object's name, which is the hash of what it holds after any compression. */
  String hex();

  /** The size of the content. */
  long bytes();

  /** The size after compression and before encryption, or 0 if the object is not compressed. */
  long compressedBytes();

  default boolean isCompressed() {
    return compressedBytes() > 0;
  }

  /** The size of the object before encryption. */
  default long objectBytes() {
    return isCompressed() ? compressedBytes() : bytes();
  }
}
