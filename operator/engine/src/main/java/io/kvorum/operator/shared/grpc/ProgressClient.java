package io.kvorum.operator.shared.grpc;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.kvorum.operator.crd.Sizes;
import io.kvorum.operator.shared.status.Text;
import io.kvorum.operator.shared.store.RepairReport.Damage;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Reads {@code /progress}, which members serve before their gRPC port is open. */
final class ProgressClient {
  private static final Duration TIMEOUT = Duration.ofSeconds(1);
  private static final int BODY_BYTES = 4 << 10;
  private static final int STEP_BYTES = 64;
  private static final ObjectMapper JSON = new ObjectMapper();

  private ProgressClient() {}

  /**
   * Asks all members at once. Those that do not respond in time, or lack the route, are left out.
   */
  static Map<String, ProgressReport> read(Map<String, String> urls) {
    // A client has threads, and is needed only while a member does not serve.
    HttpClient http =
        HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .proxy(HttpClient.Builder.NO_PROXY)
            .build();
    try {
      Map<String, CompletableFuture<Optional<ProgressReport>>> calls = new HashMap<>();
      urls.forEach((member, url) -> calls.put(member, ask(http, url)));
      Map<String, ProgressReport> reports = new HashMap<>();
      calls.forEach((member, call) -> call.join().ifPresent(report -> reports.put(member, report)));
      return reports;
    } finally {
      http.shutdownNow();
    }
  }

  private static CompletableFuture<Optional<ProgressReport>> ask(HttpClient http, String url) {
    return http.sendAsync(
            HttpRequest.newBuilder(URI.create(url + "/progress")).build(),
            BodyHandlers.limiting(BodyHandlers.ofString(), BODY_BYTES))
        .thenApply(response -> parse(response.body()))
        .orTimeout(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
        .exceptionally(_ -> Optional.empty());
  }

  static Optional<ProgressReport> parse(String body) {
    JsonNode json;
    try {
      json = JSON.readTree(body);
    } catch (IOException otherResponse) {
      return Optional.empty();
    }
    String activity = json.path("activity").asText();
    if (!json.has("workBytes") || !activity.matches("[A-Za-z]{0,64}")) {
      return Optional.empty();
    }
    long done = json.path("doneBytes").asLong();
    long total = json.path("totalBytes").asLong();
    String amount =
        total > 0
            ? ", " + Sizes.text(Math.min(done, total)) + " of " + Sizes.text(total)
            : done > 0 ? ", " + Sizes.text(done) : "";
    return Optional.of(
        new ProgressReport(
            json.path("startedMillis").asLong(),
            activity,
            Text.bytes(Text.shown(json.path("step").asText()), STEP_BYTES) + amount,
            json.path("workBytes").asLong(),
            Duration.ofMillis(Math.max(0, json.path("idleMillis").asLong())),
            json.path("appliedIndex").asLong(),
            Optional.ofNullable(json.get("unrepaired"))
                .map(damage ->
                    new Damage(
                        damage.path("file").asText(), damage.path("waitingReason").asText()))));
  }
}
