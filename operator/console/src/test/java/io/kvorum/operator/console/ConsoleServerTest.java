package io.kvorum.operator.console;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.protobuf.ByteString;
import io.grpc.ServerServiceDefinition;
import io.grpc.stub.ServerCalls;
import io.kvorum.operator.shared.grpc.StoreAdmin.Endpoint;
import io.kvorum.operator.shared.objects.ClusterRef;
import io.kvorum.protocol.v1.LoadGrpc;
import io.kvorum.protocol.v1.TimesGrpc;
import io.kvorum.protocol.v1.TimesOfResponse;
import io.kvorum.protocol.v1.TopResponse;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServer;
import io.vertx.core.http.HttpServerOptions;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the console's API over HTTP. */
@Timeout(60)
class ConsoleServerTest {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final String RUNNING =
      "{phase: Running, members: [{name: kv-0, role: Leader, phase: Voting}],"
          + " conditions: [{type: Ready, status: 'True', reason: AllHealthy}]}";
  private static final String STORE_TOKEN = "Kvorum-Store-Token";
  private static final String PUT = "{\"key\":\"YQ\",\"value\":\"Yg\",\"revision\":\"7\"}";
  private static Vertx vertx;
  private static HttpClient client;

  private final FakeClusterSource source = new FakeClusterSource();
  private final FakeAuthorizer authorizer = new FakeAuthorizer();
  private final ClusterRef shop = source.put("shop", "kv", RUNNING);
  private final ClusterRef bank = source.put("bank", "kv", RUNNING);
  private ConsoleServer server;
  private int port;

  @BeforeAll
  static void start() {
    vertx = Vertx.vertx();
    client = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  }

  @AfterAll
  static void stop() throws Exception {
    client.close();
    vertx.close().toCompletionStage().toCompletableFuture().get(10, TimeUnit.SECONDS);
  }

  private void serve(boolean actions, boolean loopback) {
    server =
        new ConsoleServer(
            vertx,
            new ConsoleServer.Options("kubernetes", "1.2.3", actions, loopback),
            authorizer,
            source,
            Clock.systemUTC());
    port = server.listen(new HttpServerOptions().setHost("127.0.0.1").setPort(0));
  }

  @AfterEach
  void close() {
    server.close();
  }

