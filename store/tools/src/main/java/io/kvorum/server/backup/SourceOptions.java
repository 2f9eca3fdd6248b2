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
  @Option(names = "--endpoints", split = ",", description = "client URLs of the cluster's members; of several, the most up-to-date follower is read")
  private List<String> endpoints = List.of();

  @Option(names = "--cacert", description = "certificate authorities to trust instead of those of the Java runtime")
  private Path caCertificate;

  @Option(names = "--cert", description = "client certificate")
  private Path certificate;

  @Option(names = "--key", description = "private key of the client certificate")
  private Path key;

  @Option(names = "--insecure-skip-tls-verify", description = "accept any certificate of a member; only for tests")
  private boolean anyServer;

  @Option(names = "--user", description = "user with the root role, as name or name:password")
  private String user;

  @Option(names = "--password-file", description = "file with the user's password")
  private Path passwordFile;

  @Option(names = "--token", description = "auth token of such a user, instead of name and password; when it expires, the backup fails")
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
