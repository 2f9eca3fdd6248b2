package io.kvorum.operator.process.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodStatusBuilder;
import io.fabric8.kubernetes.api.model.ServiceAccountBuilder;
import io.fabric8.kubernetes.api.model.authentication.TokenRequestBuilder;
import io.kvorum.operator.shared.kubernetes.ApiServerFixture;
import io.kvorum.operator.shared.kubernetes.TcpProxy;
import io.kvorum.operator.shared.objects.Names;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Runs several operator processes, of which only the leader acts. */
class LeaderElectionIT extends ApiServerFixture {
  private static final Path PROGRAM = Path.of("target/kvorum-operator/bin/kvorum-operator");
  private static final Path DASHBOARD = Path.of("../charts/kvorum/dashboards/kvorum-operator.json");
  private static final Pattern SELECTOR = Pattern.compile("(kvorum_operator_\\w+)(\\{[^}]*}|)");

  /** The lease lasts fifteen seconds, and the elector tries every two to four. */
  private static final Duration TAKEN_OVER = Duration.ofSeconds(60);

  /** An operator needs over ten seconds of CPU time to start, and the machine may be busy. */
  private static final Duration STARTED = Duration.ofMinutes(4);

  /** In milliseconds. The operator that is cut off keeps the default, ten seconds. */
  private static final String REQUEST_TIMEOUT = "KUBERNETES_REQUEST_TIMEOUT";

  /** Their logs stay when the test fails. */
  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private Path folder;

  private final List<Process> operators = new ArrayList<>();

  @AfterEach
  void end() throws InterruptedException {
    for (Process operator : operators) {
      operator.destroyForcibly().waitFor();
    }
  }

  private Process operator(String name, String kubeconfig) throws IOException {
    return operator(name, kubeconfig, Map.of());
  }

  private Process operator(String name, String kubeconfig, Map<String, String> settings)
      throws IOException {
    Path file = Files.writeString(folder.resolve(name + ".conf"), kubeconfig);
    ProcessBuilder builder =
        new ProcessBuilder(PROGRAM.toString())
            .redirectErrorStream(true)
            .redirectOutput(folder.resolve(name + ".log").toFile());
    builder
        .environment()
        .putAll(
            Map.of(
                "KUBECONFIG",
                file.toString(),
                "POD_NAME",
                name,
                "POD_NAMESPACE",
                namespace,
                "KVORUM_NAMESPACES",
                namespace,
                "QUARKUS_HTTP_PORT",
                "0",
                "QUARKUS_HTTP_HOST",
                "127.0.0.1",
                "KVORUM_JVM_OPTIONS",
                "-Dkubernetes.certs.client.key.algo=EC"));
    // An operator exits when its first list request times out, and no kubelet restarts it here.
    builder.environment().put(REQUEST_TIMEOUT, Long.toString(STARTED.toMillis()));
    builder.environment().putAll(settings);
    Process operator = builder.start();
    operators.add(operator);
    return operator;
  }

  private String holder() {
    var lease = client.leases().inNamespace(namespace).withName(Names.FIELD_MANAGER).get();
    return lease == null || lease.getSpec().getHolderIdentity() == null
        ? ""
        : lease.getSpec().getHolderIdentity().replaceFirst("_.*", "");
  }

  private void evicted(Pod pod) {
    report(pod, new PodStatusBuilder().withPhase("Failed").withReason("Evicted").build());
  }

  private boolean another(Pod pod) {
    Pod now = pod();
    return now != null && !now.getMetadata().getUid().equals(pod.getMetadata().getUid());
  }

  @Test
  void whoIsCutOffEndsBeforeAnotherTakesOverAndTheOtherActs() throws Exception {
    String kubeconfig = Files.readString(Path.of(System.getenv("KUBECONFIG")));
    URI server = client.getMasterUrl().toURI();
    try (TcpProxy network =
        new TcpProxy(new InetSocketAddress(server.getHost(), server.getPort()))) {
      Process one =
          operator(
              "one",
              kubeconfig.replace(
                  server.getHost() + ":" + server.getPort(), "127.0.0.1:" + network.port()),
              Map.of(REQUEST_TIMEOUT, "10000"));
      await(() -> holder().equals("one"), STARTED);
      await(() -> pod() != null, STARTED);
      Pod first = pod();
      evicted(first);
      await(() -> another(first), TAKEN_OVER);

      Process two = operator("two", kubeconfig);
      await(() -> log("two").contains("started in"), STARTED);
      network.cut();
      assertThat(one.waitFor(TAKEN_OVER.toSeconds(), TimeUnit.SECONDS)).as("it ends").isTrue();
      assertThat(one.exitValue()).isEqualTo(1);
      assertThat(log("one")).contains("lost its lease");
      assertThat(holder()).as("nobody else acts before it has ended").isEqualTo("one");

      await(() -> holder().equals("two"), TAKEN_OVER);
      Pod second = pod();
      evicted(second);
      await(() -> another(second), TAKEN_OVER);
      assertThat(two.isAlive()).isTrue();
    }
  }

