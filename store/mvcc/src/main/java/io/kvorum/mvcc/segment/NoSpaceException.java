package io.kvorum.mvcc.segment;

import java.io.IOException;

/** The disk is full. Nothing was lost: the same call succeeds once there is space again. */
public final class NoSpaceException extends IOException {
  private static final long serialVersionUID = 1L;

  private final long missingBytes;

  NoSpaceException(String message) {
    this(message, 1);
  }

  NoSpaceException(String message, long missingBytes) {
    super(message);
    this.missingBytes = missingBytes;
  }

  /** The call needs at least this many more free bytes. */
  public long missingBytes() {
    return missingBytes;
  }

  /** The same failure, as a NoSpaceException if the system's message says so (Java gives no code). */
  static IOException from(IOException e) {
    String message = e.getMessage();
    boolean full = message != null && (message.contains("No space left") || message.contains("Disk quota exceeded"));
    if (!full || e instanceof NoSpaceException) {
      return e;
    }
    NoSpaceException typed = new NoSpaceException(message);
    typed.initCause(e);
    return typed;
  }
}
