package io.kvorum.server.backup.repository;

import java.time.Instant;

/**
 * An object that is there.
 *
 * @param name relative to the place
 * @param bytes as stored, so with the frames of the encryption
 * @param modified when it was written, by the clock of the place
 * @param archived whether it is in a tier from which it must be retrieved before it can be read
 */
public record StoredObject(String name, long bytes, Instant modified, boolean archived) {
  public StoredObject(String name, long bytes, Instant modified) {
    this(name, bytes, modified, false);
  }
}
