package io.kvorum.server.audit;

import io.kvorum.server.logging.Log;
import io.kvorum.server.logging.RotatingFile;
import io.kvorum.server.logging.Rotation;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Clock;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;

/**
 * A rotating file that is opened again after a failure, and when it was moved or deleted. Only one
 * kind of line counts towards its rotation. Each other kind has a budget on top of that size.
 */
final class AuditFile {
  private static final int BUDGET_DIVISOR = 32;
  private static final Log LOG = Log.of(AuditFile.class);

  private final Path path;
  private final Rotation rotation;
  private final LineKind rotatedBy;
  private final Map<LineKind, Long> bytes = new EnumMap<>(LineKind.class);

  /** Null while the file is closed. */
  private RotatingFile out;

  private Object openedFile;

  AuditFile(Path path, Rotation rotation, LineKind rotatedBy) throws IOException {
    this.rotatedBy = rotatedBy;
    this.path = path;
    this.rotation = rotation;
    open();
  }

  long budgetBytes() {
    return rotation.maxBytes() / BUDGET_DIVISOR;
  }

  /** Writes a line, or returns false if it exceeds the budget of its kind. */
  boolean offer(LineKind kind, byte[] line) throws IOException {
    try {
      if (out == null) {
        open();
      }
      long used = bytes.getOrDefault(kind, 0L);
      if (kind != rotatedBy && used + line.length > budgetBytes()) {
        return false;
      }
      if (used > 0 && used + line.length > rotation.maxBytes()) {
        out.rotate();
        bytes.clear();
        openedFile = currentFile();
      }
      out.write(line);
      bytes.merge(kind, (long) line.length, Long::sum);
      return true;
    } catch (IOException e) {
      close();
      throw e;
    }
  }

  void refresh() {
    try {
      if (!Objects.equals(openedFile, currentFile())) {
        close();
      }
    } catch (IOException gone) {
      close();
    }
  }

  void close() {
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
    Rotation onRequest =
        new Rotation(Long.MAX_VALUE, rotation.maxAgeDays(), rotation.maxBackups(), false, false);
    out = new RotatingFile(path, onRequest, Clock.systemUTC());
    Object file = currentFile();
    // A new file can have the inode of a deleted one.
    if (file == null || !file.equals(openedFile) || Files.size(path) == 0) {
      countLines();
    }
    openedFile = file;
    if (endsInsideLine()) {
      out.write('\n');
    }
  }

  private void countLines() throws IOException {
    bytes.clear();
    try (BufferedReader in = Files.newBufferedReader(path, StandardCharsets.ISO_8859_1)) {
      for (String line = in.readLine(); line != null; line = in.readLine()) {
        bytes.merge(LineKind.of(line), line.length() + 1L, Long::sum);
      }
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
