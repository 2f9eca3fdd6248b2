package io.kvorum.server.backup;

import io.kvorum.client.Cluster;
import io.kvorum.client.Credentials;
import io.kvorum.server.base.TextFile;
import io.kvorum.server.tls.ClientTlsFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import picocli.CommandLine.Option;

/** The options that say which cluster a backup is taken from, and who asks. */
public final class SourceOptions {
  @Option(names = "--endpoints", paramLabel = "URL", split = ",", description = "client URLs of the cluster's members; if there are several, the backup reads from the most up-to-date follower")
  private List<String> endpoints = List.of();

  @Option(names = "--cacert", paramLabel = "FILE", description = "CA bundle that verifies the members' certificates (default: the CAs of the Java runtime)")
  private Path caCertificate;

  @Option(names = "--cert", paramLabel = "FILE", description = "client certificate for mTLS")
  private Path certificate;

  @Option(names = "--key", paramLabel = "FILE", description = "private key of the client certificate")
  private Path key;

  @Option(names = "--insecure-skip-tls-verify", description = "do not verify the members' certificates; only for tests")
  private boolean anyServer;

  @Option(names = "--user", paramLabel = "NAME[:PASSWORD]", description = "user to log in as; it needs the root role")
  private String user;

  @Option(names = "--password-file", paramLabel = "FILE", description = "file with the user's password")
  private Path passwordFile;

  @Option(names = "--token", paramLabel = "TOKEN", description = "auth token of a user with the root role, instead of --user; the backup fails if the token expires")
  private String token;

  /** @throws IllegalArgumentException when the options do not fit together */
  Cluster cluster() throws IOException {
    if (endpoints.isEmpty()) {
      throw new IllegalArgumentException("--endpoints is missing");
    }
    if ((certificate == null) != (key == null)) {
      throw new IllegalArgumentException("--cert and --key must be given together");
    }
    if (user != null && token != null) {
      throw new IllegalArgumentException("--token cannot be combined with --user");
    }
    if (user == null && passwordFile != null) {
      throw new IllegalArgumentException("--password-file needs --user");
    }
    return Cluster.of(endpoints, ClientTlsFiles.of(caCertificate, certificate, key, anyServer), credentials());
  }

  private Credentials credentials() throws IOException {
    if (user != null && passwordFile == null) {
      String[] parts = user.split(":", 2);
      if (parts.length < 2) {
        throw new IllegalArgumentException("--user needs a password: give --password-file, or --user name:password");
      }
      return new Credentials.User(parts[0], () -> parts[1]);
    }
    if (user != null) {
      String password = TextFile.password(passwordFile);
      return new Credentials.User(user, () -> password);
    }
    return token == null ? new Credentials.Nobody() : new Credentials.Bearer(token);
  }
}
