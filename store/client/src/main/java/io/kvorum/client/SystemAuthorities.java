package io.kvorum.client;

import io.kvorum.client.x509.PemFile;
import io.kvorum.client.x509.ServerTrust;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import javax.net.ssl.X509TrustManager;

/**
 * The CAs that are trusted if no CA file is given: those of the Java runtime, and those of the
 * operating system, which etcd uses. A user who sets Java's trust store gets only that.
 */
public final class SystemAuthorities {
  /** Where Linux distributions keep their bundle. The first one that exists counts. */
  private static final List<String> BUNDLES =
      List.of(
          "/etc/ssl/certs/ca-certificates.crt",
          "/etc/pki/tls/certs/ca-bundle.crt",
          "/etc/ssl/ca-bundle.pem",
          "/etc/pki/tls/cacert.pem",
          "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
          "/etc/ssl/cert.pem");

  private static final String DIRECTORIES = "/etc/ssl/certs:/etc/pki/tls/certs";
  private static final int DIRECTORY_FILES_MAX = 2_000;

  private SystemAuthorities() {}

  /** Reads the CAs. As in Go, files that are missing or have no certificates are skipped. */
  public static List<X509Certificate> read(Map<String, String> environment)
      throws GeneralSecurityException {
    X509TrustManager runtime = (X509TrustManager) ServerTrust.of(null)[0];
    Set<X509Certificate> found = new LinkedHashSet<>(List.of(runtime.getAcceptedIssuers()));
    if (System.getProperty("javax.net.ssl.trustStore") == null) {
      files(environment).forEach(file -> found.addAll(certificates(file)));
    }
    return List.copyOf(found);
  }

  private static List<Path> files(Map<String, String> environment) {
    String bundle = environment.getOrDefault("SSL_CERT_FILE", "");
    List<Path> files = new ArrayList<>();
    (bundle.isEmpty() ? BUNDLES.stream() : Stream.of(bundle))
        .map(Path::of)
        .filter(Files::exists)
        .findFirst()
        .ifPresent(files::add);
    String directories = environment.getOrDefault("SSL_CERT_DIR", "");
    for (String directory : (directories.isEmpty() ? DIRECTORIES : directories).split(":", -1)) {
      if (!directory.isEmpty()) {
        files.addAll(list(Path.of(directory)));
      }
    }
    return files;
  }

  private static List<Path> list(Path directory) {
    try (Stream<Path> entries = Files.list(directory)) {
      return entries.filter(Files::isRegularFile).limit(DIRECTORY_FILES_MAX).toList();
    } catch (IOException | UncheckedIOException unreadable) {
      return List.of();
    }
  }

  private static List<X509Certificate> certificates(Path file) {
    try {
      return new PemFile(file.toString(), LimitedInput.read(file, LimitedInput.PEM_BYTES_MAX))
          .certificates();
    } catch (IOException unusable) {
      return List.of();
    }
  }
}
