package io.kvorum.server.undo;

import io.kvorum.server.cli.CommandContext;
import java.io.IOException;

/** The sources do not reach far enough back. Nothing has been printed or written yet. */
final class TooOldException extends IOException {
  /** Asks kubectl kvorum to repeat the command with the cluster's backups. */
  static final int EXIT_CODE = 75;

  private static final long serialVersionUID = 1L;

  TooOldException(String message) {
    super(message);
  }

  static boolean callerHasBackups(CommandContext shell) {
    return shell.environment().containsKey("KVORUM_UNDO_HAS_BACKUPS");
  }
}
