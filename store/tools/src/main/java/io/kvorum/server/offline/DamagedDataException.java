package io.kvorum.server.offline;

import java.io.IOException;

/** Damage has destroyed data that an offline command needs. */
final class DamagedDataException extends IOException {
  private static final long serialVersionUID = 1L;

  DamagedDataException(String message) {
    super(message);
  }
}
