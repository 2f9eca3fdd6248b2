package io.kvorum.server.bootstrap;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Hashtable;
import java.util.List;
import javax.naming.NamingException;
import javax.naming.directory.Attribute;
import javax.naming.directory.DirContext;
import javax.naming.spi.NamingManager;

/**
 * Looks up SRV records with the JDK's DNS provider, which times out after about fifteen seconds.
 */
final class DnsLookup implements SrvDiscovery.Lookup {
  private static final int PORT_FIELD = 2;
  private static final int HOST_FIELD = 3;

  private final String server;

  /**
   * @param server the name server as {@code HOST:PORT}; empty for the system's name servers
   */
  DnsLookup(String server) {
    this.server = server;
  }

  /**
   * JNDI is safe here: the DNS provider returns only text and never deserializes objects from a
   * response.
   */
  @Override
  @SuppressWarnings("BanJNDI")
  public List<SrvDiscovery.Target> targets(String name) throws IOException {
    try {
      // InitialContext cannot be used, because it is disabled in this process.
      DirContext context = (DirContext) NamingManager.getURLContext("dns", new Hashtable<>());
      Attribute records =
          context.getAttributes("dns://" + server + "/" + name, new String[] {"SRV"}).get("SRV");
      if (records == null) {
        throw new IOException("lookup " + name + ": no SRV records");
      }
      List<SrvDiscovery.Target> targets = new ArrayList<>();
      for (Object record : Collections.list(records.getAll())) {
        // The fields are priority, weight, port and host.
        String[] fields = String.valueOf(record).split(" ");
        targets.add(
            new SrvDiscovery.Target(fields[HOST_FIELD], Integer.parseInt(fields[PORT_FIELD])));
      }
      return targets;
    } catch (NamingException failed) {
      throw new IOException("lookup " + name + ": " + failed.getMessage(), failed);
    }
  }
}
