package io.kvorum.server.backup;

import io.kvorum.client.LimitedInput;
import io.kvorum.files.CheckedFiles;
import io.kvorum.server.metrics.MetricsText;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.EnumMap;
import java.util.Map;

/**
 * The metrics of {@code backup run}, in a file for node_exporter's textfile collector. A gauge
 * keeps the value of earlier runs until it is set, so the time of the last success survives
 * failures.
 */
final class BackupMetricsFile {
  enum Gauge {
    LAST_RUN("last_run_timestamp_seconds", "When the last run started."),
    RUN_SUCCESS(
        "last_run_success",
        "1 if the last run has finished all its steps, and 0 if it has failed or is still"
            + " running."),
    LAST_SUCCESS(
        "last_success_timestamp_seconds",
        "When the last backup was completed that did not fail a verification, or 0."),
    LAST_VERIFIED("last_verified_timestamp_seconds", "When a backup was last verified, or 0."),
    LAST_FOUND_EMPTY(
        "last_found_empty_timestamp_seconds",
        "When a run last found that all earlier backups were gone, or 0."),
    BROKEN("broken_backups", "How many backups of this cluster cannot be restored.");

    private final String metric;
    private final String help;

    Gauge(String suffix, String help) {
      this.metric = "kvorum_backup_" + suffix;
      this.help = help;
    }
  }

  private BackupMetricsFile() {}

  /** Sets gauges, replaces the file atomically, and returns all values. */
  static Map<Gauge, Long> update(Path path, Map<Gauge, Long> changes) throws IOException {
    // The user may have named a link, which a rename would replace.
    Path file = CheckedFiles.exists(path) ? path.toRealPath() : path.toAbsolutePath();
    if (CheckedFiles.exists(file) && !CheckedFiles.isRegularFile(file)) {
      throw new IOException("it is not a regular file");
    }
    Map<Gauge, Long> values = read(file);
    values.putAll(changes);
    MetricsText text = new MetricsText();
    for (Gauge gauge : Gauge.values()) {
      text.gauge(gauge.metric, gauge.help, (double) values.getOrDefault(gauge, 0L));
    }
    // The collector reads only names that end in .prom, and runs as another user.
    Path temporary = Files.createTempFile(file.getParent(), ".kvorum-backup-", ".tmp");
    try {
      Files.setPosixFilePermissions(temporary, PosixFilePermissions.fromString("rw-r--r--"));
      Files.write(
          temporary,
          text.toString().getBytes(StandardCharsets.UTF_8),
          StandardOpenOption.WRITE,
          StandardOpenOption.SYNC);
      Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
    } finally {
      Files.deleteIfExists(temporary);
    }
    return values;
  }

  private static Map<Gauge, Long> read(Path file) throws IOException {
    Map<Gauge, Long> values = new EnumMap<>(Gauge.class);
    if (CheckedFiles.exists(file)) {
      byte[] content = LimitedInput.read(file, LimitedInput.TEXT_BYTES_MAX);
      for (String line : new String(content, StandardCharsets.ISO_8859_1).lines().toList()) {
        for (Gauge gauge : Gauge.values()) {
          if (line.matches(gauge.metric + " [0-9]{1,18}")) {
            values.put(gauge, Long.parseLong(line.substring(gauge.metric.length() + 1)));
          }
        }
      }
    }
    return values;
  }
}
