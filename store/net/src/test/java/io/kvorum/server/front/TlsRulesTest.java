package io.kvorum.server.front;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.kvorum.client.Address;
import io.kvorum.client.Calls;
import io.kvorum.client.Tls;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.server.tls.Authority;
import io.kvorum.server.tls.IncomingTls;
import io.kvorum.server.tls.OutgoingTls;
import io.kvorum.server.tls.TestCertificate;
import io.kvorum.server.tls.TestCertificate.Recipe;
import io.kvorum.server.tls.TlsFiles;
import io.kvorum.server.tls.TlsSettings;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.X509ExtendedKeyManager;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests CA constraints, expiry and cipher suites over real sockets, in both directions. */
@Timeout(120)
class TlsRulesTest {
  private static final GrpcPort.Bounds BOUNDS =
      new GrpcPort.Bounds(1_000, 1_000, 10, 5_000, false, 0, 0, false);
  private static final InetSocketAddress ANY =
      new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
  private static final HttpHandler OK =
      (request, responder) -> responder.respond(HttpResponse.ok(HttpResponse.PLAIN, "ok"));

  /** Long enough for twenty handshakes in a cold JVM on a busy machine. */
  private static final Duration SHORT_LIFE = Duration.ofSeconds(25);

  @TempDir Path temp;

  private final EventLoops loops = EventLoops.single("test");
  private final List<AutoCloseable> ports = new ArrayList<>();
  private final TestCertificate root = new Recipe("CN=root").authority(-1).selfSigned();
  private final TestCertificate server = new Recipe("CN=server").names("127.0.0.1").by(root);
  private int files;

  @AfterEach
  void close() throws Exception {
    for (AutoCloseable port : ports) {
      port.close();
    }
    loops.close();
  }

  /** With a trusted CA, clients must present a certificate. */
  private TlsSettings settings(
      TestCertificate trusted, TestCertificate own, TestCertificate... chain) {
    Path cert = temp.resolve("cert" + ++files);
    Path key = temp.resolve("key" + files);
    Path ca = temp.resolve("ca" + files);
    own.write(cert, key, chain);
    if (trusted != null) {
      Authority.write(ca, Authority.pem(trusted.certificate()));
    }
    return new TlsSettings(
        cert.toString(),
        key.toString(),
        "",
        "",
        trusted == null ? "" : ca.toString(),
        "",
        false,
        List.of(),
        List.of(),
        true,
        false,
        1,
        List.of(),
        "TLS1.2",
        "");
  }

  private static PortTls tls(IncomingTls.Side side, TlsSettings settings) throws Exception {
    return PortTls.only(new IncomingTls(side, settings, TlsFiles.open(settings)));
  }

  private InetSocketAddress grpcPort(IncomingTls.Side side, TlsSettings settings) throws Exception {
    GrpcPort port =
        GrpcPort.open(ANY, loops, List.of(), List.of(), OK, tls(side, settings), BOUNDS);
    ports.add(port);
    return port.address();
  }

  private InetSocketAddress metricsPort(TlsSettings settings) throws Exception {
    HttpPort port = HttpPort.open(ANY, loops, OK, tls(IncomingTls.Side.CLIENT, settings), 1_000);
    ports.add(port);
    return port.address();
  }

  private List<InetSocketAddress> everyPort(TestCertificate trusted) throws Exception {
    TlsSettings settings = settings(trusted, server);
    return List.of(
        grpcPort(IncomingTls.Side.CLIENT, settings),
        grpcPort(IncomingTls.Side.PEER, settings),
        metricsPort(settings));
  }

  /** A client that keeps its TLS sessions, also when it gets another certificate. */
  private static final class Client extends X509ExtendedKeyManager {
    private final SSLContext context = SSLContext.getInstance("TLS");
    private final InetSocketAddress port;
    private final String protocol;
    private TestCertificate[] chain;
    private int fullHandshakes;

    Client(InetSocketAddress port, String protocol, TestCertificate... chain) throws Exception {
      this.port = port;
      this.protocol = protocol;
      this.chain = chain;
      context.init(
          new KeyManager[] {this}, InsecureTrustManagerFactory.INSTANCE.getTrustManagers(), null);
    }

