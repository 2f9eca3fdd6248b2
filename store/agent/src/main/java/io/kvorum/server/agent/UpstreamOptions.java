package io.kvorum.server.agent;

import io.kvorum.client.Address;
import io.kvorum.client.Credentials;
import io.kvorum.server.agent.upstream.UpstreamSettings;
import io.kvorum.server.base.TextFile;
import io.kvorum.server.config.TlsSettings;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Option;

/** The way to the cluster, in etcdctl's words. */
final class UpstreamOptions {
  /** Of the largest heap: one answer, which is held as a whole while it is passed on. */
  private static final int ANSWER_SHARE = 4;

  @Option(names = "--endpoints", required = true, split = ",", paramLabel = "URL", description = "client URLs of the cluster's members: HOST:PORT, http://HOST:PORT or https://HOST:PORT")
  private List<String> endpoints;

  @Option(names = "--cacert", paramLabel = "FILE", defaultValue = "", description = "CA bundle that verifies the members' certificates (default: the CAs of the Java runtime)")
  private String caCertificate;

  @Option(names = "--cert", paramLabel = "FILE", defaultValue = "", description = "client certificate for mTLS; it is read again for each connection")
  private String certificate;

  @Option(names = "--key", paramLabel = "FILE", defaultValue = "", description = "private key of the client certificate")
  private String key;

  @Option(
      names = "--insecure-transport", arity = "0..1", fallbackValue = "true", defaultValue = "true", paramLabel = "BOOL",
      description = "connect without TLS to endpoints without a scheme, unless other TLS options are given (default: ${DEFAULT-VALUE})")
  private boolean insecureTransport;

  @Option(
      names = "--insecure-skip-tls-verify", arity = "0..1", fallbackValue = "true", defaultValue = "false", paramLabel = "BOOL",
      description = "do not verify the members' certificates; only for tests")
  private boolean skipVerify;

  @Option(names = "--user", paramLabel = "NAME[:PASSWORD]", defaultValue = "", description = "user to log in to the cluster with")
  private String user;

  @Option(names = "--password", paramLabel = "PASSWORD", defaultValue = "", description = "the user's password; other processes on this machine can see it, so use --password-file instead")
  private String password;

  @Option(names = "--password-file", paramLabel = "FILE", description = "file with the user's password; read again for each login")
  private Path passwordFile;

  @Option(names = "--auth-jwt-token", paramLabel = "TOKEN", defaultValue = "", description = "JWT or other auth token to send instead of logging in")
  private String token;

  @Option(
      names = "--dial-timeout", paramLabel = "DURATION", defaultValue = "2s", converter = GoDuration.class,
      description = "how long a request waits for a connection to a member (default: ${DEFAULT-VALUE})")
  private Duration dialTimeout;

  @Option(
      names = "--command-timeout", paramLabel = "DURATION", defaultValue = "5s", converter = GoDuration.class,
      description = "timeout of the requests that the agent itself makes (default: ${DEFAULT-VALUE})")
  private Duration commandTimeout;

  @Option(
      names = "--keepalive-time", paramLabel = "DURATION", defaultValue = "10s", converter = GoDuration.class,
      description = "send a keepalive ping to a member that has been silent for this long while requests are open; at least 10s (default: ${DEFAULT-VALUE})")
  private Duration keepAlive;

  @Option(
      names = "--keepalive-timeout", paramLabel = "DURATION", defaultValue = "6s", converter = GoDuration.class,
      description = "time to wait for the response to a keepalive ping (default: ${DEFAULT-VALUE})")
  private Duration keepAliveTimeout;

  Duration commandTimeout() {
    return commandTimeout;
  }

  /**
   * What they say.
   *
   * @throws IOException when they contradict each other
   */
  UpstreamSettings settings() throws IOException {
    if (certificate.isEmpty() != key.isEmpty()) {
      throw new IOException("--cert and --key must be given together");
    }
    TlsSettings tls =
        new TlsSettings(certificate, key, "", "", caCertificate, "", false, List.of(), List.of(), false, skipVerify, 1, List.of(), "TLS1.2", "");
    boolean secure = !insecureTransport || skipVerify || !caCertificate.isEmpty() || !certificate.isEmpty();
    List<Address> members = members(secure);
    int answerBytes = (int) Math.min(Integer.MAX_VALUE, Runtime.getRuntime().maxMemory() / ANSWER_SHARE);
    return new UpstreamSettings(members, tls, credentials(), dialTimeout, commandTimeout, keepAlive, keepAliveTimeout, answerBytes);
  }

  private List<Address> members(boolean secureByDefault) throws IOException {
    List<Address> members = new ArrayList<>();
    for (String endpoint : endpoints) {
      if (!endpoint.isBlank()) {
        members.add(member(endpoint, secureByDefault));
      }
    }
    if (members.isEmpty()) {
      throw new IOException("--endpoints must contain at least one endpoint");
    }
    return members;
  }

  private static Address member(String endpoint, boolean secureByDefault) throws IOException {
    try {
      Address address = Address.parse(endpoint, secureByDefault);
      if (!address.isSocket()) {
        return address;
      }
    } catch (IllegalArgumentException none) {
      // Said below: what the agent takes is less than other clients do.
    }
    throw new IOException("--endpoints: \"" + endpoint + "\" is not HOST:PORT, http://HOST:PORT or https://HOST:PORT");
  }

  private Credentials credentials() throws IOException {
    // As in etcdctl: beside a password of its own the name may have colons.
    int colon = password.isEmpty() && passwordFile == null ? user.indexOf(':') : -1;
    String name = colon < 0 ? user : user.substring(0, colon);
    String given = colon < 0 ? password : user.substring(colon + 1);
    if (!token.isEmpty()) {
      if (!user.isEmpty() || !given.isEmpty() || passwordFile != null) {
        throw new IOException("--auth-jwt-token cannot be combined with --user, --password or --password-file");
      }
      return new Credentials.Bearer(token);
    }
    if (name.isEmpty()) {
      if (!given.isEmpty() || passwordFile != null) {
        throw new IOException("--password and --password-file need --user");
      }
      return new Credentials.Nobody();
    }
    if (given.isEmpty() == (passwordFile == null)) {
      throw new IOException("--user needs either --password or --password-file");
    }
    Credentials.Password source = passwordFile == null ? () -> given : () -> TextFile.password(passwordFile);
    source.read();
    return new Credentials.User(name, source);
  }
}
