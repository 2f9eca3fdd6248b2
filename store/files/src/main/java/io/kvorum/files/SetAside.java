package io.kvorum.files;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.InstantSource;

/** Keeps the files that a repair replaces, in the subdirectory {@code set-aside}. */
public final class SetAside {
  public static final String NAME = "set-aside";

  private final Path directory;
  private final InstantSource clock;

  /** The files that are set aside must be on the file system of {@code parent}. */
  public SetAside(Path parent, InstantSource clock) {
    this.directory = parent.resolve(NAME);
    this.clock = clock;
  }

  /** Moves a file here, if it exists. The caller fsyncs the directory that held it. */
  public void move(Path file) throws IOException {
    if (CheckedFiles.exists(file)) {
      Files.createDirectories(
          directory,
          PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
      Path kept = directory.resolve(clock.millis() + "-" + file.getFileName());
      Files.move(file, kept, StandardCopyOption.ATOMIC_MOVE);
    }
  }
}
