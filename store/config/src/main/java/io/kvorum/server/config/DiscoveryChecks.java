package io.kvorum.server.config;

import io.kvorum.server.tls.TlsSettings;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/** Reads and validates the discovery flags. The error messages are etcd's. */
final class DiscoveryChecks {
  /** Keys that only the configuration file has. */
  static final String SERVER_NAME = "discovery-config.client.secure.server-name";

  static final String LOGIN_TOKEN = "discovery-config.client.auth.token";

  private static final String DEFAULT_MEMBERS = "default=http://localhost:2380";

  private final FlagValues values;

  DiscoveryChecks(FlagValues values) {
    this.values = values;
  }

  Discovery discovery() throws ConfigException {
    String token = values.text("discovery-token");
    String domain = values.text("discovery-srv");
    List<String> endpoints = endpoints();
    String members = values.givenText("initial-cluster");
    // As in etcd, a configuration file may repeat the default.
    boolean listed = !members.isEmpty() && !(values.isOfFile() && members.equals(DEFAULT_MEMBERS));
    if (Stream.of(listed, !domain.isEmpty(), !endpoints.isEmpty()).filter(way -> way).count() > 1) {
      throw new ConfigException(
          "multiple discovery or bootstrap flags are set. Choose one of \"initial-cluster\","
              + " \"discovery-endpoints\" or \"discovery-srv\"");
    }
    if (token.isEmpty() != endpoints.isEmpty()) {
      throw new ConfigException("both --discovery-token and --discovery-endpoints must be set");
    }
    if (endpoints.stream().anyMatch(String::isBlank)) {
      throw new ConfigException("--discovery-endpoints must not contain empty endpoints");
    }
    if (!domain.isEmpty()) {
      return new Discovery.Domain(domain, values.text("discovery-srv-name"));
    }
    return endpoints.isEmpty()
        ? new Discovery.Listed()
        : new Discovery.Registry(token, endpoints, timeouts(), security(), login());
  }

  private List<String> endpoints() {
    String text = values.text("discovery-endpoints");
    return text.isEmpty()
        ? List.of()
        : Arrays.stream(text.split(",", -1)).distinct().sorted().toList();
  }

  private Discovery.Timeouts timeouts() {
    return new Discovery.Timeouts(
        values.duration("discovery-dial-timeout"),
        values.duration("discovery-request-timeout"),
        values.duration("discovery-keepalive-time"),
        values.duration("discovery-keepalive-timeout"));
  }

  private Discovery.Security security() throws ConfigException {
    String cert = values.text("discovery-cert");
    String key = values.text("discovery-key");
    String authorities = values.text("discovery-cacert");
    String serverName = values.key(SERVER_NAME);
    boolean anyServer = values.bool("discovery-insecure-skip-tls-verify");
    if (cert.isEmpty() != key.isEmpty()) {
      throw new ConfigException(
          "KeyFile and CertFile must both be present[key: " + key + ", cert: " + cert + "]");
    }
    boolean always =
        anyServer
            || !values.bool("discovery-insecure-transport")
            || Stream.of(cert, authorities, serverName).anyMatch(text -> !text.isEmpty());
    TlsSettings files =
        new TlsSettings(
            cert,
            key,
            "",
            "",
            authorities,
            "",
            false,
            List.of(),
            List.of(),
            false,
            anyServer,
            1,
            List.of(),
            "TLS1.2",
            "");
    return new Discovery.Security(always, files, serverName);
  }

  /** Accepts {@code user:password} in the user flag, as etcd's other programs do. */
  private Discovery.Login login() {
    String user = values.text("discovery-user");
    String password = values.text("discovery-password");
    int colon = user.indexOf(':');
    if (password.isEmpty() && colon >= 0) {
      password = user.substring(colon + 1);
      user = user.substring(0, colon);
    }
    return new Discovery.Login(user, password, values.key(LOGIN_TOKEN));
  }
}
