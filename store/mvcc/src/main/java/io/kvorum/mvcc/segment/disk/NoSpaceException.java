package io.kvorum.mvcc.segment.disk;

import io.kvorum.files.FileErrors;
import java.io.IOException;

/** The disk is full. Nothing was lost: the same call succeeds once there is space again. */
public final class NoSpaceException extends IOException implements FileErrors.DiskFull {
  private static final long serialVersionUID = 1L;

  private final long missingBytes;

  public NoSpaceException(String message) {
    this(message, 1);
  }

  public NoSpaceException(String message, long missingBytes) {
    super(message);
    this.missingBytes = missingBytes;
  }

  /** The call needs at least this many more free bytes. */
  public long missingBytes() {
    return missingBytes;
  }

  /** The same failure, as a NoSpaceException if it stands for a full disk. */
  public static IOException from(IOException e) {
    if (!FileErrors.isDiskFull(e) || e instanceof NoSpaceException) {
      return e;
    }
    NoSpaceException typed = new NoSpaceException(e.getMessage());
    typed.initCause(e);
    return typed;
  }
}
