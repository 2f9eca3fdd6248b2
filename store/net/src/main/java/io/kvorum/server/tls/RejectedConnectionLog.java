package io.kvorum.server.tls;

import io.kvorum.client.x509.SubjectNames;
import io.kvorum.server.logging.Log;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;

/**
 * Logs rejected connections with their address and reason. Repeated lines for the same address and
 * reason are suppressed by a {@link LogThrottle}.
 */
public final class RejectedConnectionLog {
  private static final Log LOG = Log.of(IncomingTls.class);

  private final String event;
  private final LogThrottle throttle = new LogThrottle(System::nanoTime);

  /**
   * @param event the message of the log lines
   */
  public RejectedConnectionLog(String event) {
    this.event = event;
  }

  /** Logs the rejection of a client that presented no certificate. */
  public void log(SocketAddress client, String reason) {
    log(client, null, reason);
  }

  /**
   * @param presented the client's certificate, or null if it presented none
   */
  void log(SocketAddress client, X509Certificate presented, String reason) {
    String host =
        client instanceof InetSocketAddress address
            ? address.getAddress().getHostAddress()
            : String.valueOf(client);
    long suppressed = throttle.record(host + " " + reason);
    if (suppressed < 0) {
      return;
    }
    List<Object> fields =
        new ArrayList<>(
            List.of(
                "remote-addr",
                client instanceof InetSocketAddress address
                    ? host + ":" + address.getPort()
                    : host));
    if (presented != null) {
      SubjectNames names = SubjectNames.of(presented);
      fields.addAll(List.of("ip-addresses", names.addresses(), "dns-names", names.hosts()));
    }
    if (suppressed > 0) {
      fields.addAll(List.of("not-logged", suppressed));
    }
    fields.addAll(List.of("error", reason));
    LOG.warn(event, fields.toArray());
  }
}
