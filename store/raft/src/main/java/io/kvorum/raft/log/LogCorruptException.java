package io.kvorum.raft.log;

import io.kvorum.files.FileErrors;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/** Bytes that were durable are damaged or missing. Opening a log throws this only if the member could not take part safely. */
public final class LogCorruptException extends IOException {
  private static final long serialVersionUID = 1L;
  private final transient Path file;
  private final long offset;

  public LogCorruptException(Path file, long offset, String what) {
    super("the log is damaged: file " + file + ", offset " + offset + ": " + what);
    this.file = file;
    this.offset = offset;
  }

  /** Explains the same finding in other words. */
  LogCorruptException(LogCorruptException found, String message) {
    super(message);
    this.file = found.file;
    this.offset = found.offset;
  }

  /** Describes a failure to read a file of the log as damage, or throws it if it proves none. */
  static LogCorruptException of(Path file, IOException failure) throws IOException {
    requireDamage(failure);
    return switch (failure) {
      case LogCorruptException corrupt -> corrupt;
      case NoSuchFileException _ -> new LogCorruptException(file, 0, "the file is missing");
      default -> new LogCorruptException(file, 0, "it cannot be read: " + failure);
    };
  }

  /** Throws a failure that proves no damage. */
  static void requireDamage(IOException failure) throws IOException {
    if (!(failure instanceof LogCorruptException)) {
      FileErrors.requireDamage(failure);
    }
  }

  /** The damaged or missing file. */
  public Path file() {
    return file;
  }

  /** Where in it, bytes from its beginning. */
  public long offset() {
    return offset;
  }
}
