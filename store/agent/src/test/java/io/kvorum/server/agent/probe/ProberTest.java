package io.kvorum.server.agent.probe;

import static io.kvorum.server.agent.probe.ScriptedServer.STALL;
import static io.kvorum.server.agent.probe.ScriptedServer.redirect;
import static io.kvorum.server.agent.probe.ScriptedServer.response;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Server;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.kvorum.protocol.health.HealthCheckRequest;
import io.kvorum.protocol.health.HealthCheckResponse;
import io.kvorum.protocol.health.HealthCheckResponse.ServingStatus;
import io.kvorum.protocol.health.HealthGrpc;
import io.kvorum.server.agent.probe.ProbeResult.Failure;
import io.kvorum.server.agent.probe.ProbeResult.Inconclusive;
import io.kvorum.server.base.FreePorts;
import io.kvorum.server.front.EventLoops;
import io.kvorum.server.tls.TestCertificate;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Probes real sockets. The expected results and requests are those of the kubelet. */
@Timeout(60)
class ProberTest {
  private static final ProbeResult SUCCESS = new ProbeResult.Success();
  private static final InetAddress LOOPBACK = InetAddress.ofLiteral("127.0.0.1");

  private final EventLoops loops = EventLoops.single("prober-test");
  private final ScriptedServer server = new ScriptedServer();
  private String registeredHost = "127.0.0.1";
  private Duration timeout = Duration.ofSeconds(20);
  private volatile ServingStatus health = ServingStatus.SERVING;
  private volatile long healthDelayMillis;

  ProberTest() throws IOException {}

  @AfterEach
  void stop() throws IOException {
    server.close();
    loops.close();
  }

  private ProbeResult probe(String url, String... headers) throws InterruptedException {
    ProbeTarget target = ProbeTarget.parse("--readiness", url, registeredHost).orElseThrow();
    ProbeHeaders parsed = ProbeHeaders.parse("--readiness-header", List.of(headers));
    return new Prober(registeredHost, loops, System::nanoTime)
        .run(new ProbeSettings(target, parsed, Duration.ZERO, Duration.ofSeconds(1), timeout));
  }

  private ProbeResult get(String path, String... headers) throws InterruptedException {
    return probe("http://:" + server.port() + path, headers);
  }

  private static void assertUnreachable(ProbeResult result) {
    assertThat(result)
        .isInstanceOfSatisfying(
            Failure.class, failure -> assertThat(failure.unreachable()).isTrue());
  }

  @ParameterizedTest
  @CsvSource({
    "101,false",
    "200,true",
    "204,true",
    "302,true",
    "304,true",
    "399,true",
    "400,false",
    "503,false"
  })
  void aStatusFrom200To399Passes(int status, boolean passes) throws Exception {
    server.answer(response(status));
    assertThat(get("/")).isEqualTo(passes ? SUCCESS : new Failure("HTTP status " + status));
  }

  @Test
  void informationalResponsesLargeHeadersAndBareLineFeedsAreAccepted() throws Exception {
    for (String text :
        List.of(
            "HTTP/1.1 103 Early Hints\r\n\r\n" + response(200),
            response(200, "Set-Cookie: " + "x".repeat(100_000)),
            "HTTP/1.1 200 OK\n\nok\n")) {
      server.answer(text);
      assertThat(get("/")).isEqualTo(SUCCESS);
    }
  }

  @Test
  void theDefaultHeadersAreThoseOfTheKubelet() throws Exception {
    get("/ready?deep=1");
    assertThat(server.requests.getFirst())
        .containsExactly(
            "GET /ready?deep=1 HTTP/1.1",
            "Host: 127.0.0.1:" + server.port(),
            "User-Agent: kube-probe/1.37",
            "Accept: */*",
            "Connection: close");
  }

