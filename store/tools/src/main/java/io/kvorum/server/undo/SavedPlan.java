package io.kvorum.server.undo;

import io.kvorum.files.CheckedFiles;
import io.kvorum.server.cli.KeyRange;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.zip.CRC32;
import picocli.CommandLine.Option;

/** The changes of a run that is not atomic. After a compaction, they are the values' last copy. */
final class SavedPlan {
  @Option(names = "--plan", paramLabel = "FILE", description = "the changes of an interrupted run")
  Path file;

  private String prefix;

  /** Names the file after its run. Returns false if the given file is not of this run. */
  boolean bindTo(long clusterId, KeyRange target, long base) {
    CRC32 keys = new CRC32();
    keys.update(target.key().concat(target.end()).toByteArray());
    prefix = "kvorum-undo-%x-%x-%x-".formatted(clusterId, keys.getValue(), base);
    return file == null || String.valueOf(file.getFileName()).matches(prefix + "\\d+\\.plan");
  }

  boolean exists() throws IOException {
    return file != null && CheckedFiles.exists(file);
  }

  /** Moves a complete plan out of the directory that ends with the run. */
  Path keep(Path plan, Path directory) throws IOException {
    try (FileChannel written = FileChannel.open(plan, StandardOpenOption.WRITE)) {
      written.force(false);
    }
    file = exists() ? file : Files.createTempFile(directory, prefix, ".plan").toAbsolutePath();
    return Files.move(plan, file, StandardCopyOption.ATOMIC_MOVE);
  }

  void delete() throws IOException {
    if (file != null) {
      Files.deleteIfExists(file);
    }
  }
}
