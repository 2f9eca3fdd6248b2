package io.kvorum.server.tracing;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Status.Code;
import io.kvorum.server.base.Await;
import io.kvorum.server.config.TracingSettings;
import io.kvorum.server.logging.LogCapture;
import io.kvorum.server.metrics.MetricSource;
import io.kvorum.server.metrics.MetricsText;
import io.kvorum.server.tls.Authority;
import io.kvorum.server.tracing.ScriptedCollector.Reply;
import io.kvorum.server.tracing.ScriptedCollector.Request;
import io.netty.handler.ssl.SslContextBuilder;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The export of spans follows the OTLP specification, over both protocols. */
@Tag("integration")
class OtlpExportTest {
  private static final String GRPC = "grpc";
  private static final String HTTP = "http/protobuf";
  private static final String OTLP = "OTEL_EXPORTER_OTLP_";
  private static final String TOKEN = "s3cr+t==";
  private static final int BATCH = 3;

  private final Map<String, String> environment =
      new HashMap<>(
          Map.of(
              "OTEL_BSP_MAX_EXPORT_BATCH_SIZE",
              "" + BATCH,
              "OTEL_BSP_SCHEDULE_DELAY",
              "3600000",
              "OTEL_TRACES_SAMPLER",
              "always_on",
              OTLP + "HEADERS",
              "Authorization=Bearer%20" + TOKEN));
  private final List<MetricSource> metrics = new ArrayList<>();
  private final LogCapture log = new LogCapture("io");
  private ScriptedCollector collector;
  private Tracing tracing;

  @AfterEach
  void stop() throws Exception {
    if (tracing != null) {
      tracing.close();
    }
    collector.close();
    log.close();
    assertThat(log.await(0)).noneMatch(line -> line.contains(TOKEN));
  }

  private void listen(String protocol, Reply... script) throws IOException {
    collector = new ScriptedCollector(protocol, Optional.empty());
    collector.script.addAll(List.of(script));
    environment.put(OTLP + "PROTOCOL", protocol);
    environment.put(OTLP + "ENDPOINT", "http://127.0.0.1:" + collector.port);
  }

  private TracingSettings flags(TracingSettings.Field... explicit) {
    return new TracingSettings("127.0.0.1:" + collector.port, "etcd", "m0", 0, Set.of(explicit));
  }

  private void startAndSend(TracingSettings.Field... explicit) {
    tracing = Tracing.start(flags(explicit), environment).orElseThrow();
    tracing.interceptor(metrics);
    sendBatch();
  }

  private void sendBatch() {
    for (int i = 0; i < BATCH; i++) {
      tracing.tracer().spanBuilder("a-span").startSpan().end();
    }
  }

  private void awaitSpans(String result, int count) throws Exception {
    String sample = "kvorum_tracing_" + result + "_spans_total " + count;
    Await.until(
        sample,
        () -> {
          MetricsText text = new MetricsText();
          metrics.forEach(source -> source.collect(text));
          return text.toString().lines().anyMatch(sample::equals);
        });
  }

  private Duration firstPause() {
    return Duration.ofNanos(collector.requests.get(1).nanos() - collector.requests.get(0).nanos());
  }

  private static Reply error(Code grpc, int http, String retryAfter) {
    return new Reply(grpc, http, retryAfter, ByteString.copyFromUtf8("no entry for " + TOKEN));
  }

  @ParameterizedTest
  @ValueSource(strings = {GRPC, HTTP})
  void aBatchIsSentAgainAfterATemporaryError(String protocol) throws Exception {
    listen(protocol, error(Code.UNAVAILABLE, 503, ""));
    startAndSend();
    awaitSpans("exported", BATCH);
    ByteString batch = collector.requests.getFirst().body();
    assertThat(collector.requests).map(Request::body).containsExactly(batch, batch);
  }

  @Test
  void aThrottledBatchIsSentAgainAfterTheCollectorsDelay() throws Exception {
    listen(HTTP, error(Code.RESOURCE_EXHAUSTED, 429, "2"));
    startAndSend();
    awaitSpans("exported", BATCH);
    assertThat(firstPause()).isGreaterThanOrEqualTo(Duration.ofSeconds(2));
  }

