package io.kvorum.server.cli;

import io.kvorum.client.Address;
import io.kvorum.client.Cluster;
import io.kvorum.client.Credentials;
import io.kvorum.server.base.TextFile;
import io.kvorum.server.tls.ClientTlsFiles;
import java.io.Console;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Option;

/** etcdctl's connection flags. Each can also be set as an ETCDCTL_* variable. */
final class ConnectionOptions {
  /** The help lists these flags after the command's own. */
  static final int AFTER_OWN = 1;

  private static final String DEFAULT_ENDPOINT = "127.0.0.1:2379";

  @Option(
      order = AFTER_OWN,
      names = "--endpoints",
      split = ",",
      paramLabel = "URL",
      description = "client URLs of the members (default: " + DEFAULT_ENDPOINT + ")")
  private List<String> endpoints;

  @Option(
      order = AFTER_OWN,
      names = "--cacert",
      paramLabel = "FILE",
      description = "CA bundle that verifies the members' certificates")
  private Path ca;

  @Option(
      order = AFTER_OWN,
      names = "--cert",
      paramLabel = "FILE",
      description = "client certificate for mTLS")
  private Path certificate;

  @Option(
      order = AFTER_OWN,
      names = "--key",
      paramLabel = "FILE",
      description = "private key of the client certificate")
  private Path key;

  @Option(
      order = AFTER_OWN,
      names = "--insecure-skip-tls-verify",
      fallbackValue = "true",
      description = "do not verify the members' certificates; only for tests")
  private boolean anyServer;

  @Option(
      order = AFTER_OWN,
      names = "--insecure-transport",
      fallbackValue = "true",
      description = "set to false to use TLS for endpoints without a scheme")
  private boolean plaintext = true;

  @Option(
      order = AFTER_OWN,
      names = "--user",
      paramLabel = "NAME[:PASSWORD]",
      description = "user to log in as; prompts for the password if none is given")
  private String user;

  @Option(
      order = AFTER_OWN,
      names = "--password",
      paramLabel = "PASSWORD",
      description = "the user's password")
  private String password;

  @Option(
      order = AFTER_OWN,
      names = "--password-file",
      paramLabel = "FILE",
      description = "file with the password")
  private Path passwordFile;

  @Option(
      order = AFTER_OWN,
      names = "--auth-jwt-token",
      paramLabel = "TOKEN",
      description = "JWT or other auth token to send instead of logging in")
  private String token;

  @Option(
      order = AFTER_OWN,
      names = {"-d", "--discovery-srv"},
      paramLabel = "DOMAIN",
      description = "find the endpoints in this domain's SRV records")
  private String domain;

  @Option(
      order = AFTER_OWN,
      names = "--discovery-srv-name",
      paramLabel = "NAME",
      description = "suffix of the SRV service name")
  private String serviceName;

  @Option(
      order = AFTER_OWN,
      names = "--insecure-discovery",
      fallbackValue = "true",
      description = "set to false to ignore SRV records of endpoints without TLS")
  private boolean insecureDiscovery = true;

  @Option(
      order = AFTER_OWN,
      names = "--dial-timeout",
      paramLabel = "DURATION",
      description = "time to wait for a connection (default: 20s, or 3s if it is refused)")
  private Duration dialTimeout;

  @Option(
      order = AFTER_OWN,
      names = "--command-timeout",
      paramLabel = "DURATION",
      description = "time to wait for a response (default: 5s)")
  Duration commandTimeout = Duration.ofSeconds(5);

  @Option(
      order = AFTER_OWN,
      names = "--keepalive-time",
      paramLabel = "DURATION",
      description = "interval of keepalive pings (default and minimum: 10s)")
  Duration keepaliveTime = Duration.ofSeconds(10);

  @Option(
      order = AFTER_OWN,
      names = "--keepalive-timeout",
      paramLabel = "DURATION",
      description = "time to wait for the response to a ping (default: 6s)")
  Duration keepaliveTimeout = Duration.ofSeconds(6);