  @Test
  void headersReplaceOrRemoveTheDefaultsAndMayRepeat() throws Exception {
    get(
        "/",
        "host: app.test",
        "User-Agent:",
        "Accept: ",
        "x-a: 1, 2",
        "X-A:ü:3",
        "Content-Length: 7");
    assertThat(server.requests.getFirst())
        .containsExactly(
            "GET / HTTP/1.1", "Host: app.test", "X-A: 1, 2", "X-A: ü:3", "Connection: close");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "'' | /",
        "?a=%zz | /?a=%zz",
        "/a%2Fb[1]#top | /a%2Fb[1]",
        "/a b/ü%2F! | /a%20b/%C3%BC/%21",
        "/100%?x | /100%25%3Fx",
        "/a/../b | /a/../b"
      })
  void aPathIsEscapedAsByTheKubelet(String path, String sent) throws Exception {
    get(path);
    assertThat(server.requests.getFirst().getFirst()).isEqualTo("GET " + sent + " HTTP/1.1");
  }

  @ParameterizedTest
  @CsvSource({"/ready/,/ready/", "up,/a/up", "../up?x,/up?x", "?x,/a/ready?x", "/b c,/b%20c"})
  void aRedirectOnTheSameHostDecidesTheResult(String location, String followed) throws Exception {
    server.answer(redirect(location), response(503));
    assertThat(get("/a/ready")).isEqualTo(new Failure("HTTP status 503"));
    assertThat(server.requests.getLast().getFirst()).isEqualTo("GET " + followed + " HTTP/1.1");
  }

  @Test
  void aRedirectKeepsTheHeadersButAnAbsoluteOneResetsTheHost() throws Exception {
    try (ScriptedServer other = new ScriptedServer()) {
      server.answer(redirect("/b"), redirect("http://127.0.0.1:" + other.port() + "/c"));
      assertThat(get("/a", "Host: app.test", "Authorization: secret")).isEqualTo(SUCCESS);
      assertThat(server.requests.getLast()).contains("Host: app.test", "Authorization: secret");
      assertThat(other.requests.getFirst())
          .contains("Host: 127.0.0.1:" + other.port(), "Authorization: secret")
          .contains("Referer: http://127.0.0.1:" + server.port() + "/b");
    }
  }

  @Test
  void aRedirectToAnotherHostPassesAndIsNotFollowed() throws Exception {
    server.answer(redirect("http://localhost:" + server.port() + "/login"), response(503));
    assertThat(get("/")).isEqualTo(SUCCESS);
    assertThat(server.requests).hasSize(1);
  }

  @Test
  void theTenthRedirectAndAMalformedOneFail() throws Exception {
    List<String> script = new ArrayList<>(Collections.nCopies(9, redirect("/again")));
    script.add(response(200));
    server.answer(script.toArray(String[]::new));
    assertThat(get("/")).isEqualTo(SUCCESS);
    script.addFirst(redirect("/again"));
    server.answer(script.toArray(String[]::new));
    assertThat(get("/")).isEqualTo(new Failure("stopped after 10 redirects"));
    server.answer(redirect("/%zz"));
    assertThat(get("/")).isEqualTo(new Failure("the Location header of a redirect is not a URL"));
  }

  @Test
  void anEndlessBodyIsReadOnlyUpToTheLimit() throws Exception {
    server.answer("HTTP/1.1 200 OK\r\n\r\n" + "x".repeat(10 << 10) + STALL);
    assertThat(get("/")).isEqualTo(SUCCESS);
  }

  @Test
  void aTruncatedBodyIsInconclusiveAfterThreeAttempts() throws Exception {
    String truncated = "HTTP/1.1 503 X\r\nContent-Length: 5\r\n\r\nab";
    server.answer(truncated);
    assertThat(get("/")).isInstanceOf(Inconclusive.class);
    assertThat(server.requests).hasSize(3);
    server.answer(truncated, truncated, response(200));
    assertThat(get("/")).isEqualTo(SUCCESS);
  }

  @Test
  void aServerThatHangsUpOrSpeaksAnotherProtocolFailsWithoutBeingQuoted() throws Exception {
    server.answer("");
    assertThat(get("/")).isEqualTo(new Failure("the application closed the connection"));
    server.answer("secret secret secret\r\n\r\n");
    assertThat(get("/")).isEqualTo(new Failure("the response is not valid HTTP"));
  }

  @Test
  void aSilentServerFailsEveryProtocolAtTheTimeout() throws Exception {
    timeout = Duration.ofMillis(100);
    try (ServerSocket silent = new ServerSocket(0, 50, LOOPBACK)) {
      for (String scheme : List.of("http", "https", "h2c", "grpc", "grpcs")) {
        assertThat(probe(scheme + "://:" + silent.getLocalPort()))
            .as(scheme)
            .isEqualTo(new Failure("no answer within the timeout of 100 ms"));
      }
    }
  }

  @Test
  void aClosedPortIsUnreachableAndAnOpenOneIsFoundByName() throws Exception {
    assertThat(probe("tcp://localhost:" + server.port())).isEqualTo(SUCCESS);
    assertThat(probe("http://localhost:" + server.port())).isEqualTo(SUCCESS);
    assertUnreachable(probe("tcp://:" + FreePorts.one()));
    assertUnreachable(probe("http://:" + FreePorts.one()));
  }

  @Test
  @EnabledOnOs(value = OS.LINUX, disabledReason = "only Linux answers on all of 127.0.0.0/8")
  void aProbeOfLoopbackGoesToTheRegisteredAddressOnlyIfNothingListens() throws Exception {
    registeredHost = "127.0.0.2";
    InetAddress pod = InetAddress.ofLiteral(registeredHost);
    try (ScriptedServer onlyThere = new ScriptedServer(new ServerSocket(server.port(), 5, pod))) {
      server.answer(response(503));
      String url = "http://127.0.0.1:" + server.port();
      assertThat(probe(url)).isEqualTo(new Failure("HTTP status 503"));
      assertThat(onlyThere.requests).isEmpty();
    }
    try (ScriptedServer onlyThere = new ScriptedServer(new ServerSocket(FreePorts.one(), 5, pod))) {
      assertThat(probe("http://127.0.0.1:" + onlyThere.port())).isEqualTo(SUCCESS);
    }
  }

  /** Returns TLS settings with a certificate that is expired, self-signed and for another name. */
  private static SslContextBuilder untrusted() {
    TestCertificate certificate =
        new TestCertificate.Recipe("CN=other")
            .names("other.test")
            .valid(Instant.EPOCH, Instant.EPOCH.plusSeconds(1))
            .selfSigned();
    return SslContextBuilder.forServer(certificate.keys().getPrivate(), certificate.certificate());
  }

  @Test
  void httpsDoesNotVerifyTheCertificateAlsoAfterARedirect() throws Exception {
    JdkSslContext tls = (JdkSslContext) untrusted().sslProvider(SslProvider.JDK).build();
    ServerSocket socket = tls.context().getServerSocketFactory().createServerSocket(0, 5, LOOPBACK);
    try (ScriptedServer secure = new ScriptedServer(socket)) {
      assertThat(probe("https://localhost:" + secure.port())).isEqualTo(SUCCESS);
      secure.answer(response(503));
      server.answer(redirect("https://127.0.0.1:" + secure.port()));
      assertThat(get("/")).isEqualTo(new Failure("HTTP status 503"));
    }
  }

  private Server grpcServer(int port, boolean secure) throws IOException {
    NettyServerBuilder builder =
        NettyServerBuilder.forAddress(new InetSocketAddress(LOOPBACK, port));
    if (secure) {
      builder.sslContext(GrpcSslContexts.configure(untrusted()).build());
    }
    HealthGrpc.HealthImplBase service =
        new HealthGrpc.HealthImplBase() {
          @Override
          public void check(HealthCheckRequest request, StreamObserver<HealthCheckResponse> out) {
            ServingStatus status =
                request.getService().equals("my.Service") ? health : ServingStatus.UNKNOWN;
            CompletableFuture.delayedExecutor(healthDelayMillis, TimeUnit.MILLISECONDS)
                .execute(() -> {
                  out.onNext(HealthCheckResponse.newBuilder().setStatus(status).build());
                  out.onCompleted();
                });
          }
        };
    return builder.addService(service).build().start();
  }

  @ParameterizedTest
  @CsvSource({"grpc,h2c,false", "grpcs,https,true"})
  void grpcPassesOnlyWhileServingAndHttpAlsoSpeaksVersion2(String grpc, String http, boolean secure)
      throws Exception {
    Server application = grpcServer(0, secure);
    String url = grpc + "://:" + application.getPort() + "/my.Service";
    try {
      assertThat(probe(url)).isEqualTo(SUCCESS);
      health = ServingStatus.NOT_SERVING;
      assertThat(probe(url)).isEqualTo(new Failure("NOT_SERVING"));
      // A gRPC server speaks only HTTP/2, and rejects a request without gRPC's content type.
      assertThat(probe(http + "://:" + application.getPort() + "/a/b"))
          .isEqualTo(new Failure("HTTP status 415"));
    } finally {
      application.shutdownNow().awaitTermination();
    }
    timeout = Duration.ofSeconds(1);
    assertUnreachable(probe(url));
  }

  @Test
  void anAnswerAfterMoreThanASecondPassesWithinALongerTimeout() throws Exception {
    healthDelayMillis = 1_300;
    Server application = grpcServer(0, false);
    try {
      assertThat(probe("grpc://:" + application.getPort() + "/my.Service")).isEqualTo(SUCCESS);
    } finally {
      application.shutdownNow().awaitTermination();
    }
  }
}