  @ParameterizedTest
  @CsvSource({
    GRPC + ", OTEL_BSP_EXPORT_TIMEOUT",
    HTTP + ", OTEL_BSP_EXPORT_TIMEOUT",
    GRPC + ", OTEL_EXPORTER_OTLP_TIMEOUT"
  })
  void aBatchIsDroppedAtItsTimeout(String protocol, String variable) throws Exception {
    listen(protocol, ScriptedCollector.SILENCE);
    environment.put(variable, "200");
    startAndSend();
    awaitSpans("failed", BATCH);
  }

  @ParameterizedTest
  @ValueSource(strings = {GRPC, HTTP})
  void aPermanentErrorIsLoggedWithoutTheTokenAndNotRetried(String protocol) throws Exception {
    listen(protocol, error(Code.UNAUTHENTICATED, 401, ""));
    startAndSend();
    awaitSpans("failed", BATCH);
    assertThat(log.awaitOne("cannot send spans")).endsWith("no entry for ***");
    assertThat(collector.requests).hasSize(1);
  }

  @ParameterizedTest
  @ValueSource(strings = {GRPC, HTTP})
  void variablesConfigureMutualTlsHeadersAndCompression(String protocol, @TempDir Path temp)
      throws Exception {
    Authority ca = new Authority("ca");
    Authority.Issued server = ca.issue("collector", "127.0.0.1");
    collector =
        new ScriptedCollector(
            protocol,
            Optional.of(
                SslContextBuilder.forServer(server.key(), server.certificate())
                    .trustManager(ca.certificate)));
    environment.put(OTLP + "PROTOCOL", protocol);
    environment.put(OTLP + "ENDPOINT", "https://127.0.0.1:" + collector.port);
    environment.put(OTLP + "COMPRESSION", "gzip");
    environment.put("OTEL_RESOURCE_ATTRIBUTES", "zone=north");
    for (String file : List.of("CERTIFICATE", "CLIENT_CERTIFICATE", "CLIENT_KEY")) {
      environment.put(OTLP + file, temp.resolve(file).toString());
    }
    assertThat(Tracing.start(flags(), environment)).isEmpty();
    assertThat(log.awaitOne("tracing is off")).contains("CERTIFICATE: no such file");

    Authority.write(temp.resolve("CERTIFICATE"), Authority.pem(ca.certificate));
    ca.issue("member").write(temp.resolve("CLIENT_CERTIFICATE"), temp.resolve("CLIENT_KEY"));
    startAndSend();
    awaitSpans("exported", BATCH);
    Request request = collector.requests.getFirst();
    boolean grpc = protocol.equals(GRPC);
    assertThat(request.path()).isEqualTo(grpc ? "" : "/v1/traces");
    assertThat(request.headers().apply("authorization")).isEqualTo("Bearer " + TOKEN);
    assertThat(request.headers().apply(grpc ? "grpc-encoding" : "content-encoding"))
        .isEqualTo("gzip");
    assertThat(request.body().toStringUtf8()).contains("a-span", "north");
  }

  @Test
  void theAddressFlagOverridesWhatAPlatformInjects() throws Exception {
    listen(GRPC);
    try (ScriptedCollector other = new ScriptedCollector(HTTP, Optional.empty())) {
      environment.put(OTLP + "PROTOCOL", HTTP);
      environment.put(OTLP + "ENDPOINT", "http://127.0.0.1:" + other.port);
      environment.put("OTEL_BSP_MAX_QUEUE_SIZE", "-1");
      environment.put("OTEL_SDK_DISABLED", "true");
      startAndSend(TracingSettings.Field.ADDRESS);
      awaitSpans("exported", BATCH);
      assertThat(other.requests).isEmpty();
      assertThat(collector.requests.getFirst().headers().apply("authorization")).isNull();
    }
  }

  @Test
  void variablesCanTurnTracingOff() throws Exception {
    listen(GRPC);
    assertThat(Tracing.start(flags(), Map.of("OTEL_SDK_DISABLED", "TRUE"))).isEmpty();
    assertThat(Tracing.start(flags(), Map.of("OTEL_TRACES_EXPORTER", "none"))).isEmpty();
  }
}
