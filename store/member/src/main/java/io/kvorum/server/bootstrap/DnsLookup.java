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

/** Asks by the runtime's own resolver, which gives up after some fifteen seconds. */
final class DnsLookup implements SrvDiscovery.Lookup {
  private static final int PORT_FIELD = 2;
  private static final int HOST_FIELD = 3;

  private final String server;

  /**
   * @param server {@code HOST:PORT}; empty for those of this system
   */
  DnsLookup(String server) {
    this.server = server;
  }

  /** The provider of this scheme gives text, and never makes objects of what a server answers. */
  @Override
  @SuppressWarnings("BanJNDI")
  public List<SrvDiscovery.Target> targets(String name) throws IOException {
    try {
      // Not by an initial context, which is switched off in this process.
      DirContext context = (DirContext) NamingManager.getURLContext("dns", new Hashtable<>());
      Attribute records =
          context.getAttributes("dns://" + server + "/" + name, new String[] {"SRV"}).get("SRV");
      if (records == null) {
        throw new IOException("lookup " + name + ": no SRV records");
      }
      List<SrvDiscovery.Target> targets = new ArrayList<>();
      for (Object record : Collections.list(records.getAll())) {
        // Priority, weight, port, host.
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
