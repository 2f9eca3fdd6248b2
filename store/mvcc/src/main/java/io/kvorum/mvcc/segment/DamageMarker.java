package io.kvorum.mvcc.segment;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * An empty file that makes the next start verify all records. Without it, a large store would open
 * again after it has found damage, and its member would neither work nor be replaced.
 */
final class DamageMarker {
  private static final System.Logger LOG = System.getLogger(DamageMarker.class.getName());
  private static final String NAME = "DAMAGED";

  private DamageMarker() {}

  /** If the file is lost or cannot be written, the damage is found again after the start. */
  static void write(Path directory) {
    try {
      PrivateFiles.write(directory.resolve(NAME)).close();
    } catch (IOException e) {
      LOG.log(System.Logger.Level.WARNING, "cannot record the damage in " + directory, e);
    }
  }

  static boolean exists(Path directory) {
    return Files.exists(directory.resolve(NAME));
  }

  static void delete(Path directory) throws IOException {
    if (exists(directory)) {
      Files.delete(directory.resolve(NAME));
    }
  }
}
