package io.kvorum.server.audit;

import io.kvorum.server.logging.Log;
import io.kvorum.server.logging.Rotation;
import java.io.IOException;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/**
 * The audit log's file, and an overflow file for each {@link LineKind} that has used up its budget
 * there. Each file is rotated on its own, so lines can only displace older lines of their kind.
 */
final class AuditFiles implements AuditOutput {
  private static final Log LOG = Log.of(AuditFiles.class);

  private final Path path;
  private final AuditFile main;
  private final Rotation overflowRotation;
  private final Map<LineKind, AuditFile> overflows = new EnumMap<>(LineKind.class);
  private final Set<LineKind> failing = EnumSet.noneOf(LineKind.class);

  AuditFiles(Path path, Rotation rotation) throws IOException {
    this.path = path;
    this.main = new AuditFile(path, rotation, LineKind.CHANGES);
    this.overflowRotation =
        new Rotation(
            main.budgetBytes(), rotation.maxAgeDays(), rotation.maxBackups(), false, false);
  }

  @Override
  public void write(byte[] line) throws IOException {
    LineKind kind = LineKind.of(line);
    if (!main.offer(kind, line)) {
      overflow(kind, line);
    }
  }

  /** A failure here loses the line, because a retry would hold up the changes. */
  private void overflow(LineKind kind, byte[] line) {
    try {
      if (!overflows.containsKey(kind)) {
        overflows.put(kind, new AuditFile(pathOf(kind), overflowRotation, kind));
        LOG.warn(
            "audit events that exceed their budget go to an overflow file", "path", pathOf(kind));
      }
      overflows.get(kind).offer(kind, line);
      failing.remove(kind);
    } catch (IOException e) {
      if (failing.add(kind)) {
        LOG.warn(
            "cannot write an overflow file of the audit log, so its events are lost; check the"
                + " disk",
            "path",
            pathOf(kind),
            "error",
            e.toString());
      }
    }
  }

  private Path pathOf(LineKind kind) {
    StringBuilder name = new StringBuilder(path.getFileName().toString());
    int dot = name.lastIndexOf(".");
    name.insert(dot < 0 ? name.length() : dot, "." + kind.name().toLowerCase(Locale.ROOT));
    return path.resolveSibling(name.toString());
  }

  @Override
  public boolean separatesRefusals() {
    return true;
  }

  @Override
  public void refresh() {
    main.refresh();
    overflows.values().forEach(AuditFile::refresh);
  }

  @Override
  public void close() {
    main.close();
    overflows.values().forEach(AuditFile::close);
  }
}
