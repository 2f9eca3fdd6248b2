package io.kvorum.server.backup.repository;

import java.io.Serial;

/** The storage refuses to replace or delete an object because of a retention policy or a hold. */
public final class ObjectLockedException extends BackupException {
  @Serial private static final long serialVersionUID = 1;

  public ObjectLockedException(String message) {
    super(
        Reason.DESTINATION_UNAVAILABLE,
        message
            + "; the storage protects this object, so wait until that ends or choose another"
            + " destination");
  }
}
