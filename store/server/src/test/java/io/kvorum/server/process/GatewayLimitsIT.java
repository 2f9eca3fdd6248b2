package io.kvorum.server.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.server.base.Await;
import io.kvorum.server.base.FreePorts;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublisher;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Sends large JSON requests to a member and to an agent with their smallest documented heaps. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class GatewayLimitsIT {
  private static final int MIB = 1 << 20;
  private static final int BODY_BYTES_MAX = 4 * MIB;
  private static final String LARGER_THAN_MAX =
      "429 {\"code\":8,\"message\":\"grpc: received message larger than max (";

  private SmallHeapMember member;
  private Process agent;
  private Path agentLog;
  private int agentPort;

  enum Target {
    MEMBER,
    AGENT
  }

  @BeforeAll
  void start(@TempDir Path temp) throws Exception {
    member = new SmallHeapMember(temp, SmallHeapMember.SMALLEST_DOCUMENTED_HEAP);
    agentLog = temp.resolve("agent.log");
    agentPort = FreePorts.one();
    ProcessBuilder command =
        Processes.shortLived(
            agentLog,
            Processes.DIST.resolve("bin").resolve("kvorum").toString(),
            "agent",
            "--endpoints=127.0.0.1:" + member.processes.clientPort(0),
            "--listen-client-urls=http://127.0.0.1:" + agentPort);
    // An agent on the JVM needs 192 MiB, of which the heap gets half.
    command.environment().merge("KVORUM_JVM_OPTIONS", " -Xmx96m", String::concat);
    agent = command.start();
    Await.until("the agent is ready", () -> Files.readString(agentLog).contains("ready to serve"));
  }

  @AfterEach
  void bothAreUnharmed() throws Exception {
    member.assertUnharmed();
    assertThat(Files.readString(agentLog)).doesNotContain("OutOf");
    assertThat(agent.isAlive()).isTrue();
  }

  @AfterAll
  void stop() throws InterruptedException {
    member.close();
    agent.destroyForcibly().waitFor();
  }

  private int port(Target target) {
    return target == Target.MEMBER ? member.processes.clientPort(0) : agentPort;
  }

  /** Returns the status and the body of the response. */
  private String post(Target target, String path, BodyPublisher body) throws Exception {
    URI uri = URI.create("http://127.0.0.1:" + port(target) + "/v3/" + path);
    try (HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
      var request = HttpRequest.newBuilder(uri).timeout(Duration.ofMinutes(1)).POST(body).build();
      var response = http.send(request, HttpResponse.BodyHandlers.ofString());
      return response.statusCode() + " " + response.body();
    }
  }

  private String post(Target target, String path, String body) throws Exception {
    return post(target, path, BodyPublishers.ofString(body));
  }

  private static String put(int valueBytes) {
    String value = Base64.getEncoder().encodeToString(new byte[valueBytes]);
    return "{\"key\":\"YQ==\",\"value\":\"" + value + "\"}";
  }

  private static String repeated(String start, String piece, String end, int bytes) {
    return start + piece.repeat((bytes - start.length() - end.length()) / piece.length()) + end;
  }

  @ParameterizedTest
  @EnumSource
  void anOversizedPutGetsEtcdsResponse(Target target) throws Exception {
    assertThat(post(target, "kv/put", put(1_500_000))).startsWith("200 ");
    assertThat(post(target, "kv/put", put(1_600_000)))
        .isEqualTo("400 {\"code\":3,\"message\":\"etcdserver: request is too large\"}");
    assertThat(post(target, "kv/put", put(3_000_000)))
        .isEqualTo(LARGER_THAN_MAX + "3000008 vs. 2097152)\"}");
    for (int valueBytes : List.of(3_200_000, 20_000_000)) {
      byte[] body = put(valueBytes).getBytes(UTF_8);
      assertThat(postBeforeReading(target, body))
          .startsWith("HTTP/1.1 429 ")
          .contains(LARGER_THAN_MAX.substring("429 ".length()));
      var chunked = BodyPublishers.ofInputStream(() -> new ByteArrayInputStream(body));
      assertThat(post(target, "kv/put", chunked)).startsWith(LARGER_THAN_MAX);
    }
  }

  /** Sends the whole body first, as Python's clients do. */
  private String postBeforeReading(Target target, byte[] body) throws IOException {
    String head =
        "POST /v3/kv/put HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\nContent-Length: ";
    try (var socket = new Socket(InetAddress.getLoopbackAddress(), port(target))) {
      socket.getOutputStream().write((head + body.length + "\r\n\r\n").getBytes(UTF_8));
      socket.getOutputStream().write(body);
      return new String(socket.getInputStream().readAllBytes(), UTF_8);
    }
  }

  @Test
  void aBodyMayBeTwiceAsLargeAsAMessage() throws Exception {
    for (int more = -1; more <= 1; more++) {
      String body = repeated("{\"key\":\"YQ==\"", " ", "}", BODY_BYTES_MAX + more);
      assertThat(post(Target.MEMBER, "kv/range", body))
          .startsWith(more <= 0 ? "200 " : LARGER_THAN_MAX + "4194305 vs. 4194304)");
    }
  }

  @ParameterizedTest
  @EnumSource
  void aBodyOfTinyValuesIsRefusedBeforeItIsParsed(Target target) throws Exception {
    String numbers = repeated("{\"a\":[", "0,", "0]}", BODY_BYTES_MAX);
    String compares = repeated("{\"compare\":[", "{},", "{}]}", BODY_BYTES_MAX);
    String refusal = "{\"code\":8,\"message\":\"kvorum: request is too large: parsing its JSON";
    assertThat(post(target, "kv/range", numbers)).startsWith("429 " + refusal);
    assertThat(post(target, "kv/txn", compares)).startsWith("429 " + refusal);
    assertThat(post(target, "watch", numbers)).startsWith("429 {\"error\":" + refusal);
    var chunked =
        BodyPublishers.fromPublisher(BodyPublishers.ofString(compares.substring(0, MIB) + "]}"));
    assertThat(post(target, "watch", chunked)).startsWith("429 {\"error\":" + refusal);
  }

  @ParameterizedTest
  @EnumSource
  void concurrentRequestsJustBelowTheLimitAreServedOrToldToRetry(Target target) throws Exception {
    String names =
        IntStream.range(0, 130_000)
            .mapToObj(i -> "\"" + i + "\":0")
            .collect(Collectors.joining(",", "{\"key\":\"YQ==\",", "}"));
    String nested = "[".repeat(90) + "]".repeat(90) + ",";
    String start = "{\"key\":\"YQ==\",\"a\":[";
    for (String body :
        List.of(
            names,
            repeated(start, "{},", "0]}", 480_000),
            repeated(start, nested, "0]}", 600_000),
            repeated(start + "\"", "a", "\u20ac\"]}", 3 * MIB))) {
      List<String> responses =
          SmallHeapMember.concurrently(6, () -> post(target, "kv/range", body));
      assertThat(responses)
          .anyMatch(response -> response.startsWith("200 "))
          .allMatch(response -> response.startsWith("200 ") || response.contains("too many requ"));
    }
  }
}
