package io.kvorum.server.maintenance;

import io.kvorum.protocol.v1.Repairs;
import io.kvorum.server.base.ChecksummedFile;
import io.kvorum.server.logging.Log;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/**
 * Stores the history of repairs as a {@link Repairs} message in a {@link ChecksummedFile}. The file
 * is on a disk that may be failing or full, so a failure is only logged.
 */
record RepairHistoryFile(Path path) {
  private static final Log LOG = Log.of(RepairHistoryFile.class);

  /** Returns an empty history if the file is missing or unusable. */
  Repairs read() {
    try {
      return Repairs.parseFrom(new ChecksummedFile(path).read());
    } catch (NoSuchFileException noRepairYet) {
      return Repairs.getDefaultInstance();
    } catch (IOException unusable) {
      LOG.warn(
          "cannot read the history of repairs; earlier repairs are not counted",
          "file",
          path.toString(),
          "error",
          unusable.toString());
      return Repairs.getDefaultInstance();
    }
  }

  void write(Repairs history) {
    try {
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
