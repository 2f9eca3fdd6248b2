package io.kvorum.server.tracing;

import static io.opentelemetry.sdk.trace.samplers.Sampler.alwaysOff;
import static io.opentelemetry.sdk.trace.samplers.Sampler.parentBased;
import static io.opentelemetry.sdk.trace.samplers.Sampler.traceIdRatioBased;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Splitter;
import io.kvorum.server.config.ConfigParser;
import io.kvorum.server.config.FlagTable;
import io.kvorum.server.config.Parsed;
import io.kvorum.server.config.TracingSettings;
import io.kvorum.server.logging.LogCapture;
import io.opentelemetry.sdk.resources.Resource;
import io.opentelemetry.sdk.trace.samplers.Sampler;
import java.net.URI;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** How flags and variables combine. These tests open no connection. */
class OtelVariablesTest {
  private static final Splitter WORDS = Splitter.on(' ').omitEmptyStrings();

  private static TracingSettings flags(String given) {
    List<String> arguments = new ArrayList<>(List.of("--enable-distributed-tracing"));
    WORDS.split(given).forEach(flag -> arguments.add("--distributed-tracing-" + flag));
    Parsed parsed =
        new ConfigParser(FlagTable.create(), Files::readString).parse(arguments, Map.of());
    return ((Parsed.Serve) parsed).config().tracing().orElseThrow();
  }

  private static OtelVariables variables(String prefix, String assignments) {
    Map<String, String> environment = new HashMap<>();
    for (String assignment : WORDS.split(assignments)) {
      String[] pair = assignment.split("=", 2);
      environment.put(prefix + pair[0], pair[1]);
    }
    return new OtelVariables(environment);
  }

  private static CollectorSettings collector(String flags, String variables) {
    return CollectorSettings.of(flags(flags), variables("OTEL_EXPORTER_OTLP_", variables));
  }

  @ParameterizedTest
  @CsvSource({
    "'', '', plain localhost:4317",
    "'', PROTOCOL=http/protobuf, http://localhost:4318/v1/traces",
    "'', ENDPOINT=a:1, tls a:1",
    "'', ENDPOINT=a:1 INSECURE=True, plain a:1",
    "'', ENDPOINT=a:1 INSECURE=true TRACES_INSECURE=false, tls a:1",
    "'', ENDPOINT=https://a INSECURE=true, tls a",
    "'', ENDPOINT=http://a:1/ TRACES_ENDPOINT=, plain a:1",
    "'', ENDPOINT=http://a:1 TRACES_ENDPOINT=http://b:2, plain b:2",
    "'', ENDPOINT=unix:///run/a, plain unix:///run/a",
    "'', ENDPOINT=http://a:4318, http://a:4318/v1/traces",
    "'', ENDPOINT=http://a:4318 PROTOCOL=http/json, http://a:4318/v1/traces",
    "'', ENDPOINT=http://a:4318 PROTOCOL=grpc, plain a:4318",
    "'', ENDPOINT=https://a/otlp/, https://a/otlp/v1/traces",
    "'', TRACES_ENDPOINT=https://a/spans, https://a/spans",
    "'', TRACES_ENDPOINT=http://a PROTOCOL=grpc TRACES_PROTOCOL=http/protobuf, http://a",
    "address=f:1, PROTOCOL=http/protobuf INSECURE=false CLIENT_KEY=/missing, plain f:1",
    "address=https://f:1, INSECURE=true, tls f:1",
    "address=dns:///f:1, ENDPOINT=nonsense, plain f:1",
    "address=localhost:4317, ENDPOINT=https://a:4318, plain localhost:4317"
  })
  void theEndpointComesFromTheFlagOrElseFromTheVariables(
      String flags, String variables, String expected) {
    CollectorSettings.Endpoint endpoint = collector(flags, variables).endpoint();
    String grpc =
        (endpoint.address().secure() ? "tls " : "plain ") + endpoint.address().authority();
    assertThat(endpoint.httpUrl().map(URI::toString).orElse(grpc)).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({"'', true", "http://f:1, true", "https://f:1, false", "http://a:1, false"})
  void headersGoOnlyToTheirOwnEndpoint(String endpoint, boolean sent) {
    assertThat(
            collector("address=f:1", "HEADERS=a=b TRACES_HEADERS=k=v ENDPOINT=" + endpoint)
                .headers())
        .isEqualTo(sent ? Map.of("k", "v") : Map.of());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "HEADERS=secret",
        "HEADERS=k=secret%",
        "HEADERS=k=secret%0A",
        "HEADERS=k:secret==",
        "HEADERS=Host=secret",
        "HEADERS=k-bin=secret",
        "ENDPOINT=https://user:secret@a HEADERS=k=secret",
        "TIMEOUT=-1",
        "TIMEOUT=secret",
        "COMPRESSION=secret",
        "PROTOCOL=secret"
      })
  void anInvalidVariableIsIgnoredAndLoggedWithoutItsValue(String variable) throws Exception {
    try (LogCapture log = new LogCapture(OtelVariables.class)) {
      assertThat(collector("", variable)).isEqualTo(collector("", ""));
      assertThat(log.await(1))
          .singleElement()
          .asString()
          .contains("OTEL_EXPORTER_OTLP_" + variable.substring(0, variable.indexOf('=')))
          .doesNotContain("secret");
    }
  }

  @ParameterizedTest
  @CsvSource({
    "'', '', a, b",
    "instance-id=, s, s, b",
    "service-name=etcd instance-id=i, s, etcd, i"
  })
  void flagsOverrideTheResourceOfTheVariables(
      String flags, String service, String expectedName, String expectedId) {
    OtelVariables variables =
        variables(
            "OTEL_",
            "RESOURCE_ATTRIBUTES=service.name=a,service.instance.id=b,k=x%2Cy+z SERVICE_NAME="
                + service);
    assertThat(Tracing.resource(flags(flags), variables))
        .isEqualTo(
            Resource.builder()
                .put("service.name", expectedName)
                .put("service.instance.id", expectedId)
                .put("k", "x,y+z")
                .build());
  }

  private static Sampler sampler(String flags, String variables) {
    return Tracing.sampler(flags(flags), variables("OTEL_TRACES_", variables));
  }

  @Test
  void theSamplerComesFromTheFlagOrElseFromTheVariables() {
    Sampler standard = parentBased(traceIdRatioBased(0));
    assertThat(sampler("", "SAMPLER_ARG=1")).isEqualTo(standard);
    assertThat(sampler("", "SAMPLER=xray")).isEqualTo(standard);
    assertThat(sampler("sampling-rate=0", "SAMPLER=always_on")).isEqualTo(standard);
    assertThat(sampler("", "SAMPLER=ALWAYS_OFF")).isEqualTo(alwaysOff());
    assertThat(sampler("", "SAMPLER=traceidratio SAMPLER_ARG=NaN")).isEqualTo(traceIdRatioBased(1));
    assertThat(sampler("", "SAMPLER=parentbased_traceidratio SAMPLER_ARG=0.25"))
        .isEqualTo(parentBased(traceIdRatioBased(0.25)));
  }
}
