package io.kvorum.server.undo;

import com.google.protobuf.ByteString;
import io.kvorum.files.CheckedFiles;
import io.kvorum.server.cli.KeyRange;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.zip.CRC32;
import picocli.CommandLine.Option;

/** The changes of a run that is not atomic. After a compaction, they are the values' last copy. */
final class SavedPlan {
  static final long ANY_REVISION = -1;

  @Option(names = "--plan", paramLabel = "FILE", description = "the changes of an interrupted run")
  Path file;

  private String prefix;
  private long base;
  private String request;

  /** Names the file after its run. Returns false if the given file is not of this run. */
  boolean bindTo(long clusterId, KeyRange target, long base) {
    this.base = base;
    prefix = "kvorum-undo-%x-%x-".formatted(clusterId, crc(target.key().concat(target.end())));
    String name = "%s%x-\\d+\\.plan".formatted(prefix, base);
    return file == null || String.valueOf(file.getFileName()).matches(name);
  }

  /**
   * Adopts the plan that an interrupted run of the same request has left, and returns the base
   * revision. Other users can write to the directory, so their files do not count.
   *
   * @param own a directory of this run beside the plans
   * @param revision that of the source, or {@link #ANY_REVISION}
   */
  long find(Path own, String description, long revision, boolean anyBase) throws IOException {
    request = "%010d".formatted(crc(ByteString.copyFromUtf8(description)));
    request += revision == ANY_REVISION ? "" : "%019d".formatted(revision);
    String glob = prefix + (anyBase ? "*" : Long.toHexString(base)) + "-" + request + "*.plan";
    try (var plans = Files.newDirectoryStream(own.toAbsolutePath().getParent(), glob)) {
      for (Path plan : plans) {
        if (file == null
            && Files.getOwner(plan, LinkOption.NOFOLLOW_LINKS).equals(Files.getOwner(own))
            && Files.size(plan) > 0) {
          file = plan;
          base = Long.parseLong(plan.getFileName().toString().split("-", -1)[4], 16);
        }
      }
    }
    return base;
  }

  private static long crc(ByteString bytes) {
    CRC32 crc = new CRC32();
    crc.update(bytes.toByteArray());
    return crc.getValue();
  }

  boolean exists() throws IOException {
    return file != null && CheckedFiles.exists(file);
  }

  /** Moves a complete plan out of the directory that ends with the run. */
  Path keep(Path plan, Path directory) throws IOException {
    try (FileChannel written = FileChannel.open(plan, StandardOpenOption.WRITE)) {
      written.force(false);
    }
    String name = "%s%x-%s".formatted(prefix, base, request);
    file = exists() ? file : Files.createTempFile(directory, name, ".plan").toAbsolutePath();
    return Files.move(plan, file, StandardCopyOption.ATOMIC_MOVE);
  }

  void delete() throws IOException {
    if (file != null) {
      Files.deleteIfExists(file);
    }
  }
}
