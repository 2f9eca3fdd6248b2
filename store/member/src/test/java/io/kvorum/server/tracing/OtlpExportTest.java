package io.kvorum.server.tracing;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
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
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.EnumSet;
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
          metrics.getFirst().collect(text);
          return text.toString().lines().anyMatch(sample::equals);
        });
  }

  private Duration firstPause() {
    return Duration.ofNanos(collector.requests.get(1).nanos() - collector.requests.get(0).nanos());
  }

  private static Reply error(Code grpc, int http, String retryAfter) {
    return new Reply(grpc, http, retryAfter, ByteString.copyFromUtf8("no entry for " + TOKEN));
  }

  private static Reply partial(int rejected, String message) {
    ByteString partial =
        UnknownFieldSet.newBuilder()
            .mergeVarintField(1, rejected)
            .mergeLengthDelimitedField(2, ByteString.copyFromUtf8(message))
            .build()
            .toByteString();
    return Reply.success(
        UnknownFieldSet.newBuilder().mergeLengthDelimitedField(1, partial).build().toByteString());
  }

  private Transport.Failed failure(Transport transport, Reply reply) throws InterruptedException {
    collector.script.add(reply);
    return (Transport.Failed) transport.send(new byte[0], Duration.ofMinutes(1));
  }

  private CollectorSettings settings() {
    return CollectorSettings.of(flags(), new OtelVariables(environment));
  }

  @Test
  void onlyTheGrpcCodesOfTheSpecificationAreRetryable() throws Exception {
    listen(GRPC);
    Set<Code> retryable =
        Set.of(
            Code.CANCELLED,
            Code.DEADLINE_EXCEEDED,
            Code.ABORTED,
            Code.OUT_OF_RANGE,
            Code.UNAVAILABLE,
            Code.DATA_LOSS);
    try (Transport transport = new GrpcTransport(settings())) {
      for (Code code : EnumSet.complementOf(EnumSet.of(Code.OK))) {
        assertThat(failure(transport, error(code, 0, "")).retryable())
            .as("%s", code)
            .isEqualTo(retryable.contains(code));
        assertThat(failure(transport, error(code, 0, "0")).retryable())
            .as("%s with RetryInfo", code)
            .isEqualTo(retryable.contains(code) || code == Code.RESOURCE_EXHAUSTED);
      }
    }
  }

  @Test
  void onlyTheHttpCodesOfTheSpecificationAreRetryable() throws Exception {
    listen(HTTP);
    String inAnHour =
        DateTimeFormatter.RFC_1123_DATE_TIME.format(ZonedDateTime.now(ZoneOffset.UTC).plusHours(1));
    try (Transport transport = new HttpTransport(settings())) {
      for (int code : List.of(429, 502, 503, 504)) {
        Transport.Failed failed = failure(transport, error(Code.UNKNOWN, code, inAnHour));
        assertThat(failed.retryable()).as("%s", code).isTrue();
        assertThat(failed.delay().toMinutes()).isBetween(55L, 60L);
      }
      for (int code : List.of(307, 400, 401, 403, 404, 408, 413, 500, 501)) {
        assertThat(failure(transport, error(Code.UNKNOWN, code, "soon")).retryable())
            .as("%s", code)
            .isFalse();
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {GRPC, HTTP})
  void aThrottledBatchIsSentAgainAfterTheCollectorsDelay(String protocol) throws Exception {
    listen(protocol, error(Code.RESOURCE_EXHAUSTED, 429, "2"));
    startAndSend();
    awaitSpans("exported", BATCH);
    ByteString batch = collector.requests.getFirst().body();
    assertThat(collector.requests).map(Request::body).containsExactly(batch, batch);
    assertThat(firstPause()).isGreaterThanOrEqualTo(Duration.ofSeconds(2));
  }

  @Test
  void aDelayThatOutlastsItsBatchHoldsBackTheNextUntilTheMemberStops() throws Exception {
    listen(GRPC, error(Code.UNAVAILABLE, 503, "200"));
    startAndSend();
    awaitSpans("failed", BATCH);
    sendBatch();
    tracing.close();
    awaitSpans("failed", 2 * BATCH);
    assertThat(collector.requests).hasSize(1);
  }

  @ParameterizedTest
  @ValueSource(strings = {GRPC, HTTP})
  void aRequestThatTimesOutIsRetried(String protocol) throws Exception {
    listen(protocol, ScriptedCollector.SILENCE);
    environment.put(OTLP + "TIMEOUT", "3600000");
    environment.put(OTLP + "TRACES_TIMEOUT", "500");
    long start = System.nanoTime();
    startAndSend();
    awaitSpans("exported", BATCH);
    assertThat(Duration.ofNanos(collector.requests.get(1).nanos() - start))
        .as("the timeout and the shortest pause")
        .isGreaterThanOrEqualTo(Duration.ofMillis(500 + 800));
  }

  @ParameterizedTest
  @ValueSource(strings = {GRPC, HTTP})
  void aBatchIsDroppedAtItsTimeout(String protocol) throws Exception {
    listen(protocol, ScriptedCollector.SILENCE);
    environment.put("OTEL_BSP_EXPORT_TIMEOUT", "200");
    startAndSend();
    awaitSpans("failed", BATCH);
  }

  @ParameterizedTest
  @ValueSource(strings = {GRPC, HTTP})
  void aPermanentErrorIsLoggedAndNotRetried(String protocol) throws Exception {
    listen(protocol, error(Code.UNAUTHENTICATED, 401, ""));
    startAndSend();
    awaitSpans("failed", BATCH);
    assertThat(log.awaitOne("is dropped after attempt 1")).endsWith("no entry for ***");
    assertThat(collector.requests).hasSize(1);
  }

  @ParameterizedTest
  @ValueSource(strings = {GRPC, HTTP})
  void rejectedSpansAreCountedAndLoggedButNotRetried(String protocol) throws Exception {
    listen(protocol, partial(0, "advice"), partial(2, "too old, " + TOKEN), partial(99, ""));
    startAndSend();
    for (int i = 0; i < 3; i++) {
      sendBatch();
    }
    awaitSpans("exported", 3 * BATCH - 2);
    awaitSpans("rejected", 2 + BATCH);
    assertThat(collector.requests).map(Request::body).hasSize(4).doesNotHaveDuplicates();
    assertThat(log.awaitOne("with a warning")).endsWith("reason=advice");
    assertThat(log.await(0))
        .filteredOn(line -> line.contains("has rejected spans"))
        .singleElement()
        .asString()
        .startsWith("WARN")
        .endsWith("rejected=2 reason=too old, ***");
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
