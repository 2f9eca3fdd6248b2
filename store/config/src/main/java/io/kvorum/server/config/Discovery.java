package io.kvorum.server.config;

import io.kvorum.server.tls.TlsSettings;
import java.time.Duration;
import java.util.List;

/** How the members of a new cluster find each other. */
public sealed interface Discovery {
  /** The members are listed in {@code --initial-cluster}. */
  record Listed() implements Discovery {}

  /**
   * The members are found through DNS SRV records.
   *
   * @param name the domain
   * @param suffix appended to the service name after a dash; empty for none
   */
  record Domain(String name, String suffix) implements Discovery {}

  /**
   * The members register in another etcd or Kvorum cluster (etcd's v3 discovery).
   *
   * @param token identifies the new cluster there, and replaces {@code --initial-cluster-token}
   * @param endpoints the client URLs of the discovery cluster
   */
  record Registry(
      String token, List<String> endpoints, Timeouts timeouts, Security security, Login login)
      implements Discovery {}

  /**
   * The timeouts for the discovery cluster.
   *
   * @param dial the time allowed for connecting
   * @param request the time allowed for a response, in addition to {@code dial}
   * @param keepAliveTime the interval between keepalive pings
   * @param keepAlive the time allowed for the response to a ping
   */
  record Timeouts(Duration dial, Duration request, Duration keepAliveTime, Duration keepAlive) {}

  /**
   * The TLS settings for the discovery cluster.
   *
   * @param always whether endpoints without a scheme use TLS too
   * @param files the certificate files; with {@code auto}, any server is trusted
   * @param serverName the name that the server's certificate must have; empty for the endpoint's
   *     host
   */
  record Security(boolean always, TlsSettings files, String serverName) {}

  /**
   * The credentials for the discovery cluster.
   *
   * @param user empty for no login
   * @param token used instead of user and password; empty for none
   */
  record Login(String user, String password, String token) {
    /** Omits the password and the token. */
    @Override
    public String toString() {
      return user.isEmpty() ? "nobody" : "user " + user;
    }
  }
}
