package io.kvorum.server.audit;

import io.kvorum.server.logging.Log;
import io.kvorum.server.logging.RotatingFile;
import io.kvorum.server.logging.Rotation;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Clock;
import java.util.Objects;

/** A rotating file that is opened again after a failure, and when it was moved or deleted. */
final class AuditFile implements AuditOutput {
  private static final Log LOG = Log.of(AuditFile.class);

  private final Path path;
  private final Rotation rotation;

  /** Null while the file is closed. */
  private RotatingFile out;

  private Object openedFile;

  AuditFile(Path path, Rotation rotation) throws IOException {
    this.path = path;
    this.rotation = rotation;
    open();
  }

  @Override
  public void write(byte[] line) throws IOException {
    try {
      if (out == null) {
        open();
      }
      out.write(line);
    } catch (IOException e) {
      close();
      throw e;
    }
  }

  @Override
  public void refresh() {
    try {
      if (!Objects.equals(openedFile, currentFile())) {
        close();
      }
    } catch (IOException gone) {
      close();
    }
  }

  @Override
  public void close() {
    if (out != null) {
      try {
        out.close();
      } catch (IOException e) {
        LOG.warn("cannot close the audit log", "path", path, "error", e.toString());
      }
      out = null;
    }
  }

  private void open() throws IOException {
    out = new RotatingFile(path, rotation, Clock.systemUTC());
    openedFile = currentFile();
    if (endsInsideLine()) {
      out.write('\n');
    }
  }

  private Object currentFile() throws IOException {
    return Files.readAttributes(path, BasicFileAttributes.class).fileKey();
  }

  /** A full disk or a power failure can leave the beginning of a line. */
  private boolean endsInsideLine() throws IOException {
    long size = Files.size(path);
    if (size == 0) {
      return false;
    }
    try (InputStream in = Files.newInputStream(path)) {
      in.skipNBytes(size - 1);
      return in.read() != '\n';
    }
  }
}
