package io.kvorum.server.process;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.server.base.FreePorts;
import io.kvorum.server.tls.TestCertificate;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A member and an agent that may open {@value #DESCRIPTORS} files each. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(120)
class AccessLimitsIT {
  private static final int DESCRIPTORS = 512;
  private static final String RANGE = "{\"key\":\"YQ==\"}";
  private static final String WARNING = "too many open connections";

  private final List<Integer> ports = FreePorts.some(4);
  private final int metrics = ports.get(0);
  private final int secure = ports.get(1);
  private final int agentPort = ports.get(2);
  private final int agentMetrics = ports.get(3);
  private Processes members;
  private Process member;
  private Process agent;
  private Path agentLog;
  private Path certificate;

  @BeforeAll
  void start(@TempDir Path temp) throws Exception {
    Path limited = temp.resolve("limited");
    Files.writeString(
        limited,
        "#!/bin/bash\nulimit -n %d\nexec '%s' \"$@\"\n"
            .formatted(DESCRIPTORS, Processes.DIST.resolve("bin/kvorum")));
    assertThat(limited.toFile().setExecutable(true)).isTrue();
    certificate = temp.resolve("cert.pem");
    Path key = temp.resolve("key.pem");
    new TestCertificate.Recipe("CN=member").names("127.0.0.1").selfSigned().write(certificate, key);
    members = new Processes(temp, 1);
    member =
        members.start(
            limited,
            0,
            "--cert-file=" + certificate,
            "--key-file=" + key,
            "--listen-client-urls=" + url(members.clientPort(0)) + ",https://127.0.0.1:" + secure,
            "--listen-metrics-urls=" + url(metrics));
    agentLog = temp.resolve("agent.log");
    agent =
        Processes.command(
                agentLog,
                limited.toString(),
                "agent",
                "--endpoints=" + url(members.clientPort(0)),
                "--listen-client-urls=" + url(agentPort),
                "--listen-metrics-urls=" + url(agentMetrics))
            .start();
    members.awaitReady(0);
    awaitAgent("ready");
  }

  @AfterAll
  void stop() throws InterruptedException {
    agent.destroyForcibly().waitFor();
    members.close();
  }

  private void awaitAgent(String text) throws Exception {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(60);
    while (!Files.readString(agentLog).contains(text)) {
      assertThat(System.nanoTime()).as(Files.readString(agentLog)).isLessThan(deadline);
      Thread.sleep(20);
    }
  }

  private static String url(int port) {
    return "http://127.0.0.1:" + port;
  }

  private static Socket send(int port, String request) throws IOException {
    Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
    socket.setSoTimeout(30_000);
    socket.getOutputStream().write(request.getBytes(US_ASCII));
    return socket;
  }

  private static String get(String target, String headers) {
    return "GET " + target + " HTTP/1.1\r\nHost: localhost\r\n" + headers + "\r\n";
  }

  private static String status(Socket socket) throws IOException {
    try (socket) {
      return new BufferedReader(new InputStreamReader(socket.getInputStream(), US_ASCII))
          .readLine();
    }
  }

  /** Opens more connections than the process may have files. */
  private static void flood(int port, List<Socket> sockets) throws IOException {
    for (int i = 0; i < DESCRIPTORS + 50; i++) {
      sockets.add(send(port, "GET /"));
    }
  }

  private static long descriptors(Process process) throws IOException {
    try (Stream<Path> open = Files.list(Path.of("/proc/" + process.pid() + "/fd"))) {
      return open.count();
    }
  }

  private static void closeAll(List<Socket> sockets) throws IOException {
    for (Socket socket : sockets) {
      socket.close();
    }
  }

  @Test
  void a_member_writes_and_answers_peers_and_probes_while_clients_hold_all_they_may()
      throws Exception {
    PutRequest large =
        PutRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("large"))
            .setValue(ByteString.copyFrom(new byte[1 << 20]))
            .build();
    long revision = members.kv(0).put(large).getHeader().getRevision();
    int peer = URI.create(members.peerUrl(0)).getPort();
    List<Socket> sockets = new ArrayList<>();
    Socket waiting;
    try {
      flood(members.clientPort(0), sockets);
      waiting = send(members.clientPort(0), get("/version", ""));
      assertThat(status(send(metrics, get("/readyz", "")))).contains(" 200 ");
      assertThat(status(send(peer, get("/version", "")))).contains(" 200 ");
      members.awaitLine(0, WARNING);
      assertThat(Files.readString(members.log(0))).containsOnlyOnce(WARNING);

      flood(metrics, sockets);
      flood(peer, sockets);
      members.awaitLine(0, "\"ports\":\"metrics\"");
      members.awaitLine(0, "\"ports\":\"peer\"");
      assertThat(descriptors(member)).isLessThan(DESCRIPTORS - 50);
      // Enough for the Raft log to need new files.
      for (int i = 0; i < 70; i++) {
        assertThat(members.kv(0).put(large).getHeader().getRevision()).isEqualTo(++revision);
      }
    } finally {
      closeAll(sockets);
    }
    assertThat(status(waiting)).contains(" 200 ");
    assertThat(Files.readString(members.log(0))).doesNotContain("Too many open files");
  }

  @Test
  void an_agent_answers_probes_while_clients_hold_all_they_may() throws Exception {
    List<Socket> sockets = new ArrayList<>();
    try {
      flood(agentPort, sockets);
      assertThat(status(send(agentMetrics, get("/livez", "")))).contains(" 200 ");
      awaitAgent(WARNING);
      assertThat(descriptors(agent)).isLessThan(DESCRIPTORS - 50);
    } finally {
      closeAll(sockets);
    }
    assertThat(status(send(agentPort, get("/livez", "")))).contains(" 200 ");
  }

  private static HttpRequest.Builder range(String url) {
    return HttpRequest.newBuilder(URI.create(url)).POST(HttpRequest.BodyPublishers.ofString(RANGE));
  }

  @Test
  void headers_of_a_megabyte_are_taken_and_larger_ones_get_431() throws Exception {
    String cookie = "a=" + "b".repeat(1_040_000);
    String upgrade =
        "Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n"
            + "Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n";
    for (int port : List.of(members.clientPort(0), agentPort)) {
      try (HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
        HttpRequest request = range(url(port) + "/v3/kv/range").header("Cookie", cookie).build();
        assertThat(http.send(request, HttpResponse.BodyHandlers.ofString()).body())
            .contains("\"revision\"");
      }
      assertThat(status(send(port, get("/v3/watch", upgrade + "Cookie: " + cookie + "\r\n"))))
          .contains(" 101 ");
    }
    for (int port : List.of(members.clientPort(0), metrics, agentPort)) {
      assertThat(status(send(port, get("/livez?" + cookie, "")))).contains(" 200 ");
      assertThat(status(send(port, get("/livez", "Cookie: " + cookie.repeat(2) + "\r\n"))))
          .isEqualTo("HTTP/1.1 431 Request Header Fields Too Large");
    }

    KeyStore trusted = KeyStore.getInstance(KeyStore.getDefaultType());
    trusted.load(null, null);
    try (var pem = Files.newInputStream(certificate)) {
      trusted.setCertificateEntry(
          "member", CertificateFactory.getInstance("X.509").generateCertificate(pem));
    }
    TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
    trust.init(trusted);
    SSLContext tls = SSLContext.getInstance("TLS");
    tls.init(null, trust.getTrustManagers(), null);
    try (HttpClient http = HttpClient.newBuilder().sslContext(tls).build()) {
      HttpRequest request =
          range("https://127.0.0.1:" + secure + "/v3/kv/range").header("Cookie", cookie).build();
      HttpResponse<String> response = http.send(request, HttpResponse.BodyHandlers.ofString());
      assertThat(response.version()).isEqualTo(HttpClient.Version.HTTP_2);
      assertThat(response.body()).contains("\"revision\"");
    }
  }

  @Test
  void a_doubled_slash_is_redirected_as_by_etcd() throws Exception {
    String client = url(members.clientPort(0));
    try (HttpClient plain = HttpClient.newHttpClient();
        HttpClient following =
            HttpClient.newBuilder().followRedirects(HttpClient.Redirect.NORMAL).build()) {
      for (String url :
          List.of(
              client + "//v3/kv/range",
              client + "/v3//kv/range",
              client + "/v3beta//kv/range",
              client + "/v3/a/.././kv/range",
              url(agentPort) + "//v3/kv/range")) {
        HttpRequest request = range(url + "?a=b%20c").build();
        HttpResponse<String> moved = plain.send(request, HttpResponse.BodyHandlers.ofString());
        assertThat(moved.statusCode()).as(url).isEqualTo(307);
        assertThat(moved.headers().firstValue("Location")).hasValue("/v3/kv/range?a=b%20c");
        assertThat(following.send(request, HttpResponse.BodyHandlers.ofString()).body())
            .contains("\"revision\"");
      }
      HttpRequest foreign = HttpRequest.newBuilder(URI.create(url(metrics) + "//%5Ca%22/")).build();
      assertThat(plain.send(foreign, HttpResponse.BodyHandlers.ofString()).body())
          .isEqualTo("<a href=\"/%5Ca%22/\">Temporary Redirect</a>.\n\n");
    }
  }
}
