package io.kvorum.server.apply;

/** A read needs the disk, on a thread that must not wait for it. It has had no effect. */
public final class NotInMemoryException extends RuntimeException {
  NotInMemoryException() {
    super("a record is not in the page cache", null, false, false);
  }
}
