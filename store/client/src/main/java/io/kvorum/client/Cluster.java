package io.kvorum.client;

import java.util.List;

/**
 * The endpoints of a cluster, with the TLS settings and credentials for connecting to it.
 *
 * @param members at least one endpoint
 */
public record Cluster(List<Address> members, Tls tls, Credentials credentials) {
  /** Requires at least one endpoint. */
  public Cluster {
    members = List.copyOf(members);
    if (members.isEmpty()) {
      throw new IllegalArgumentException("no endpoints");
    }
  }

  /**
   * Parses endpoints as users write them. An endpoint without a scheme uses TLS if {@code tls} has
   * CAs or a client certificate. An endpoint without a port uses its scheme's default port.
   *
   * @throws IllegalArgumentException if an endpoint is malformed
   */
  public static Cluster of(List<String> endpoints, Tls tls, Credentials credentials) {
    boolean secure = tls.authorities().isPresent() || tls.identity().isPresent();
    return new Cluster(
        endpoints.stream().map(endpoint -> Address.parse(endpoint, secure, false)).toList(),
        tls,
        credentials);
  }
}
