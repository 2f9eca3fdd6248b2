package io.kvorum.operator.runtime.local;

import io.kvorum.client.TextFile;
import java.io.IOException;
import java.nio.file.Path;

/** Reads the files that {@code kvorum up} keeps in its data directory. */
final class StateFile {
  /** Kubernetes stores objects of up to 1.5 MiB. */
  static final int BYTES_MAX = 2 << 20;

  private StateFile() {}

  static String read(Path file) throws IOException {
    return TextFile.read(file, BYTES_MAX);
  }
}