    boolean isServed(String... suites) {
      try (SSLSocket socket =
          (SSLSocket) context.getSocketFactory().createSocket(port.getAddress(), port.getPort())) {
        socket.setSoTimeout(20_000);
        socket.setEnabledProtocols(new String[] {protocol});
        if (suites.length > 0) {
          socket.setEnabledCipherSuites(suites);
        }
        socket
            .getOutputStream()
            .write("GET / HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n".getBytes(US_ASCII));
        return new String(socket.getInputStream().readAllBytes(), US_ASCII).endsWith("ok");
      } catch (IOException refused) {
        return false;
      }
    }

    @Override
    public String chooseClientAlias(String[] types, Principal[] issuers, Socket socket) {
      return List.of(types).contains("EC") ? "own" : null;
    }

    @Override
    public X509Certificate[] getCertificateChain(String alias) {
      fullHandshakes++;
      return Arrays.stream(chain).map(TestCertificate::certificate).toArray(X509Certificate[]::new);
    }

    @Override
    public PrivateKey getPrivateKey(String alias) {
      return chain[0].keys().getPrivate();
    }

    @Override
    public String[] getClientAliases(String type, Principal[] issuers) {
      return new String[] {"own"};
    }

    @Override
    public String[] getServerAliases(String type, Principal[] issuers) {
      return new String[0];
    }

    @Override
    public String chooseServerAlias(String type, Principal[] issuers, Socket socket) {
      return null;
    }
  }

  /** A call that reaches the server fails with UNIMPLEMENTED. */
  private static boolean call(ManagedChannel channel) throws Exception {
    return Calls.unary(
            channel,
            KVGrpc.getRangeMethod(),
            RangeRequest.getDefaultInstance(),
            TimeUnit.SECONDS.toNanos(20))
        .handle((none, failure) -> Status.fromThrowable(failure).getCode())
        .get()
        .equals(Status.Code.UNIMPLEMENTED);
  }

  private static boolean arrives(ManagedChannel channel) throws Exception {
    try {
      return call(channel);
    } finally {
      channel.shutdownNow();
    }
  }

  private static ManagedChannel library(InetSocketAddress port, TestCertificate trusted)
      throws IOException {
    Tls.Pem pem = Tls.Pem.of(Authority.pem(trusted.certificate()));
    return Address.parse("https://127.0.0.1:" + port.getPort(), false)
        .connect(new Tls(Optional.of(pem), Optional.empty(), false))
        .build();
  }

  private static boolean arrives(InetSocketAddress port, OutgoingTls tls) throws Exception {
    return arrives(
        NettyChannelBuilder.forAddress("127.0.0.1", port.getPort()).sslContext(tls).build());
  }

  private OutgoingTls outgoing(TestCertificate trusted) throws Exception {
    TlsSettings settings = settings(trusted, server);
    return new OutgoingTls(settings, TlsFiles.open(settings));
  }

  @Test
  void every_port_enforces_the_limits_of_the_trusted_ca() throws Exception {
    TestCertificate ca = new Recipe("CN=limited").authority(0).permits("ours.test").selfSigned();
    TestCertificate sub = new Recipe("CN=sub").authority(0).by(ca);
    for (InetSocketAddress port : everyPort(ca)) {
      TestCertificate inside = new Recipe("CN=a").names("a.ours.test").by(ca);
      TestCertificate outside = new Recipe("CN=a").names("a.theirs.test").by(ca);
      TestCertificate tooDeep = new Recipe("CN=a").names("a.ours.test").by(sub);
      assertThat(new Client(port, "TLSv1.3", inside).isServed()).isTrue();
      assertThat(new Client(port, "TLSv1.3", outside).isServed()).isFalse();
      assertThat(new Client(port, "TLSv1.3", tooDeep, sub).isServed()).isFalse();
    }
  }

