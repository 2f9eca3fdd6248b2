package io.kvorum.server.backup.repository;

import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Optional;

/**
 * Object storage, which can lock objects and keep their versions. It is safe for several threads.
 */
public interface Bucket extends ObjectStore {
  /** Returns the object's lock, which may have ended. */
  Optional<ObjectLock> lock(String name) throws IOException;

  void extendLock(String name, ObjectLock lock) throws IOException;

  /** Returns the versions of all objects. Those of one object are ordered from old to new. */
  List<ObjectVersion> versions() throws IOException;

  InputStream openVersion(ObjectVersion version) throws IOException;

  @Override
  default int parallelRequests() {
    return 8;
  }
}