  @Option(
      order = AFTER_OWN,
      names = "--max-request-bytes",
      paramLabel = "BYTES",
      description = "largest request to send (default: the server decides)")
  private int maxRequestBytes;

  @Option(
      order = AFTER_OWN,
      names = "--max-recv-bytes",
      paramLabel = "BYTES",
      description = "largest response to accept (default: 2 GiB)")
  private int maxResponseBytes;

  /** The default is long because it includes loading the classes, which is slow under load. */
  Duration dialTimeout() {
    return dialTimeout == null ? Duration.ofSeconds(20) : dialTimeout;
  }

  /** Returns for how long an endpoint that refuses the connection is dialled again. */
  Duration redialTime() {
    return dialTimeout == null ? Duration.ofSeconds(3) : dialTimeout;
  }

  int maxRequestBytes() {
    return maxRequestBytes > 0 ? maxRequestBytes : Integer.MAX_VALUE;
  }

  int maxResponseBytes() {
    return maxResponseBytes > 0 ? maxResponseBytes : Integer.MAX_VALUE;
  }

  /**
   * Returns the cluster that the options describe.
   *
   * @throws IllegalArgumentException if they contradict each other
   */
  Cluster cluster(CommandContext shell) throws IOException {
    if ((certificate == null) != (key == null)) {
      throw new IllegalArgumentException("--cert and --key must be given together");
    }
    boolean secure = ca != null || certificate != null || anyServer || !plaintext;
    List<String> urls =
        domain != null
            ? discover(shell.srv())
            : endpoints != null ? endpoints : List.of(DEFAULT_ENDPOINT);
    return new Cluster(
        urls.stream().map(url -> Address.parse(url, secure)).toList(),
        ClientTlsFiles.of(ca, certificate, key, anyServer),
        credentials());
  }

  private List<String> discover(CommandContext.SrvLookup lookup) throws IOException {
    String suffix = (serviceName == null ? "" : "-" + serviceName) + "._tcp." + domain;
    List<String> urls = new ArrayList<>();
    List<String> failures = new ArrayList<>();
    for (String scheme : insecureDiscovery ? List.of("https", "http") : List.of("https")) {
      String service = scheme.equals("https") ? "_etcd-client-ssl" : "_etcd-client";
      try {
        lookup.targets(service + suffix).forEach(target -> urls.add(scheme + "://" + target));
      } catch (IOException failed) {
        failures.add(failed.getMessage());
      }
    }
    if (urls.isEmpty()) {
      throw new IOException("no endpoints in " + domain + ": " + String.join("; ", failures));
    }
    return urls;
  }

  private Credentials credentials() throws IOException {
    if (user == null) {
      if (password != null || passwordFile != null) {
        throw new IllegalArgumentException("a password needs --user");
      }
      return token == null ? new Credentials.Nobody() : new Credentials.Bearer(token);
    }
    if (token != null) {
      throw new IllegalArgumentException("--auth-jwt-token cannot be combined with --user");
    }
    if (password != null || passwordFile != null) {
      String secret = passwordFile == null ? password : TextFile.password(passwordFile);
      return new Credentials.User(user, () -> secret);
    }
    String[] parts = user.split(":", 2);
    String secret = parts.length == 2 ? parts[1] : askForPassword();
    return new Credentials.User(parts[0], () -> secret);
  }

  // Since Java 25, System.console() is null again without a terminal.
  @SuppressWarnings("SystemConsoleNull")
  private static String askForPassword() {
    Console console = System.console();
    char[] typed = console == null ? null : console.readPassword("Password: ");
    if (typed == null) {
      throw new IllegalArgumentException(
          "--user needs a password, and there is no terminal to ask on: give --password-file,"
              + " ETCDCTL_PASSWORD or --user name:password");
    }
    return new String(typed);
  }
}
