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
 * The members of a new cluster by SRV records of a domain, as etcd finds them: {@code
 * _etcd-server-ssl._tcp.DOMAIN} names those with TLS, {@code _etcd-server._tcp.DOMAIN} those
 * without. The record whose address is one of this member's own URLs is this member; the others are
 * numbered until they tell their names.
 */
final class SrvDiscovery {
  private static final Log LOG = Log.of(SrvDiscovery.class);

  /** What a record leads to. */
  record Target(String host, int port) {}

  /** Asks name servers. */
  @FunctionalInterface
  interface Lookup {
    /**
     * The records of a name.
     *
     * @throws IOException when there is none, or nobody answers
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
   * Peer URLs by name.
   *
   * @param name of this member
   * @param ownUrls that it advertises to the others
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

  /** Empty for a name that has none. */
  private String address(String host, int port) {
    try {
      return resolver.address(host) + " " + port;
    } catch (UnknownHostException unknown) {
      return "";
    }
  }
}