  @Test
  void whoIsStoppedInOrderGivesTheLeaseBackAndAnotherOneActsBeforeItWouldHaveRunOut()
      throws Exception {
    String kubeconfig = Files.readString(Path.of(System.getenv("KUBECONFIG")));
    Process one = operator("one", kubeconfig);
    await(() -> holder().equals("one") && pod() != null, STARTED);
    operator("two", kubeconfig);
    await(() -> log("two").contains("started in"), STARTED);

    one.destroy();
    assertThat(one.waitFor(TAKEN_OVER.toSeconds(), TimeUnit.SECONDS)).as("it ends").isTrue();
    assertThat(log("one")).contains("released its lease").doesNotContain("lost its lease");
    // The last renewal was at most 2 s before the exit, so without a release the takeover would
    // need 13 s.
    await(() -> holder().equals("two"), Duration.ofSeconds(8));
    Pod first = pod();
    evicted(first);
    await(() -> another(first), TAKEN_OVER);
  }

  @Test
  void itServesTheConsoleAndWhatItsDashboardAsksFor() throws Exception {
    String console;
    String metrics;
    try (ServerSocket one = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        ServerSocket other = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      console = Integer.toString(one.getLocalPort());
      metrics = Integer.toString(other.getLocalPort());
    }
    operator(
        "one",
        Files.readString(Path.of(System.getenv("KUBECONFIG"))),
        Map.of("KVORUM_CONSOLE_PORT", console, "QUARKUS_HTTP_PORT", metrics));
    await(() -> log("one").contains("started in") && pod() != null, STARTED);

    assertThat(get(console, "/console/", "").body()).contains("main.js");
    assertThat(get(console, "/console/api/v1/me", "").statusCode()).isEqualTo(401);
    assertThat(get(console, "/console/api/v1/me", token("guest")).body())
        .contains(namespace + ":guest");

    String scraped = get(metrics, "/q/metrics", "").body();
    List<MatchResult> asked = SELECTOR.matcher(Files.readString(DASHBOARD)).results().toList();
    assertThat(asked).isNotEmpty();
    for (MatchResult selector : asked) {
      // This counter begins when a guard first blocks, which takes members that run.
      if (!selector.group(1).equals("kvorum_operator_blocked_total")) {
        List<String> labels =
            List.of(
                selector
                    .group(2)
                    .replaceAll("[\\\\~{}]", "")
                    .replace("$namespace", namespace)
                    .replace("$cluster", "kv")
                    .split(",", -1));
        assertThat(scraped.lines())
            .as(selector.group())
            .filteredOn(line -> line.matches(selector.group(1) + "[{ ].*"))
            .anyMatch(line -> labels.stream().allMatch(line::contains));
      }
    }
  }

  private String token(String name) {
    var account =
        client
            .serviceAccounts()
            .inNamespace(namespace)
            .resource(
                new ServiceAccountBuilder().withNewMetadata().withName(name).endMetadata().build());
    account.create();
    return account
        .tokenRequest(new TokenRequestBuilder().withNewSpec().endSpec().build())
        .getStatus()
        .getToken();
  }

  private static HttpResponse<String> get(String port, String path, String token)
      throws IOException, InterruptedException {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path)).timeout(TAKEN_OVER);
    if (!token.isEmpty()) {
      request.header("Authorization", "Bearer " + token);
    }
    try (HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
      return http.send(request.build(), HttpResponse.BodyHandlers.ofString());
    }
  }

  private String log(String name) {
    try {
      return Files.readString(folder.resolve(name + ".log"));
    } catch (IOException e) {
      return "";
    }
  }
}
