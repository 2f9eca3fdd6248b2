package io.kvorum.server.undo;

import io.kvorum.files.CheckedFiles;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import picocli.CommandLine.Option;

/** The changes of a run that is not atomic. After a compaction, they are the values' last copy. */
final class KeptPlan {
  @Option(names = "--plan", paramLabel = "FILE", description = "the changes of an interrupted run")
  Path file;

  /** The file will be replaced and deleted, so it must have a name that {@link #keep} gives. */
  boolean isForeign() {
    return file != null && !String.valueOf(file.getFileName()).matches("kvorum-undo-\\d+\\.plan");
  }

  boolean exists() throws IOException {
    return file != null && CheckedFiles.exists(file);
  }

  /** Moves a complete plan out of the directory that ends with the run. */
  Path keep(Path plan, Path directory) throws IOException {
    try (FileChannel written = FileChannel.open(plan, StandardOpenOption.WRITE)) {
      written.force(false);
    }
    file =
        exists() ? file : Files.createTempFile(directory, "kvorum-undo-", ".plan").toAbsolutePath();
    return Files.move(plan, file, StandardCopyOption.ATOMIC_MOVE);
  }

  void delete() throws IOException {
    if (file != null) {
      Files.deleteIfExists(file);
    }
  }
}
