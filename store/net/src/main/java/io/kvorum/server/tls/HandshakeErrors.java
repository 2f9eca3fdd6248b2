package io.kvorum.server.tls;

import io.netty.handler.ssl.NotSslRecordException;
import java.nio.channels.ClosedChannelException;
import java.security.cert.CertificateException;
import java.util.Map;

/** Describes a failed handshake with Go's wording, which etcd's users know, followed by advice. */
public final class HandshakeErrors {
  private static final String ALERT = "Received fatal alert: ";

  /**
   * Go's names for the TLS alerts (RFC 8446, 6) that differ by more than spaces for underscores.
   */
  private static final Map<String, String> ALERTS =
      Map.of(
          "certificate_unknown",
          "unknown certificate",
          "unknown_ca",
          "unknown certificate authority",
          "certificate_expired",
          "expired certificate",
          "certificate_revoked",
          "revoked certificate",
          "protocol_version",
          "protocol version not supported");

  private HandshakeErrors() {}

  /** Describes the failed handshake of an incoming connection. */
  public static String ofIncoming(Throwable failure) {
    if (find(failure, NotSslRecordException.class) != null) {
      // The JDK's message would quote the bytes that were sent.
      return "tls: first record does not look like a TLS handshake; this port requires https://";
    }
    return find(failure, ClosedChannelException.class) == null ? reason(failure) : "EOF";
  }

  /** Describes the failed handshake of an outgoing connection. */
  public static String ofOutgoing(Throwable failure) {
    if (find(failure, NotSslRecordException.class) != null) {
      return "tls: first record does not look like a TLS handshake; the other side may be listening"
          + " without TLS (http://)";
    }
    return find(failure, ClosedChannelException.class) == null
        ? reason(failure)
        : "EOF: the other side closed the connection; its log may say why";
  }

  private static String reason(Throwable failure) {
    CertificateException refused = find(failure, CertificateException.class);
    if (refused != null) {
      return "tls: failed to verify certificate: " + refused.getMessage();
    }
    Throwable root = failure;
    while (root.getCause() != null) {
      root = root.getCause();
    }
    String text = String.valueOf(root.getMessage());
    int alert = text.indexOf(ALERT);
    if (alert >= 0) {
      String name = text.substring(alert + ALERT.length());
      String hint =
          name.contains("certificate") || name.contains("ca")
              ? "; the other side rejected this certificate, its log may say why"
              : "";
      return "remote error: tls: " + ALERTS.getOrDefault(name, name.replace('_', ' ')) + hint;
    }
    return text.contains("Empty client certificate chain")
        ? "tls: client didn't provide a certificate"
        : "tls: " + text;
  }

  private static <T extends Throwable> T find(Throwable failure, Class<T> kind) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (kind.isInstance(cause)) {
        return kind.cast(cause);
      }
    }
    return null;
  }
}
