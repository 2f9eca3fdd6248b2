package io.kvorum.operator.runtime.local;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.kvorum.operator.cluster.engine.ClusterEngine;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The console of {@code kvorum up}, with a member behind it. */
@Timeout(120)
class UpConsoleIT {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final Pattern ADDRESS = Pattern.compile("Console: (http://\\S+/)#token=(\\S+)");
  private static final String KEY = "cGxhY2U";

  @TempDir Path folder;
  @AutoClose private final ReservedPorts ports = new ReservedPorts();

  private final ByteArrayOutputStream told = new ByteArrayOutputStream();
  private final HttpClient client = HttpClient.newHttpClient();
  private Matcher address;

  private JsonNode send(String url, String body) throws Exception {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create(url)).timeout(Duration.ofSeconds(20));
    if (url.startsWith(address.group(1))) {
      request.header("Authorization", "Bearer " + address.group(2));
    }
    if (!body.isEmpty()) {
      request.POST(HttpRequest.BodyPublishers.ofString(body));
    }
    HttpResponse<String> answer =
        client.send(request.build(), HttpResponse.BodyHandlers.ofString());
    assertThat(answer.statusCode()).as(answer.body()).isLessThan(300);
    return JSON.readTree(answer.body());
  }

  private JsonNode console(String path) throws Exception {
    return send(address.group(1) + "api/v1/clusters/local/kvorum" + path, "");
  }

  private void assertNamesThePerson(String action, String body, String method) throws Exception {
    send(address.group(1) + "api/v1/clusters/local/kvorum/" + action, body.replace('\'', '"'));
    Path log = folder.resolve("audit.log");
    while (!Files.readString(log).contains(method)) {
      Thread.sleep(20);
    }
    assertThat(Files.readAllLines(log))
        .filteredOn(line -> line.contains(method))
        .last()
        .asString()
        .contains("\"on_behalf_of\":\"" + System.getProperty("user.name") + "\"");
  }

  private Matcher printed() throws InterruptedException {
    while (true) {
      Matcher found = ADDRESS.matcher(told.toString(StandardCharsets.UTF_8));
      if (found.find()) {
        return found;
      }
      Thread.sleep(20);
    }
  }

  @Test
  void aSecondStartShowsNoOutage() throws Exception {
    Builds builds = Builds.of(List.of(Path.of(System.getProperty("kvorum.store"))));
    UpOptions options =
        new UpOptions(
            Optional.empty(), 1, folder, ports.basePort(), new UpOptions.Console(true, 0, false));
    PrintStream out = new PrintStream(told, true, StandardCharsets.UTF_8);
    try (client;
        ExecutorService threads = Executors.newSingleThreadExecutor()) {
      for (int start = 1; start <= 2; start++) {
        told.reset();
        Up up = new Up(options, builds, out, ClusterEngine.Progress.NONE);
        Future<Integer> running = threads.submit(up::run);
        try {
          address = printed();
          while (!told.toString(StandardCharsets.UTF_8).contains("ENDPOINT")) {
            JsonNode list = send(address.group(1) + "api/v1/clusters", "");
            assertThat(list.findValuesAsText("phase")).doesNotContain("QuorumLost");
            Thread.sleep(50);
          }
          assertThat(console("").path("events"))
              .as("the warnings of start %d", start)
              .noneMatch(event -> event.path("type").asText().equals("Warning"));
        } finally {
          up.stop();
        }
        assertThat(running.get(30, TimeUnit.SECONDS)).isZero();
      }
    }
  }

  @Test
  void itShowsAllThatAKeyWasAndNamesThePersonInTheAuditLog() throws Exception {
    int port = ports.basePort();
    Builds builds = Builds.of(List.of(Path.of(System.getProperty("kvorum.store"))));
    String cluster =
        """
        apiVersion: kvorum.io/v1alpha1
        kind: KvorumCluster
        metadata: {name: kvorum}
        spec:
          replicas: 1
          version: %s
          storage: {size: 8Gi}
          tls: {client: {mode: Disabled}, peer: {mode: Disabled}}
          update: {minReadySeconds: 0}
          config: {audit-log-path: '%s'}
        """
            .formatted(builds.defaultVersion(), folder.resolve("audit.log"));
    UpOptions options =
        new UpOptions(
            Optional.of(Files.writeString(folder.resolve("cluster.yaml"), cluster)),
            1,
            folder.resolve("data"),
            port,
            new UpOptions.Console(true, 0, true));
    PrintStream out = new PrintStream(told, true, StandardCharsets.UTF_8);
    Up up = new Up(options, builds, out, ClusterEngine.Progress.NONE);
    try (ExecutorService threads = Executors.newSingleThreadExecutor()) {
      Future<Integer> running = threads.submit(up::run);
      try {
        address = printed();
        while (!told.toString(StandardCharsets.UTF_8).contains("ENDPOINT")) {
          Thread.sleep(50);
        }
        assertThat(console("").at("/memberList/0/role").asText()).isEqualTo("leader");

        String store = "http://127.0.0.1:" + port + "/v3/kv/";
        for (String value : List.of("one", "two")) {
          String encoded =
              Base64.getEncoder().encodeToString(value.getBytes(StandardCharsets.UTF_8));
          send(store + "put", "{\"key\":\"" + KEY + "=\",\"value\":\"" + encoded + "\"}");
        }
        send(store + "deleterange", "{\"key\":\"" + KEY + "=\"}");

        JsonNode history = console("/history?key=" + KEY);
        assertThat(history.path("items"))
            .extracting(item -> item.path("type").asText() + item.at("/value/text").asText())
            .containsExactly("delete", "puttwo", "putone");
        assertThat(history.path("compacted").asBoolean()).isFalse();
        assertThat(history.path("times").fieldNames()).toIterable().containsOnly("2", "3", "4");
        assertThat(console("/deleted").at("/times/4")).isEqualTo(history.at("/times/4"));

        send(store + "compaction", "{\"revision\":\"3\"}");
        history = console("/history?key=" + KEY);
        assertThat(history.path("items"))
            .extracting(item -> item.path("type").asText() + item.at("/value/text").asText())
            .containsExactly("delete", "puttwo");
        assertThat(history.path("compacted").asBoolean()).isTrue();

        assertNamesThePerson("put", "{'key':'YQ','value':'Yg','revision':'0'}", "KV/Txn");
        assertNamesThePerson("disarm", "{'alarm':'NOSPACE','member':'1'}", "Maintenance/Alarm");
        assertNamesThePerson("operations", "{'type':'defragment'}", "Maintenance/Defragment");
      } finally {
        up.stop();
      }
      assertThat(running.get(30, TimeUnit.SECONDS)).isZero();
    } finally {
      client.close();
    }
  }
}
