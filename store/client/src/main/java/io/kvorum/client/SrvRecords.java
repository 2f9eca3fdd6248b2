package io.kvorum.client;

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
public final class SrvRecords {
  private static final int PORT_FIELD = 2;
  private static final int HOST_FIELD = 3;

  private SrvRecords() {}

  /** The host and the port of one record. */
  public record Target(String host, int port) {}

  /** Returns the targets as HOST:PORT. A host has no final dot, like its name in certificates. */
  public static List<String> endpoints(String name) throws IOException {
    return lookUp("", name).stream()
        .map(target -> target.host().replaceFirst("\\.$", "") + ":" + target.port())
        .toList();
  }

  /**
   * Asks a name server, given as HOST:PORT, or the system's if that is empty. JNDI is safe here:
   * the DNS provider returns only text and never deserializes objects from a response.
   */
  @SuppressWarnings("BanJNDI")
  public static List<Target> lookUp(String server, String name) throws IOException {
    try {
      // InitialContext cannot be used, because it is disabled in Quarkus.
      DirContext context = (DirContext) NamingManager.getURLContext("dns", new Hashtable<>());
      if (context == null) {
        throw new IOException(
            "lookup " + name + ": this build lacks the JDK's DNS provider; name the hosts instead");
      }
      Attribute records =
          context.getAttributes("dns://" + server + "/" + name, new String[] {"SRV"}).get("SRV");
      if (records == null) {
        throw new IOException("lookup " + name + ": no SRV records");
      }
      List<Target> targets = new ArrayList<>();
      for (Object record : Collections.list(records.getAll())) {
        // The fields are priority, weight, port and host.
        String[] fields = String.valueOf(record).split(" ");
        targets.add(new Target(fields[HOST_FIELD], Integer.parseInt(fields[PORT_FIELD])));
      }
      return targets;
    } catch (NamingException failed) {
      throw new IOException("lookup " + name + ": " + failed.getMessage(), failed);
    }
  }
}