  private HttpRequest.Builder request(String path, String caller) {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + "/console/api/v1/" + path))
            .timeout(Duration.ofSeconds(30));
    return caller.isEmpty() ? request : request.header("Authorization", "Bearer " + caller);
  }

  private HttpResponse<String> get(String path, String caller) throws Exception {
    return client.send(request(path, caller).build(), HttpResponse.BodyHandlers.ofString());
  }

  private JsonNode found(String path, String caller) throws Exception {
    HttpResponse<String> answer = get(path, caller);
    assertThat(answer.statusCode()).as(answer.body()).isEqualTo(200);
    return JSON.readTree(answer.body());
  }

  private HttpResponse<String> post(String path, String caller, String body) throws Exception {
    return client.send(
        request(path, caller).POST(HttpRequest.BodyPublishers.ofString(body)).build(),
        HttpResponse.BodyHandlers.ofString());
  }

  private static String key(String text) {
    return Base64.getUrlEncoder()
        .withoutPadding()
        .encodeToString(text.getBytes(StandardCharsets.UTF_8));
  }

  @Test
  void aCallerSeesNoMoreThanItMay() throws Exception {
    serve(false, false);
    authorizer.give("ann", shop, ConsolePermission.VIEW);
    authorizer.give("ben", shop, ConsolePermission.VIEW, ConsolePermission.EVENTS);

    assertThat(found("clusters", "ann-token").path("items"))
        .extracting(item -> item.path("namespace").asText())
        .containsExactly("shop");
    assertThat(found("clusters", "eve-token").path("items")).isEmpty();
    assertThat(get("clusters/bank/kv", "ann-token").statusCode()).isEqualTo(403);
    assertThat(get("clusters/bank/none", "ann-token").statusCode())
        .as("whether there is one is not told")
        .isEqualTo(403);
    assertThat(found("clusters/shop/kv", "ben-token").path("events")).hasSize(1);
    assertThat(found("clusters/shop/kv", "ann-token").path("events"))
        .as("though somebody else has just seen them")
        .isEmpty();
  }

  @Test
  @Tag("integration")
  void aFullQuotaIsAProblemOnTheListAndOnThePageOfEveryCluster() throws Exception {
    String metrics =
        """
        kvorum_prefix_keys{prefix="app/"} 2
        kvorum_prefix_quota_keys{prefix="app/"} 2
        """;
    HttpServer member =
        vertx.createHttpServer().requestHandler(request -> request.response().end(metrics));
    member.listen(0, "127.0.0.1").toCompletionStage().toCompletableFuture().get();
    source.members = List.of(new Endpoint("kv-0", "http://127.0.0.1:" + member.actualPort()));
    // These clusters come before shop, which therefore has no graphs.
    for (int i = 0; i < 32; i++) {
      source.put("other", "kv" + i, RUNNING);
    }
    authorizer.give("ann", shop, ConsolePermission.VIEW);
    authorizer.give("ann", bank, ConsolePermission.VIEW);
    serve(false, false);

    while (found("clusters", "ann-token").findValuesAsText("healthy").contains("true")) {
      Thread.sleep(100);
    }
    String problem =
        "The quota of the prefix \"app/\" is full. Delete keys and compact, or raise the quota.";
    assertThat(found("clusters", "ann-token").findValuesAsText("message"))
        .containsExactly(problem, problem);
    assertThat(found("clusters/shop/kv", "ann-token").path("message").asText()).endsWith(problem);
  }

  @Test
  void nobodyIsAnsweredWithoutAToken() throws Exception {
    serve(false, false);

    for (String path :
        List.of("me", "clusters", "clusters/stream", "clusters/shop/kv/keys", "clusters/shop/kv")) {
      assertThat(get(path, "").statusCode()).as(path).isEqualTo(401);
      assertThat(get(path, "other").statusCode()).as(path).isEqualTo(401);
    }
    HttpResponse<String> me = get("me", "ann-token");
    assertThat(JSON.readTree(me.body()))
        .isEqualTo(
            JSON.readTree(
                "{\"name\":\"ann\",\"mode\":\"kubernetes\",\"actions\":false,"
                    + "\"version\":\"1.2.3\"}"));
    assertThat(me.headers().firstValue("Cache-Control")).contains("no-store");
    assertThat(me.headers().firstValue("X-Content-Type-Options")).contains("nosniff");
    assertThat(me.headers().firstValue("Content-Security-Policy").orElse(""))
        .contains("default-src 'self'", "frame-ancestors 'none'");
    assertThat(me.headers().firstValue("Access-Control-Allow-Origin")).isEmpty();
  }

  @Test
  void onLoopbackOnlyLoopbackNamesAreAnswered() throws Exception {
    serve(false, true);

    assertThat(statusFor("elsewhere.test:" + port)).contains(" 421 ");
    assertThat(statusFor("127.0.0.1.elsewhere.test")).contains(" 421 ");
    assertThat(statusFor("localhost:" + port)).contains(" 401 ");
    assertThat(statusFor("[::1]:" + port)).contains(" 401 ");
  }

  private String statusFor(String host) throws IOException {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      String request = "GET /console/api/v1/me HTTP/1.1\r\nHost: " + host + "\r\n\r\n";
      socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
      return new BufferedReader(
              new InputStreamReader(socket.getInputStream(), StandardCharsets.US_ASCII))
          .readLine();
    }
  }

  @Test
  void keysAreReadForThoseAloneWhoMay() throws Exception {
    serve(false, false);
    authorizer.give("ann", shop, ConsolePermission.VIEW);
    authorizer.give("ben", shop, ConsolePermission.KEYS);
    try (FakeKeys keys = new FakeKeys()) {
      keys.with("a/1", ByteString.copyFromUtf8("one"))
          .with("a/2", ByteString.copyFrom(new byte[] {1}))
          .with("b", ByteString.copyFrom(new byte[300_000]));
      source.members = List.of(keys.endpoint());

      for (String path :
          List.of(
              "keys",
              "key?key=YQ",
              "history?key=YQ",
              "watch",
              "diff?key=YQ",
              "usage",
              "quotas",
              "load",
              "deleted",
              "leases",
              "lease?id=1",
              "services?prefix=YQ")) {
        assertThat(get("clusters/shop/kv/" + path, "ann-token").statusCode()).isEqualTo(403);
      }
      assertThat(keys.reads).as("reads for somebody who may not").hasValue(0);

      JsonNode page = found("clusters/shop/kv/keys?limit=1&prefix=" + key("a/"), "ben-token");
      assertThat(page.at("/items/0/key/text").asText()).isEqualTo("a/1");
      assertThat(page.at("/items/0/size").asInt()).isEqualTo(3);
      assertThat(page.at("/items/0/lease").asText()).isEqualTo("ff");
      String next = "&after=" + key("a/1");
      page = found("clusters/shop/kv/keys?prefix=" + key("a/") + next, "ben-token");
      assertThat(page.path("items"))
          .extracting(item -> item.at("/key/text").asText())
          .containsExactly("a/2");

      assertThat(found("clusters/shop/kv/key?key=" + key("a/2"), "ben-token").path("value"))
          .isEqualTo(JSON.readTree("{\"base64\":\"AQ==\"}"));
      JsonNode large = found("clusters/shop/kv/key?key=" + key("b"), "ben-token");
      assertThat(large.path("truncated").asBoolean()).isTrue();
      assertThat(large.path("size").asInt()).isEqualTo(300_000);
      assertThat(get("clusters/shop/kv/key?key=" + key("c"), "ben-token").statusCode())
          .isEqualTo(404);
      assertThat(get("clusters/shop/kv/key?key=*", "ben-token").statusCode()).isEqualTo(400);
      assertThat(get("clusters/shop/kv/keys?limit=1001", "ben-token").statusCode()).isEqualTo(400);
    }
  }

  @Test
  void aPageWhoseValuesAreTooLargeComesWithoutTheirSizes() throws Exception {
    serve(false, false);
    authorizer.give("ben", shop, ConsolePermission.KEYS);
    try (FakeKeys keys = new FakeKeys()) {
      for (int i = 0; i < 3; i++) {
        keys.with("k" + i, ByteString.copyFrom(new byte[1 << 20]));
      }
      source.members = List.of(keys.endpoint());

      assertThat(found("clusters/shop/kv/keys", "ben-token").path("items"))
          .hasSize(3)
          .allSatisfy(item -> assertThat(item.path("size").isNull()).isTrue());
    }
  }

  @Test
  void aStreamTellsChangesAndEndsWithTheRightToSeeThem() throws Exception {
    serve(false, false);
    authorizer.give("ann", shop, ConsolePermission.VIEW);
    try (Reader reader = new Reader("clusters/shop/kv/stream", "ann-token")) {
      assertThat(reader.next("cluster").path("phase").asText()).isEqualTo("Running");
      source.put("shop", "kv", "{phase: Degraded}");
      assertThat(reader.next("cluster").path("phase").asText()).isEqualTo("Degraded");
      authorizer.take("ann", shop, ConsolePermission.VIEW);
      assertThat(reader.next("end").path("message").asText()).contains("ann may not");
      assertThat(reader.lines.lines().toList()).as("behind it").containsExactly("");
    }
  }

  @Test
  void streamsAreBoundedForEachCallerAndEndWithTheServer() throws Exception {
    serve(false, false);
    List<Reader> readers = new ArrayList<>();
    try {
      for (int i = 0; i < StreamLimiter.PER_CALLER_MAX; i++) {
        readers.add(new Reader("clusters/stream", "ann-token"));
        readers.getLast().next("clusters");
      }
      assertThat(get("clusters/stream", "ann-token").statusCode()).isEqualTo(429);
      readers.removeLast().close();
      Reader other = new Reader("clusters/stream", "ben-token");
      readers.add(other);
      other.next("clusters");
      Reader again = freed();
      readers.add(again);

      server.close();

      assertThat(again.next("end").path("message").asText())
          .isEqualTo("the operator is shutting down");
      assertThat(other.next("end").path("message").asText())
          .isEqualTo("the operator is shutting down");
    } finally {
      for (Reader reader : readers) {
        reader.close();
      }
      serve(false, false);
    }
  }

  /** Retries until the server has noticed a closed stream and released its permit. */
  private Reader freed() throws Exception {
    while (true) {
      Reader reader = new Reader("clusters/stream", "ann-token");
      if (reader.status == 200) {
        reader.next("clusters");
        return reader;
      }
      reader.close();
      Thread.sleep(50);
    }
  }

  /** Reads server-sent events. */
  private final class Reader implements AutoCloseable {
    private final int status;
    private final InputStream body;
    private final BufferedReader lines;

    Reader(String path, String caller) throws Exception {
      HttpResponse<InputStream> answer =
          client.send(request(path, caller).build(), HttpResponse.BodyHandlers.ofInputStream());
      status = answer.statusCode();
      body = answer.body();
      lines = new BufferedReader(new InputStreamReader(body, StandardCharsets.UTF_8));
    }

    /** Returns the data of the next event, which must have this name. */
    JsonNode next(String event) throws IOException {
      String line = lines.readLine();
      while (line != null && !line.startsWith("event:")) {
        line = lines.readLine();
      }
      assertThat(line).isEqualTo("event: " + event);
      return JSON.readTree(lines.readLine().substring("data: ".length()));
    }

    @Override
    public void close() throws IOException {
      body.close();
    }
  }

  @Test
  void nothingIsChangedUnlessThatIsSwitchedOnAndTheCallerMay() throws Exception {
    String restart = "{\"type\":\"restart\",\"member\":\"kv-0\"}";
    authorizer.give("ann", shop, ConsolePermission.VIEW, ConsolePermission.OPERATE);
    authorizer.give("ben", shop, ConsolePermission.VIEW);
    serve(false, false);
    assertThat(post("clusters/shop/kv/operations", "ann-token", restart).statusCode())
        .isEqualTo(403);
    server.close();

    serve(true, false);
    assertThat(post("clusters/shop/kv/operations", "ben-token", restart).statusCode())
        .isEqualTo(403);
    for (String wrong :
        List.of("", "[]", "{}", "{\"type\":\"recoverQuorum\"}", restart.replace("kv-0", "kv-9"))) {
      assertThat(post("clusters/shop/kv/operations", "ann-token", wrong).statusCode())
          .as(wrong)
          .isEqualTo(400);
    }
    assertThat(post("clusters/shop/kv/operations", "ann-token", " ".repeat(20_000)).statusCode())
        .isEqualTo(413);
    assertThat(source.made).isEmpty();

    HttpResponse<String> made = post("clusters/shop/kv/operations", "ann-token", restart);
    assertThat(made.statusCode()).as(made.body()).isEqualTo(201);
    assertThat(JSON.readTree(made.body()).path("name").asText()).startsWith("kv-restart-");
    assertThat(source.made)
        .singleElement()
        .asString()
        .startsWith("ann shop/kv ")
        .contains("\"members\":[\"kv-0\"]");
    assertThat(found("clusters/shop/kv", "ann-token").at("/may/operate").asBoolean()).isTrue();
    assertThat(found("clusters/shop/kv", "ben-token").at("/may/operate").asBoolean()).isFalse();
  }

  /** Sends a request about the cluster shop/kv, which is a POST if it has a body. */
  private int status(String path, String caller, String body, String... headers) throws Exception {
    HttpRequest.Builder request = request("clusters/shop/kv/" + path, caller + "-token");
    if (!body.isEmpty()) {
      request.POST(HttpRequest.BodyPublishers.ofString(body));
    }
    if (headers.length > 0) {
      request.headers(headers);
    }
    // On a busy machine, the console's first observation of the member can time out.
    while (true) {
      int status =
          client.send(request.build(), HttpResponse.BodyHandlers.discarding()).statusCode();
      if (status != 503 || !body.isEmpty()) {
        return status;
      }
      Thread.sleep(100);
    }
  }

  @Test
  void keysAreChangedOnlyWithActionsAndPermissionAndFromTheConsolesOwnPages() throws Exception {
    authorizer.give("ann", shop, ConsolePermission.KEYS, ConsolePermission.EDIT);
    authorizer.give("ben", shop, ConsolePermission.KEYS, ConsolePermission.OPERATE);
    authorizer.give("eve", shop, ConsolePermission.EDIT);
    try (FakeMember member = new FakeMember(false)) {
      source.members = List.of(member.endpoint());
      serve(false, false);
      assertThat(status("put", "ann", PUT)).isEqualTo(403);
      assertThat(found("clusters/shop/kv/access", "ann-token").path("edit").asBoolean()).isFalse();
      server.close();

      serve(true, false);
      for (String path : List.of("put", "delete", "undo", "disarm")) {
        assertThat(status(path, "ben", PUT)).isEqualTo(403);
        assertThat(status(path, "eve", PUT)).isEqualTo(403);
      }
      assertThat(status("put", "ann", PUT, "Sec-Fetch-Site", "same-site")).isEqualTo(403);
      assertThat(status("put", "ann", "{\"key\":\"YQ\",\"value\":\"\"}"))
          .as("without a revision")
          .isEqualTo(400);
      assertThat(member.served).isEmpty();

      assertThat(status("put", "ann", PUT, "Sec-Fetch-Site", "same-origin")).isEqualTo(200);
      assertThat(member.served).hasSize(1);
    }
  }

  @Test
  void anUndoChoosesNoVersionOfAnEncryptedObject() throws Exception {
    authorizer.give("ann", shop, ConsolePermission.KEYS, ConsolePermission.EDIT);
    var keys = new FakeDeletedNamespace();
    try (FakeMember member = new FakeMember(false, List.of(keys.bindService()))) {
      source.members = List.of(member.endpoint());
      serve(true, false);
      String key = Base64.getUrlEncoder().encodeToString(FakeDeletedNamespace.SECRET.toByteArray());
      var body = JSON.createObjectNode().put("key", key).put("revision", 9).put("hash", "");

      assertThat(post("clusters/shop/kv/undo", "ann-token", body.toString()).body())
          .contains("secrets/shop/s --rev=4", "secrets/shop/s --rev=8");
    }
  }

  @Test
  void anUndoWritesNothingIntoANamespaceThatIsDeletedAgain() throws Exception {
    authorizer.give("ann", shop, ConsolePermission.KEYS, ConsolePermission.EDIT);
    var keys = new FakeDeletedNamespace();
    try (FakeMember member = new FakeMember(false, List.of(keys.bindService()))) {
      source.members = List.of(member.endpoint());
      serve(true, false);
      String key = Base64.getUrlEncoder().encodeToString(FakeDeletedNamespace.KEY.toByteArray());
      String preview = "undo?revision=9&key=" + key;
      assertThat(status(preview, "ann", "")).isEqualTo(200);
      String hash = found("clusters/shop/kv/" + preview, "ann-token").path("hash").asText();
      var body = JSON.createObjectNode().put("key", key).put("revision", 9).put("hash", hash);

      var skipped = post("clusters/shop/kv/undo", "ann-token", body.toString());

      assertThat(keys.written).containsExactly(FakeDeletedNamespace.KEY);
      assertThat(skipped.body()).contains("configmaps/shop/a");

      keys.written.clear();
      keys.terminating = true;
      assertThat(post("clusters/shop/kv/undo", "ann-token", body.toString()).body())
          .contains("deleting it again");
    }
  }

  @Test
  void aChangeNeverRunsAsTheOperator() throws Exception {
    authorizer.give("ann", shop, ConsolePermission.KEYS, ConsolePermission.EDIT);
    try (FakeMember member = new FakeMember(true)) {
      source.members = List.of(member.endpoint());
      serve(true, false);

      assertThat(status("put", "ann", PUT)).isEqualTo(428);
      assertThat(status("delete", "ann", PUT, STORE_TOKEN, "expired.1")).isEqualTo(428);
      assertThat(status("put", "ann", PUT, STORE_TOKEN, FakeMember.TOKEN)).isEqualTo(200);
      assertThat(member.served).containsExactly("Txn " + FakeMember.TOKEN);
      assertThat(member.persons).containsExactly("ann");
    }
  }

  @Test
  void aCallerWhoMayOnlyLogInReadsOnlyAsThatStoreUser() throws Exception {
    authorizer.give("ann", shop, ConsolePermission.LOG_IN);
    authorizer.give("ben", shop, ConsolePermission.VIEW);
    try (FakeMember member = new FakeMember(true)) {
      source.members = List.of(member.endpoint());
      serve(false, false);

      assertThat(status("login", "ben", "{}")).isEqualTo(403);
      assertThat(status("keys", "ben", "", STORE_TOKEN, FakeMember.TOKEN)).isEqualTo(403);
      assertThat(status("keys", "ann", "")).isEqualTo(428);
      assertThat(status("keys", "ann", "", STORE_TOKEN, "expired.1")).isEqualTo(428);
      assertThat(post("clusters/shop/kv/login", "ann-token", "{}").body())
          .contains(FakeMember.TOKEN);
      assertThat(status("keys", "ann", "", STORE_TOKEN, FakeMember.TOKEN)).isEqualTo(200);
      assertThat(member.served).containsExactly("Range " + FakeMember.TOKEN);
    }
  }

  @Test
  void aStoreTokenOpensNothingWhileAuthenticationIsOff() throws Exception {
    authorizer.give("ann", shop, ConsolePermission.LOG_IN);
    try (FakeMember member = new FakeMember(false)) {
      source.members = List.of(member.endpoint());
      serve(false, false);

      assertThat(status("keys", "ann", "", STORE_TOKEN, "any")).isEqualTo(403);
      assertThat(member.served).isEmpty();
    }
  }

  @Test
  void anOlderReleaseIsNamedAsTheReasonForMissingPages() throws Exception {
    authorizer.give("ann", shop, ConsolePermission.KEYS);
    try (FakeMember member = new FakeMember(false)) {
      source.members = List.of(member.endpoint());
      serve(false, false);

      for (String path : List.of("usage", "quotas", "load")) {
        assertThat(status(path, "ann", "")).isEqualTo(501);
      }
      assertThat(status("graphs", "ann", "")).as("without VIEW").isEqualTo(403);
    }
  }

  @Test
  void aViewerGetsTheDiagnosisWithoutTheNamesOfClients() throws Exception {
    authorizer.give("ann", shop, ConsolePermission.VIEW, ConsolePermission.KEYS);
    authorizer.give("ben", shop, ConsolePermission.VIEW, ConsolePermission.LOG_IN);
    var top = TopResponse.newBuilder();
    top.getDiagnosisBuilder()
        .addCausesBuilder()
        .setKind("client")
        .addNames("batch")
        .setValue(0.9)
        .setFinding("batch");
    var load =
        ServerServiceDefinition.builder(LoadGrpc.SERVICE_NAME)
            .addMethod(
                LoadGrpc.getTopMethod(),
                ServerCalls.asyncUnaryCall((_, answer) -> {
                  answer.onNext(top.build());
                  answer.onCompleted();
                }));
    try (FakeMember member = new FakeMember(true, List.of(load.build()))) {
      source.members = List.of(member.endpoint());
      serve(false, false);

      String path = "clusters/shop/kv/diagnosis";
      assertThat(get(path, "ann-token").body()).contains("batch");
      assertThat(get(path, "ben-token").body()).contains("90%").doesNotContain("batch");
      assertThat(get(path, "eve-token").statusCode()).isEqualTo(403);
    }
  }

  /** Returns the services of a member that has the key "a" at revision 9, and knows these times. */
  private static List<ServerServiceDefinition> withTimes(FakeKeys keys, Map<Long, Long> millis) {
    var times =
        ServerServiceDefinition.builder(TimesGrpc.SERVICE_NAME)
            .addMethod(
                TimesGrpc.getTimesOfMethod(),
                ServerCalls.asyncUnaryCall((request, answer) -> {
                  var known = TimesOfResponse.newBuilder();
                  for (long revision : request.getRevisionsList()) {
                    known.addTimesMillis(millis.getOrDefault(revision, 0L));
                  }
                  answer.onNext(known.build());
                  answer.onCompleted();
                }));
    return List.of(keys.with("a", ByteString.EMPTY).bindService(), times.build());
  }

  @Test
  void aHistoryHasATimeThatOnlyTheSecondMemberKnows() throws Exception {
    authorizer.give("ann", shop, ConsolePermission.KEYS);
    try (FakeKeys keys = new FakeKeys();
        FakeMember first = new FakeMember(false, withTimes(keys, Map.of()));
        FakeMember second = new FakeMember(false, withTimes(keys, Map.of(9L, 60_000L)))) {
      source.members =
          List.of(first.endpoint(), new Endpoint("kv-1", second.endpoint().clientUrl()));
      serve(false, false);

      JsonNode history = found("clusters/shop/kv/history?limit=1&key=YQ", "ann-token");

      assertThat(history.at("/items/0/revision").asText()).isEqualTo("9");
      assertThat(history.at("/times/9").asText()).isEqualTo("1970-01-01T00:01:00Z");
    }
  }

  @Test
  void aReleaseWithoutTimesStillHasAHistory() throws Exception {
    authorizer.give("ann", shop, ConsolePermission.KEYS);
    try (FakeKeys keys = new FakeKeys().with("a", ByteString.EMPTY);
        FakeMember member = new FakeMember(false, List.of(keys.bindService()))) {
      source.members = List.of(member.endpoint());
      serve(false, false);

      JsonNode history = found("clusters/shop/kv/history?limit=1&key=YQ", "ann-token");

      assertThat(history.at("/items/0/revision").asText()).isEqualTo("9");
      assertThat(history.path("times")).hasToString("{}");
    }
  }

  @Test
  void whatIsNotThereIsSaidInJson() throws Exception {
    serve(false, false);

    HttpResponse<String> answer = get("nothing", "ann-token");
    assertThat(answer.statusCode()).isEqualTo(404);
    assertThat(JSON.readTree(answer.body()).path("message").asText()).isNotEmpty();
    assertThat(post("clusters", "ann-token", "{}").statusCode()).isIn(404, 405);
    assertThat(get("..%2f..%2f..%2fapplication.properties", "ann-token").statusCode())
        .isEqualTo(404);
  }
}
