package io.kvorum.server.config;

import io.kvorum.server.logging.Rotation;
import java.util.Optional;

/**
 * The settings of the audit log.
 *
 * @param path {@code stdout}, {@code stderr} or the path of a file
 * @param refusesChanges whether changes are refused while the log cannot be written
 */
public record AuditSettings(String path, Rotation rotation, boolean refusesChanges) {
  /** Returns nothing if the audit log is off. */
  static Optional<AuditSettings> of(FlagValues values) throws ConfigException {
    String onFailure = values.text("audit-log-on-failure");
    if (!onFailure.equals("drop") && !onFailure.equals("refuse")) {
      throw new ConfigException(
          "--audit-log-on-failure must be drop or refuse (set to "
              + GoSyntax.quote(onFailure)
              + ")");
    }
    long mebibytes = values.intNumber("audit-log-maxsize");
    if (mebibytes == 0) {
      throw new ConfigException("--audit-log-maxsize must be at least 1 (MiB)");
    }
    String path =
        switch (values.text("audit-log-path")) {
          case "-", "/dev/stdout" -> "stdout";
          case "/dev/stderr" -> "stderr";
          case String other -> other;
        };
    if (path.isEmpty()) {
      return Optional.empty();
    }
    if (!path.equals("stdout")
        && !path.equals("stderr")
        && values.strings("log-outputs").contains(path)) {
      throw new ConfigException(
          "--audit-log-path and --log-outputs both name "
              + path
              + "; give the audit log a file of its own");
    }
    Rotation rotation =
        new Rotation(
            mebibytes << 20,
            values.intNumber("audit-log-maxage"),
            values.intNumber("audit-log-maxbackup"),
            false,
            false);
    return Optional.of(new AuditSettings(path, rotation, onFailure.equals("refuse")));
  }
}
