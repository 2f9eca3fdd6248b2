package io.kvorum.operator.plugin;

import io.kvorum.operator.shared.runtime.OperatorVersion;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Optional;
import picocli.CommandLine.Option;

/** {@code kubectl kvorum report}: its options, and the file that it writes. */
final class ReportCommand {
  private static final DateTimeFormatter STAMP =
      DateTimeFormatter.ofPattern("yyyyMMdd'T'HHmmss'Z'").withZone(ZoneOffset.UTC);

  @Option(
      names = {"-o", "--output"},
      paramLabel = "FILE",
      description = "The ZIP file to create (default: kvorum-report-CLUSTER-TIME.zip).")
  Optional<Path> output = Optional.empty();

  @Option(
      names = "--operator-namespace",
      paramLabel = "NAMESPACE",
      description = "Where the operator runs (default: search all namespaces, or kvorum-system).")
  Optional<String> operatorNamespace = Optional.empty();

  @Option(
      names = "--since",
      paramLabel = "DURATION",
      converter = LogOptions.Since.class,
      description = "Include only log lines that are newer than this, for example 1h.")
  Duration since = Duration.ZERO;

  /** Writes the bundle, and tells the user what is missing from it. */
  void run(KubernetesApi api, String cluster, Instant now, PrintWriter out, PrintWriter err) {
    requireCluster(api, cluster);
    String name = "kvorum-report-" + cluster + "-" + STAMP.format(now);
    Path file = output.orElse(Path.of(name + ".zip"));
    try {
      ReportArchive archive = new ReportArchive(create(file), name, ReportArchive.BYTES_MAX);
      try (archive) {
        new ReportCollector(api, cluster, archive)
            .collect(OperatorVersion.read(), operatorNamespace, since);
      }
      archive.notes().forEach(note -> err.println("incomplete: " + note));
      err.flush();
    } catch (FileAlreadyExistsException e) {
      throw new PluginException(file + " exists already; name another file with --output");
    } catch (IOException | UncheckedIOException e) {
      throw new PluginException(
          "cannot write " + file + " (" + (e instanceof IOException ? e : e.getCause()) + ")");
    }
    out.println("wrote " + file);
    out.println(
        "It contains no Secrets, but it does contain names, addresses and logs. Review it before"
            + " you share it.");
    out.flush();
  }

  /** A user who may not read the KvorumCluster still gets the rest of the report. */
  private static void requireCluster(KubernetesApi api, String cluster) {
    try {
      api.get(api.path(KubernetesApi.KVORUM, "kvorumclusters/" + KubernetesApi.encoded(cluster)));
    } catch (IOException e) {
      int code = e instanceof KubernetesApi.StatusException status ? status.code() : 0;
      if (code == HttpURLConnection.HTTP_NOT_FOUND) {
        throw new PluginException(
            "there is no cluster " + cluster + " in the namespace " + api.namespace());
      }
      if (code != HttpURLConnection.HTTP_FORBIDDEN) {
        throw new PluginException("cannot read the cluster " + cluster + ": " + e.getMessage());
      }
    }
  }

  private static OutputStream create(Path file) throws IOException {
    if (file.getFileSystem().supportedFileAttributeViews().contains("posix")) {
      Files.createFile(
          file, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
    } else {
      Files.createFile(file);
    }
    return Files.newOutputStream(file);
  }
}
