package io.kvorum.server.agent;

import java.net.InetSocketAddress;
import java.util.Collections;
import java.util.Hashtable;
import java.util.List;
import javax.naming.NameNotFoundException;
import javax.naming.NamingException;
import javax.naming.directory.Attribute;
import javax.naming.directory.InitialDirContext;

/** Asks an agent's DNS server with the JDK's resolver. */
public final class DnsLookups {
  /** The result of a query that failed. */
  public static final List<String> FAILED = List.of("failed");

  private DnsLookups() {}

  /** Returns the sorted IPv4 addresses of a service, none for NXDOMAIN, or {@link #FAILED}. */
  @SuppressWarnings("BanJNDI") // The DNS provider returns only text.
  public static List<String> addresses(InetSocketAddress server, String service) {
    Hashtable<String, String> settings = new Hashtable<>();
    settings.put("java.naming.factory.initial", "com.sun.jndi.dns.DnsContextFactory");
    settings.put("java.naming.provider.url", "dns://127.0.0.1:" + server.getPort());
    try {
      InitialDirContext context = new InitialDirContext(settings);
      try {
        Attribute found =
            context.getAttributes(service + ".services.kvorum.local", new String[] {"A"}).get("A");
        return Collections.list(found.getAll()).stream().map(String::valueOf).sorted().toList();
      } finally {
        context.close();
      }
    } catch (NameNotFoundException missing) {
      return List.of();
    } catch (NamingException failed) {
      return FAILED;
    }
  }
}
