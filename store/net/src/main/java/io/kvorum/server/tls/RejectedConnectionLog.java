package io.kvorum.server.tls;

import io.kvorum.server.logging.Log;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;

/**
 * Logs whose connections are refused and why, each cause once for each address that it comes from;
 * see {@link LogThrottle}.
 */
public final class RejectedConnectionLog {
  private static final Log LOG = Log.of(IncomingTls.class);

  private final String event;
  private final LogThrottle repeats = new LogThrottle(System::nanoTime);

  /**
   * @param event what the lines begin with
   */
  public RejectedConnectionLog(String event) {
    this.event = event;
  }

  /** Without a certificate. */
  public void log(SocketAddress caller, String reason) {
    log(caller, null, reason);
  }

  /**
   * @param shown the caller's certificate, null for none
   */
  void log(SocketAddress caller, X509Certificate shown, String reason) {
    String host =
        caller instanceof InetSocketAddress address
            ? address.getAddress().getHostAddress()
            : String.valueOf(caller);
    long untold = repeats.record(host + " " + reason);
    if (untold < 0) {
      return;
    }
    List<Object> fields =
        new ArrayList<>(
            List.of(
                "remote-addr",
                caller instanceof InetSocketAddress address
                    ? host + ":" + address.getPort()
                    : host));
    if (shown != null) {
      SubjectNames names = SubjectNames.of(shown);
      fields.addAll(List.of("ip-addresses", names.addresses(), "dns-names", names.hosts()));
    }
    if (untold > 0) {
      fields.addAll(List.of("not-logged", untold));
    }
    fields.addAll(List.of("error", reason));
    LOG.warn(event, fields.toArray());
  }
}
