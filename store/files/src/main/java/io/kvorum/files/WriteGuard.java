package io.kvorum.files;

import java.io.IOException;

/**
 * Keeps a process from writing into a directory that has replaced the one that it locked. Call it
 * before creating, renaming, deleting or opening a file for writing, and before taking a missing
 * file for damage. A write through an open descriptor needs no check.
 */
@FunctionalInterface
public interface WriteGuard {
  /** For a private directory, which nobody replaces. */
  WriteGuard NONE = () -> {};

  /**
   * @throws ReplacedException if the path no longer leads to the locked directory
   * @throws IOException if that cannot be told now
   */
  void check() throws IOException;

  /** A locked directory was moved, deleted, unmounted or replaced. This is never damage. */
  final class ReplacedException extends IOException {
    public ReplacedException(String message) {
      super(message);
    }
  }
}
