package io.kvorum.operator.runtime.local;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.kvorum.operator.cluster.engine.ClusterEngine;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What {@code kvorum up} and {@code kvorum console} show when things go wrong. */
@Timeout(240)
class UpFailuresIT {
  private static final Pattern CONSOLE = Pattern.compile("Console: (http://\\S+/)#token=(\\S+)\n");
  private static final Pattern ALL_SILENT = Pattern.compile("no response from c-., c-., c-.");

  @TempDir Path folder;
  @AutoClose private final ReservedPorts ports = new ReservedPorts();
  @AutoClose private final HttpClient http = HttpClient.newHttpClient();

  private final ByteArrayOutputStream printed = new ByteArrayOutputStream();
  private final PrintStream out = new PrintStream(printed, true, UTF_8);
  private Builds builds;
  private int port;
  private Path file;
  private Up up;
  private FutureTask<Integer> running;

  @BeforeEach
  void prepare() throws Exception {
    builds = Builds.of(List.of(Path.of(System.getProperty("kvorum.store"))));
    port = ports.basePort();
    file = folder.resolve("c.yaml");
  }

  @AfterEach
  void stop() throws Exception {
    if (running != null && !running.isDone()) {
      up.stop();
      assertThat(running.get()).isZero();
    }
  }

  private void write(String more) throws Exception {
    Path next = folder.resolve("next.yaml");
    Files.writeString(
        next,
        "metadata: {name: c}\nspec:\n  version: %s\n  storage: {size: 1Gi}\n%s\n"
            .formatted(builds.launchers().keySet().iterator().next(), more));
    Files.move(next, file, StandardCopyOption.REPLACE_EXISTING);
  }

  private void start(String more) throws Exception {
    write(more);
    UpOptions options = new UpOptions(Optional.of(file), 3, folder.resolve("data"), port);
    up = new Up(options, builds, out, ClusterEngine.Progress.NONE);
    running = background(up::run);
  }

  private static FutureTask<Integer> background(Callable<Integer> work) {
    FutureTask<Integer> task = new FutureTask<>(work);
    Thread.ofPlatform().daemon().start(task);
    return task;
  }

  private String output() {
    return printed.toString(UTF_8);
  }

  private void await(String text) throws InterruptedException {
    long deadline = System.nanoTime() + TimeUnit.MINUTES.toNanos(3);
    while (!output().contains(text) && !running.isDone() && System.nanoTime() - deadline < 0) {
      Thread.sleep(20);
    }
    assertThat(output()).contains(text);
  }

  private static ServerSocket occupy(int port) throws Exception {
    return new ServerSocket(port, 1, InetAddress.getLoopbackAddress());
  }

  @Test
  void aTakenPortIsNamedBeforeAnyMemberStarts() throws Exception {
    try (ServerSocket other = occupy(port + 20_001)) {
      start("  replicas: 3");
      assertThat(running.get()).isEqualTo(1);
    }
    assertThat(output())
        .startsWith("kvorum up: cannot listen on 127.0.0.1:" + (port + 20_001))
        .contains("--base-port ")
        .hasLineCount(1);
    assertThat(LocalState.isBegun(folder.resolve("data"))).isFalse();
  }

  @Test
  void theErrorOfAMemberThatExitsIsShown() throws Exception {
    start("  replicas: 1\n  jvmOptions: [-XX:+NoSuchOption]");
    await("c-0 exited: Unrecognized VM option 'NoSuchOption'");
    await("(log: " + folder.resolve("data/logs/c-0.log") + ")");
  }

  @Test
  void mistakesInTheFileLeaveTheClusterRunning() throws Exception {
    String good = "  replicas: 1\n  tls: {client: {mode: Disabled}, peer: {mode: Disabled}}";
    start(good);
    await("kvorum put hello world");
    write("\treplicas: 1");
    await("ignored the changed file: c.yaml:5: invalid YAML");
    Files.writeString(file, "");
    await("ignored the changed file: c.yaml:1: the file is empty");
    assertThat(get("http://127.0.0.1:" + port + "/health", "").path("health").asBoolean()).isTrue();

    stop();
    printed.reset();
    try (ServerSocket other = occupy(port)) {
      start(good);
      assertThat(running.get()).isEqualTo(1);
    }
    assertThat(output()).contains("cannot listen on 127.0.0.1:" + port, "need their ports");
  }

  @Test
  void theConsoleFindsAllMembersFromOneEndpoint() throws Exception {
    start(
        """
          replicas: 3
          quotaBytes: 100000000
          auth: {enabled: true}
          config: {bcrypt-cost: "4"}
          update: {minReadySeconds: 0}\
        """);
    await("kvorum put hello world");
    assertThat(output()).as("a healthy start").doesNotContain("failed");
    Map<String, String> environment = Map.of("ETCDCTL_ENDPOINTS", "127.0.0.1:" + port);
    String ca = "--cacert=" + folder.resolve("data/tls/ca.crt");
    assertThat(ConsoleCommand.run(environment, out, out, ca, "--user=root:wrong")).isEqualTo(1);
    assertThat(output())
        .contains("kvorum console: cannot use https://127.0.0.1:" + port, "role root");

    String password = "--password-file=" + folder.resolve("data/root-password");
    FutureTask<Integer> console =
        background(() ->
            ConsoleCommand.run(environment, out, out, ca, "--user=root", password, "--port=0"));
    try {
      await("#token=");
      Matcher address = CONSOLE.matcher(output());
      assertThat(address.find()).isTrue();
      String api = address.group(1) + "api/v1/clusters";
      String token = address.group(2);
      String url = api + "/cluster/" + get(api, token).at("/items/0/name").asText();
      JsonNode cluster = awaitResponse(url, token, shown -> shown.path("healthy").asBoolean());
      assertThat(cluster.path("memberList").findValuesAsText("name"))
          .containsExactlyInAnyOrder("c-0", "c-1", "c-2");
      assertThat(cluster.at("/memberList/0/quota").asLong()).isEqualTo(100_000_000);
      assertThat(cluster.at("/may/operate").asBoolean()).isFalse();
      assertThat(get(url + "/keys", token).path("revision").asLong()).isPositive();

      stop();
      // The members stop one by one, and the cluster is available until a quorum is gone.
      JsonNode stopped =
          awaitResponse(
              url, token, shown -> ALL_SILENT.matcher(shown.path("message").asText()).find());
      assertThat(stopped.path("healthy").asBoolean()).isFalse();
    } finally {
      console.cancel(true);
    }
  }

  private JsonNode awaitResponse(String url, String token, Predicate<JsonNode> wanted)
      throws Exception {
    long deadline = System.nanoTime() + TimeUnit.MINUTES.toNanos(1);
    JsonNode response = get(url, token);
    while (!wanted.test(response) && System.nanoTime() - deadline < 0) {
      Thread.sleep(100);
      response = get(url, token);
    }
    assertThat(wanted).as(response.toString()).accepts(response);
    return response;
  }

  private JsonNode get(String url, String token) throws Exception {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(url))
            .version(HttpClient.Version.HTTP_1_1)
            .header("Authorization", "Bearer " + token)
            .build();
    HttpResponse<String> response = http.send(request, HttpResponse.BodyHandlers.ofString());
    assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
    return new ObjectMapper().readTree(response.body());
  }
}