  @Test
  void members_and_the_client_library_enforce_the_limits_of_the_trusted_ca() throws Exception {
    Instant now = Instant.now();
    TestCertificate inside = new Recipe("CN=ca").authority(0).permits("127.0.0.0/8").selfSigned();
    TestCertificate outside = new Recipe("CN=ca").authority(0).permits("10.0.0.0/8").selfSigned();
    TestCertificate expired =
        new Recipe("CN=ca").authority(0).valid(now.minusSeconds(99), now.minusSeconds(9)).by(root);
    assertServerIsTrusted(true, inside, inside);
    assertServerIsTrusted(false, outside, outside);
    assertServerIsTrusted(false, expired, expired);
    assertServerIsTrusted(false, inside, new Recipe("CN=sub").authority(0).by(inside));
  }

  private void assertServerIsTrusted(
      boolean expected, TestCertificate trusted, TestCertificate issuer) throws Exception {
    TestCertificate own = new Recipe("CN=server").names("127.0.0.1").by(issuer);
    InetSocketAddress port = grpcPort(IncomingTls.Side.PEER, settings(null, own, issuer));
    assertThat(arrives(port, outgoing(trusted))).as("member").isEqualTo(expected);
    assertThat(arrives(library(port, trusted))).as("client library").isEqualTo(expected);
  }

  @Test
  @Tag("integration")
  void no_session_is_resumed_after_a_certificate_of_its_chain_has_expired() throws Exception {
    // Load the TLS classes before the short-lived certificate is issued.
    assertThat(arrives(everyPort(root).getFirst(), outgoing(root))).isTrue();
    assertThat(arrives(library(everyPort(null).getFirst(), root))).isTrue();
    Instant begin = Instant.now().minusSeconds(60);
    Instant end = Instant.now().plus(SHORT_LIFE);
    TestCertificate brief = new Recipe("CN=brief").names("127.0.0.1").valid(begin, end).by(root);
    TestCertificate briefCa = new Recipe("CN=brief CA").authority(0).valid(begin, end).by(root);
    TestCertificate underBriefCa = new Recipe("CN=lasting").by(briefCa);
    InetSocketAddress client = grpcPort(IncomingTls.Side.CLIENT, settings(root, server));
    InetSocketAddress peer = grpcPort(IncomingTls.Side.PEER, settings(root, server));
    InetSocketAddress metrics = metricsPort(settings(briefCa, server));
    List<Client> expiring = new ArrayList<>();
    List<Client> renewing = new ArrayList<>();
    for (String protocol : List.of("TLSv1.2", "TLSv1.3")) {
      expiring.add(new Client(client, protocol, brief));
      expiring.add(new Client(peer, protocol, underBriefCa, briefCa));
      expiring.add(new Client(metrics, protocol, underBriefCa));
      renewing.add(new Client(client, protocol, brief));
    }
    InetSocketAddress briefServer = grpcPort(IncomingTls.Side.PEER, settings(null, brief));
    OutgoingTls member = outgoing(root);
    assertThat(arrives(briefServer, member)).isTrue();
    ManagedChannel library = library(briefServer, root);
    assertThat(call(library)).isTrue();
    library.enterIdle();
    assertThat(renewing).allMatch(Client::isServed);
    for (Client each : expiring) {
      assertThat(each.isServed()).isTrue();
      assertThat(each.isServed()).isTrue();
      assertThat(each.fullHandshakes).as("the second connection resumes").isEqualTo(1);
    }

    while (!Instant.now().isAfter(end)) {
      Thread.sleep(Duration.between(Instant.now(), end).plusMillis(1));
    }

    renewing.forEach(each -> each.chain = new TestCertificate[] {server});
    assertThat(renewing).allMatch(Client::isServed);
    assertThat(expiring).noneMatch(Client::isServed);
    assertThat(arrives(briefServer, member)).isFalse();
    assertThat(arrives(library)).isFalse();
  }

  @Test
  void every_port_takes_the_default_cipher_suites_of_etcd() throws Exception {
    for (InetSocketAddress port : everyPort(null)) {
      assertThat(new Client(port, "TLSv1.3").isServed("TLS_CHACHA20_POLY1305_SHA256")).isTrue();
      for (String cipher : List.of("CHACHA20_POLY1305_SHA256", "AES_128_CBC_SHA")) {
        assertThat(new Client(port, "TLSv1.2").isServed("TLS_ECDHE_ECDSA_WITH_" + cipher)).isTrue();
      }
      assertThat(new Client(port, "TLSv1.2").isServed("TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA384"))
          .isFalse();
    }
  }
}
