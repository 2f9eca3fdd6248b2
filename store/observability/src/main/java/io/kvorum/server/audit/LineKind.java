package io.kvorum.server.audit;

import java.nio.charset.StandardCharsets;

/**
 * The kinds of lines that have separate budgets in the files. The text decides, so that a file can
 * be counted again after a restart. A client cannot imitate a field, because its quotes are
 * escaped.
 */
enum LineKind {
  /** Successful changes, and the events of the log itself. */
  CHANGES,
  /** Successful logins, snapshots and backups. */
  ACCESS,
  UNKNOWN,
  REFUSED;

  static LineKind of(byte[] line) {
    return of(new String(line, StandardCharsets.ISO_8859_1));
  }

  static LineKind of(String line) {
    int result = valueIndex(line, "\"result\":\"");
    if (line.startsWith("refused", result)) {
      return REFUSED;
    }
    if (line.startsWith("unknown", result)) {
      return UNKNOWN;
    }
    int method = valueIndex(line, "\"method\":\"");
    return line.startsWith("etcdserverpb.Auth/Authenticate", method)
            || line.startsWith("etcdserverpb.Maintenance/Snapshot", method)
            || line.startsWith("kvorum.v1.Backup/", method)
        ? ACCESS
        : CHANGES;
  }

  private static int valueIndex(String line, String field) {
    int index = line.indexOf(field);
    return index < 0 ? line.length() : index + field.length();
  }
}
