package io.kvorum.server.front;

import com.google.common.net.InetAddresses;
import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.inprocess.InProcessSocketAddress;
import io.kvorum.client.x509.SubjectNames;
import io.netty.channel.Channel;
import io.netty.handler.ssl.SslHandler;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.charset.StandardCharsets;
import java.security.cert.X509Certificate;
import java.util.Optional;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;

/**
 * The connection on which a call reached this process. The JSON gateway and the lock and election
 * services call other services in a client's name, and pass the client's origin on in the metadata.
 * That metadata is ignored on calls from outside, so a client cannot choose its origin.
 *
 * @param protocol {@code grpc}, {@code http} or {@code websocket}
 * @param address {@code IP:PORT}, or {@code unix} for a Unix socket
 * @param partOf the full name of the lock or election method that made this call, or empty
 * @param certificate the subject of the verified client certificate, or empty
 */
public record CallOrigin(String protocol, String address, String partOf, String certificate) {
  /** The origin of a call that this process makes for no client. */
  public static final CallOrigin NONE = new CallOrigin("", "", "", "");

  /** The CN of a connection's verified client certificate, or empty. Plaintext has none. */
  public static final Attributes.Key<String> COMMON_NAME = Attributes.Key.create("kvorum-cn");

  /** The gateway never copies a binary header from an HTTP request. */
  private static final Metadata.Key<byte[]> KEY =
      Metadata.Key.of("kvorum-call-origin-bin", Metadata.BINARY_BYTE_MARSHALLER);

  public static CallOrigin of(ServerCall<?, ?> call, Metadata headers) {
    SocketAddress remote = call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
    if (!(remote instanceof InProcessSocketAddress)) {
      SSLSession session = call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION);
      return new CallOrigin("grpc", address(remote), "", subject(session));
    }
    return passedIn(headers);
  }

  static CallOrigin passedIn(Metadata headers) {
    byte[] passed = headers.get(KEY);
    if (passed == null) {
      return NONE;
    }
    // Only the last part is a client's text, so only it can contain the separator.
    String[] parts = new String(passed, StandardCharsets.UTF_8).split("\n", 4);
    return new CallOrigin(parts[0], parts[1], parts[2], parts[3]);
  }

  static CallOrigin ofHttp(Channel connection) {
    SslHandler tls = connection.pipeline().get(SslHandler.class);
    String certificate = subject(tls == null ? null : tls.engine().getSession());
    return new CallOrigin("http", address(connection.remoteAddress()), "", certificate);
  }

  public CallOrigin overWebSocket() {
    return new CallOrigin("websocket", address, partOf, certificate);
  }

  public CallOrigin asPartOf(String method) {
    return new CallOrigin(protocol, address, method, certificate);
  }

  /** Adds this origin to the metadata of a call inside this process. */
  public void passOn(Metadata headers) {
    String text = String.join("\n", protocol, address, partOf, certificate);
    headers.put(KEY, text.getBytes(StandardCharsets.UTF_8));
  }

  static String address(SocketAddress remote) {
    return switch (remote) {
      case null -> "";
      case InetSocketAddress inet ->
          InetAddresses.toUriString(inet.getAddress()) + ":" + inet.getPort();
      default -> "unix";
    };
  }

  static String commonName(SSLSession session) {
    return certificate(session).map(SubjectNames::commonName).orElse("");
  }

  private static String subject(SSLSession session) {
    return certificate(session).map(leaf -> leaf.getSubjectX500Principal().getName()).orElse("");
  }

  private static Optional<X509Certificate> certificate(SSLSession session) {
    try {
      return session != null && session.getPeerCertificates()[0] instanceof X509Certificate leaf
          ? Optional.of(leaf)
          : Optional.empty();
    } catch (SSLPeerUnverifiedException noCertificate) {
      return Optional.empty();
    }
  }
}
