package io.kvorum.server.maintenance;

import io.kvorum.files.CheckedFiles;
import io.kvorum.files.WriteGuard;
import io.kvorum.protocol.v1.Repairs;
import io.kvorum.server.base.ChecksummedFile;
import io.kvorum.server.logging.Log;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Stores the history of repairs as a {@link Repairs} message in a {@link ChecksummedFile}. The file
 * is on a disk that may be failing or full, so a failed write is only logged.
 */
record RepairHistoryFile(Path path, WriteGuard guard) {
  private static final Log LOG = Log.of(RepairHistoryFile.class);

  /** Returns an empty history if the file is missing or damaged. */
  Repairs read() throws IOException {
    Optional<byte[]> content = new ChecksummedFile(path).read();
    if (content.isEmpty() && CheckedFiles.exists(path)) {
      LOG.warn(
          "cannot read the history of repairs; earlier repairs are not counted",
          "file",
          path.toString(),
          "error",
          "the file is damaged");
    }
    return Repairs.parseFrom(content.orElse(new byte[0]));
  }

  void write(Repairs history) {
    try {
      guard.check();
      new ChecksummedFile(path).write(history.toByteArray());
    } catch (IOException failed) {
      LOG.warn(
          "cannot save the history of repairs; a restart will forget the latest ones",
          "file",
          path.toString(),
          "error",
          failed.toString());
    }
  }
}
