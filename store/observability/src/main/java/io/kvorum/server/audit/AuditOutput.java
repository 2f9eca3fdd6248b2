package io.kvorum.server.audit;

import io.kvorum.files.CheckedFiles;
import io.kvorum.files.PrivateFiles;
import io.kvorum.server.config.AuditSettings;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;

/** Where the lines go. One thread calls it, and it may block. */
interface AuditOutput {
  /** Writes one line. After a failure, which may leave a part of a line, it begins a new line. */
  void write(byte[] line) throws IOException;

  /** Is called before each batch of lines. */
  default void refresh() {}

  /** Whether any number of refusals can be written without displacing changes. */
  default boolean separatesRefusals() {
    return false;
  }

  default void close() {}

  static AuditOutput open(AuditSettings settings) throws IOException {
    if (settings.path().equals("stdout")) {
      return new Stream(new FileOutputStream(FileDescriptor.out));
    }
    if (settings.path().equals("stderr")) {
      return new Stream(new FileOutputStream(FileDescriptor.err));
    }
    Path path = Path.of(settings.path());
    // A pipe or a device must not be renamed by a rotation.
    return CheckedFiles.exists(path) && !CheckedFiles.isRegularFile(path)
        ? new Stream(PrivateFiles.append(path))
        : new AuditFiles(path, settings.rotation());
  }

  /** A stream that stays open as long as the process runs. */
  final class Stream implements AuditOutput {
    private final OutputStream out;
    private boolean failed;

    Stream(OutputStream out) {
      this.out = out;
    }

    @Override
    public void write(byte[] line) throws IOException {
      if (failed) {
        out.write('\n');
      }
      failed = true;
      out.write(line);
      failed = false;
    }
  }
}
