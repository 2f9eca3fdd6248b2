package io.kvorum.raft.log;

import java.io.IOException;

/** Intact files disagree about the log. That is no damage, so nothing is repaired or changed. */
public final class LogContradictionException extends IOException {
  LogContradictionException(String message) {
    super(message);
  }
}
