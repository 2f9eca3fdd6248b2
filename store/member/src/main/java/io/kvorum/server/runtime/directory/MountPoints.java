package io.kvorum.server.runtime.directory;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Recognises mount points, which cannot be renamed. */
final class MountPoints {
  private static final Path TABLE = Path.of("/proc/self/mounts");

  private MountPoints() {}

  /** Only the mount table shows a bind mount from the same file system. */
  static boolean contains(Path directory) throws IOException {
    Path real = directory.toRealPath();
    if (!Files.isReadable(TABLE)) {
      return !Files.getAttribute(real, "unix:dev")
          .equals(Files.getAttribute(real.resolve(".."), "unix:dev"));
    }
    String escaped =
        real.toString()
            .replace("\\", "\\134")
            .replace(" ", "\\040")
            .replace("\t", "\\011")
            .replace("\n", "\\012");
    return new String(Files.readAllBytes(TABLE), UTF_8).contains(" " + escaped + " ");
  }
}
