package io.kvorum.server.front;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ManagedChannel;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.server.tls.Authority;
import io.kvorum.server.tls.IncomingTls;
import io.kvorum.server.tls.TlsFiles;
import io.kvorum.server.tls.TlsSettings;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.KeyStore;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests plain HTTP/2 requests on a gRPC port, with a third-party client. */
class Http2RequestsTest {
  private static final int MAX_BODY = 1 << 20;

  @TempDir Path temp;

  private final EventLoops loops = EventLoops.single("test");
  private final CountDownLatch gone = new CountDownLatch(1);
  private final CountDownLatch waiting = new CountDownLatch(1);
  private Authority authority;
  private GrpcPort port;
  private HttpClient client;

  @BeforeEach
  void open() throws Exception {
    authority = new Authority("root");
    authority.issue("server", "localhost").write(temp.resolve("cert"), temp.resolve("key"));
    TlsSettings settings =
        new TlsSettings(
            temp.resolve("cert").toString(),
            temp.resolve("key").toString(),
            "",
            "",
            "",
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
    var service = new OneKey();
    port =
        GrpcPort.open(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
            loops,
            List.of(service.bindService()),
            List.of(),
            null,
            routes(),
            PortTls.only(
                new IncomingTls(IncomingTls.Side.CLIENT, settings, TlsFiles.open(settings))),
            new GrpcPort.Bounds(MAX_BODY, MAX_BODY, 1_000, 5_000, false, 0, 0, false),
            null,
            new InboundBudget(MAX_BODY, System::nanoTime),
            null);
    KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
    store.load(null, null);
    store.setCertificateEntry("ca", authority.certificate);
    TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
    trust.init(store);
    SSLContext tls = SSLContext.getInstance("TLS");
    tls.init(null, trust.getTrustManagers(), null);
    client = HttpClient.newBuilder().sslContext(tls).version(HttpClient.Version.HTTP_2).build();
  }

  @AfterEach
  void close() {
    client.shutdownNow();
    port.close();
    loops.close();
  }

  private HttpHandler routes() {
    return new HttpRoutes()
        .get(
            "/hello",
            request ->
                HttpResponse.ok(
                    HttpResponse.PLAIN,
                    request.secure()
                        + " "
                        + request.parameter("a")
                        + " "
                        + request.header("x-own")))
        .route(
            "/echo",
            (request, responder) ->
                responder.respond(
                    new HttpResponse(200, Map.of("Content-Type", "a/b"), request.body())))
        .route("/waits", (request, responder) -> waiting.countDown())
        .route(
            "/broken",
            (request, responder) -> {
              throw new IllegalStateException("broken");
            })
        .route(
            "/pieces",
            (request, responder) -> {
              HttpHandler.Stream out = responder.stream(200, Map.of());
              next(out, 0);
            })
        .route(
            "/endless",
            (request, responder) -> {
              responder.onGone(gone::countDown);
              responder.stream(200, Map.of()).write("first\n".getBytes(StandardCharsets.US_ASCII));
            });
  }

  private static void next(HttpHandler.Stream out, int number) {
    if (number == 100) {
      out.end();
    } else {
      out.write(new byte[10_000]);
      out.whenWritable(() -> next(out, number + 1));
    }
  }

  private java.net.http.HttpRequest.Builder request(String path) {
    return java.net.http.HttpRequest.newBuilder(
        URI.create("https://localhost:" + port.address().getPort() + path));
  }

  private java.net.http.HttpResponse<byte[]> send(java.net.http.HttpRequest.Builder request)
      throws Exception {
    var response = client.send(request.build(), BodyHandlers.ofByteArray());
    assertThat(response.version()).isEqualTo(HttpClient.Version.HTTP_2);
    return response;
  }

  @Test
  void requests_are_answered_beside_calls() throws Exception {
    assertThat(
            new String(
                send(request("/hello?a=b%20c").header("X-Own", "mine")).body(),
                StandardCharsets.UTF_8))
        .isEqualTo("true b c mine");
    var head = send(request("/hello").HEAD());
    assertThat(head.statusCode()).isEqualTo(405);
    assertThat(head.body()).isEmpty();
    assertThat(send(request("/none")).statusCode()).isEqualTo(404);
    assertThat(send(request("/broken")).statusCode()).isEqualTo(500);
    assertThat(send(request("/pieces")).body()).as("past every window").hasSize(1_000_000);
    ManagedChannel channel =
        NettyChannelBuilder.forAddress("localhost", port.address().getPort())
            .sslContext(
                GrpcSslContexts.configure(SslContextBuilder.forClient(), SslProvider.JDK)
                    .trustManager(authority.certificate)
                    .build())
            .build();
    try {
      assertThat(
              KVGrpc.newBlockingStub(channel)
                  .withDeadlineAfter(20, TimeUnit.SECONDS)
                  .range(RangeRequest.getDefaultInstance())
                  .getCount())
          .isEqualTo(1);
    } finally {
      channel.shutdownNow().awaitTermination(5, TimeUnit.SECONDS);
    }
  }

  @Test
  void bodies_are_whole_and_bounded() throws Exception {
    byte[] most = new byte[MAX_BODY];
    most[MAX_BODY - 1] = 7;
    var response = send(request("/echo").POST(BodyPublishers.ofByteArray(most)));
    assertThat(response.headers().firstValue("content-type")).contains("a/b");
    assertThat(response.body()).isEqualTo(most);
    assertThat(
            send(request("/echo").expectContinue(true).POST(BodyPublishers.ofString("x"))).body())
        .hasSize(1);
    List<CompletableFuture<java.net.http.HttpResponse<byte[]>>> many = new ArrayList<>();
    for (int i = 0; i < 50; i++) {
      many.add(
          client.sendAsync(
              request("/echo").POST(BodyPublishers.ofByteArray(new byte[i])).build(),
              BodyHandlers.ofByteArray()));
    }
    for (int i = 0; i < many.size(); i++) {
      assertThat(many.get(i).get(20, TimeUnit.SECONDS).body()).hasSize(i);
    }
    for (int bytes = MAX_BODY - 1; bytes <= MAX_BODY; bytes++) {
      assertThat(send(request("/echo").POST(BodyPublishers.ofByteArray(new byte[bytes]))).body())
          .hasSize(bytes);
    }
    for (int bytes : List.of(MAX_BODY + 1, 20 * MAX_BODY)) {
      var refusal = send(request("/echo").POST(BodyPublishers.ofByteArray(new byte[bytes])));
      assertThat(refusal.statusCode()).isEqualTo(429);
      assertThat(refusal.body())
          .asString()
          .isEqualTo(
              "{\"code\":8,\"message\":\"grpc: received message larger than max (%d vs. %d)\"}",
              bytes, MAX_BODY);
    }
    assertThat(send(request("/echo").POST(BodyPublishers.ofString("x"))).body())
        .as("the connection goes on")
        .hasSize(1);
  }

  @Test
  void bodies_of_all_requests_together_are_bounded_until_they_are_answered() throws Exception {
    byte[] most = new byte[MAX_BODY];
    var held =
        client.sendAsync(
            request("/waits").POST(BodyPublishers.ofByteArray(most)).build(),
            BodyHandlers.ofByteArray());
    assertThat(waiting.await(20, TimeUnit.SECONDS)).isTrue();
    var refused = send(request("/echo").POST(BodyPublishers.ofByteArray(new byte[10_000])));
    assertThat(refused.statusCode()).isEqualTo(500);
    assertThat(new String(refused.body(), StandardCharsets.US_ASCII))
        .isEqualTo("{\"code\":2,\"message\":\"etcdserver: too many requests\"}");
    assertThat(send(request("/echo").POST(BodyPublishers.ofByteArray(new byte[100]))).body())
        .as("small ones are not counted")
        .hasSize(100);
    held.cancel(true);
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(20);
    while (send(request("/echo").POST(BodyPublishers.ofByteArray(most))).statusCode() != 200) {
      assertThat(System.nanoTime()).as("room again").isLessThan(deadline);
    }
  }

  @Test
  void who_answers_learns_that_nobody_listens_any_more() throws Exception {
    var response = client.send(request("/endless").build(), BodyHandlers.ofInputStream());
    try (InputStream body = response.body()) {
      assertThat(new String(body.readNBytes(6), StandardCharsets.US_ASCII)).isEqualTo("first\n");
    }
    assertThat(gone.await(20, TimeUnit.SECONDS)).isTrue();
  }
}
