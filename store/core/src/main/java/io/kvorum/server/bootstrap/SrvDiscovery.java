package io.kvorum.server.bootstrap;

import io.kvorum.server.cluster.BootstrapException;
import io.kvorum.server.cluster.PeerUrls;
import io.kvorum.server.cluster.PeerUrls.Endpoint;
import io.kvorum.server.config.Discovery;
import io.kvorum.server.logging.Log;
import java.io.IOException;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Finds the members of a new cluster through DNS SRV records, as etcd does. {@code
 * _etcd-server-ssl._tcp.DOMAIN} lists the members with TLS, and {@code _etcd-server._tcp.DOMAIN}
 * those without. The record that resolves to one of this member's peer URLs is this member. The
 * other members get numbers as names until they announce their own.
 */
final class SrvDiscovery {
  private static final Log LOG = Log.of(SrvDiscovery.class);

  /** The target of an SRV record. */
  record Target(String host, int port) {}

  /** Resolves SRV records. */
  @FunctionalInterface
  interface Lookup {
    /**
     * Returns the targets of a name.
     *
     * @throws IOException if the name has no records, or no name server responds
     */
    List<Target> targets(String name) throws IOException;
  }

  private final Lookup lookup;
  private final PeerUrls.Resolver resolver;

  SrvDiscovery(Lookup lookup, PeerUrls.Resolver resolver) {
    this.lookup = lookup;
    this.resolver = resolver;
  }

  /**
   * Returns the peer URLs of all members, by member name.
   *
   * @param name the name of this member
   * @param ownUrls the peer URLs that this member advertises
   */
  Map<String, List<String>> members(Discovery.Domain domain, String name, List<String> ownUrls)
      throws BootstrapException {
    Map<String, String> own = new HashMap<>();
    for (String url : ownUrls) {
      Endpoint endpoint = PeerUrls.parse(url);
      if (!endpoint.isUnix()) {
        own.put(address(endpoint.plainHost(), endpoint.port()), endpoint.scheme());
      }
    }
    Map<String, List<String>> members = new HashMap<>();
    List<String> failures = new ArrayList<>();
    String suffix = domain.suffix().isEmpty() ? "" : "-" + domain.suffix();
    add(
        members,
        failures,
        "https",
        "_etcd-server-ssl" + suffix + "._tcp." + domain.name(),
        name,
        own);
    add(members, failures, "http", "_etcd-server" + suffix + "._tcp." + domain.name(), name, own);
    if (members.isEmpty()) {
      throw new BootstrapException(
          "error setting up initial cluster: error querying DNS SRV records: "
              + String.join("; ", failures));
    }
    if (!members.containsKey(name)) {
      throw new BootstrapException(
          "error setting up initial cluster: cannot find local etcd member \""
              + name
              + "\" in SRV records; one of them must lead to "
              + String.join(",", ownUrls));
    }
    return members;
  }

  private void add(
      Map<String, List<String>> members,
      List<String> failures,
      String scheme,
      String service,
      String name,
      Map<String, String> own) {
    List<Target> targets;
    try {
      targets = lookup.targets(service);
    } catch (IOException none) {
      failures.add(none.getMessage());
      return;
    }
    for (Target target : targets) {
      String host =
          target.host().endsWith(".")
              ? target.host().substring(0, target.host().length() - 1)
              : target.host();
      String url = scheme + "://" + host + ":" + target.port();
      String address = address(host, target.port());
      if (address.isEmpty()) {
        failures.add("cannot resolve " + host);
      } else if (!own.getOrDefault(address, scheme).equals(scheme)) {
        failures.add(url + " of " + service + " has another scheme than this member's URL");
      } else {
        String member = own.containsKey(address) ? name : String.valueOf(members.size());
        members.computeIfAbsent(member, any -> new ArrayList<>()).add(url);
        LOG.info("got bootstrap from DNS for etcd-server", "node", member + "=" + url);
      }
    }
  }

  /**
   * Returns the resolved address and the port, or the empty string if the host cannot be resolved.
   */
  private String address(String host, int port) {
    try {
      return resolver.address(host) + " " + port;
    } catch (UnknownHostException unknown) {
      return "";
    }
  }
}
