package io.kvorum.discovery;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.client.Tls;
import io.kvorum.client.x509.CertifiedKey;
import io.kvorum.client.x509.LenientTls;
import io.kvorum.client.x509.PemFile;
import io.kvorum.server.base.Await;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The library, with its default transport, accepts the certificates that etcd's client accepts. */
class UnusualCertificatesTest {
  private static final int TIMEOUT_MILLIS = 120_000;

  private final UnusualAuthority authority = new UnusualAuthority();
  @TempDir Path temp;

  /** Returns the first bytes of HTTP/2 that a server with mTLS receives, or the library's error. */
  private String connect(String serverPem, String clientPem) throws Exception {
    PemFile own = new PemFile("server", serverPem.getBytes(US_ASCII));
    TrustManager anyClient = new Tls(Optional.empty(), Optional.empty(), true).trustManager();
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(
        new KeyManager[] {CertifiedKey.read(own, own).keyManager()},
        new TrustManager[] {anyClient},
        null);
    Path client = Files.writeString(temp.resolve("client.pem"), clientPem);
    try (ServerSocket listener =
        context
            .getServerSocketFactory()
            .createServerSocket(0, 1, InetAddress.ofLiteral("127.0.0.1"))) {
      listener.setSoTimeout(TIMEOUT_MILLIS);
      StoreOptions options =
          StoreOptions.of("https://127.0.0.1:" + listener.getLocalPort())
              .withCaFile(Files.writeString(temp.resolve("ca.pem"), authority.ca))
              .withClientCertificate(client, client);
      try (ServiceDirectory directory = ServiceDirectory.open("services/x", options);
          SSLSocket socket = (SSLSocket) listener.accept()) {
        socket.setSoTimeout(TIMEOUT_MILLIS);
        socket.setNeedClientAuth(true);
        socket.setHandshakeApplicationProtocolSelector((_, _) -> "h2");
        try {
          return new String(socket.getInputStream().readNBytes(3), US_ASCII);
        } catch (IOException refused) {
          Await.until("the refusal is reported", () -> directory.trouble().isPresent());
          return directory.trouble().orElseThrow();
        }
      }
    }
  }

  @Test
  void aServerWithoutDigitalSignatureAndWithAnOddUriIsAccepted() throws Exception {
    String server = authority.issue("CN=member", "127.0.0.1");
    assertThat(connect(server, authority.issue("CN=app", "127.0.0.1"))).isEqualTo("PRI");
  }

  @Test
  void emptySubjectsWorkAfterTheApplicationHasOptedIn() throws Exception {
    LenientTls.install();
    String nameless = authority.issue("", "127.0.0.1");
    assertThat(connect(nameless, nameless)).isEqualTo("PRI");
  }

  @Test
  void suchAServerIsRefusedForAnotherAddressOrFromAnotherCa() throws Exception {
    String client = authority.issue("CN=app", "127.0.0.1");
    assertThat(connect(authority.issue("CN=member", "127.0.0.9"), client))
        .contains("is valid for 127.0.0.9, not 127.0.0.1");
    assertThat(connect(new UnusualAuthority().issue("CN=member", "127.0.0.1"), client))
        .contains("signed by unknown authority");
  }
}
