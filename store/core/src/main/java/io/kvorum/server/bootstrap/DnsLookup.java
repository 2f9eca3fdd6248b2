package io.kvorum.server.bootstrap;

import io.kvorum.client.SrvRecords;
import java.io.IOException;
import java.util.List;

/**
 * Looks up SRV records with the JDK's DNS provider, which times out after about fifteen seconds.
 */
final class DnsLookup implements SrvDiscovery.Lookup {

  private final String server;

  /**
   * @param server the name server as {@code HOST:PORT}; empty for the system's name servers
   */
  DnsLookup(String server) {
    this.server = server;
  }

  @Override
  public List<SrvDiscovery.Target> targets(String name) throws IOException {
    return SrvRecords.lookUp(server, name).stream()
        .map(target -> new SrvDiscovery.Target(target.host(), target.port()))
        .toList();
  }
}
