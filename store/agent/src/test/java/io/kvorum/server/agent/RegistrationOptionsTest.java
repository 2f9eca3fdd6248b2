package io.kvorum.server.agent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kvorum.server.agent.probe.ProbeSettings;
import io.kvorum.server.agent.probe.ReadinessSettings;
import io.kvorum.server.agent.registration.RegistrationSettings;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/** The flags for probes and named ports. */
class RegistrationOptionsTest {
  private static RegistrationSettings settings(String... flags) throws IOException {
    CommandLine line =
        AgentCommand.line(
            Map.of("POD_NAME", "web-0", "POD_IP", "fd00::1"), new CompletableFuture<>());
    Stream<String> required = Stream.of("--endpoints=a:1", "--register=web", "--register-port=80");
    line.parseArgs(Stream.concat(required, Stream.of(flags)).toArray(String[]::new));
    AgentCommand command = line.getCommand();
    return command.settings().discovery().registration();
  }

  @Test
  void theTimeoutAndThresholdsDefaultToThoseOfTheKubelet() throws IOException {
    ReadinessSettings settings = settings().readiness();
    assertThat(settings.successThreshold()).isEqualTo(1);
    assertThat(settings.failureThreshold()).isEqualTo(3);
    assertThat(settings.startup()).isEmpty();
    assertThat(settings.readiness().orElseThrow().timeout()).isEqualTo(Duration.ofSeconds(1));
    assertThat(settings.readiness().orElseThrow().initialDelay()).isZero();
  }

  @Test
  void everyFieldOfAPodsProbesHasAFlag() throws IOException {
    ReadinessSettings settings =
        settings(
                "--readiness=https://:8443/ready",
                "--readiness-header=Accept: a, b=c",
                "--readiness-header=x-token:${secret}",
                "--readiness-initial-delay=5s",
                "--readiness-period=2147483647s",
                "--readiness-timeout=7s",
                "--readiness-success-threshold=2",
                "--readiness-failure-threshold=4",
                "--startup=http://app.test:81",
                "--startup-header=Host: a",
                "--startup-initial-delay=8s",
                "--startup-period=9s",
                "--startup-timeout=10s")
            .readiness();
    assertThat(describe(settings.readiness().orElseThrow()))
        .isEqualTo("https://[fd00::1]:8443/ready [Accept, X-Token] 5 2147483647 7");
    assertThat(describe(settings.startup().orElseThrow()))
        .isEqualTo("http://app.test:81/ [Host] 8 9 10");
    assertThat(settings.successThreshold()).isEqualTo(2);
    assertThat(settings.failureThreshold()).isEqualTo(4);
  }

  private static String describe(ProbeSettings probe) {
    return "%s %s %d %d %d"
        .formatted(
            probe.target(),
            probe.headers(),
            probe.initialDelay().toSeconds(),
            probe.period().toSeconds(),
            probe.timeout().toSeconds());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "none",
        "http://127.0.0.1:8080/ready?deep=%201",
        "h2c://localhost:1/",
        "tcp://[::1]:8080",
        "tcp://db.test:5432",
        "grpc://127.0.0.1:8080",
        "grpcs://127.0.0.1:8080/my.Service+1"
      })
  void everyKindOfProbeIsAccepted(String url) throws IOException {
    assertThat(settings("--readiness=" + url).readiness()).hasToString(url);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "maybe",
        "http://",
        "http://127.0.0.1/ready",
        "ftp://127.0.0.1:1",
        "tcp://127.0.0.1:1/path",
        "tcp://[1]x:1",
        "grpc://127.0.0.1:70000",
        "grpc://127.0.0.1:1/%",
        "http://u@127.0.0.1:1/"
      })
  void aMalformedProbeIsRefusedWithTheAcceptedForms(String url) {
    assertThatThrownBy(() -> settings("--startup=" + url))
        .isInstanceOf(IOException.class)
        .hasMessageStartingWith(
            "--startup=" + url.replace("//u@", "//***@") + " must be http://HOST:PORT/PATH");
  }

  @ParameterizedTest
  @ValueSource(strings = {"secret", ": secret", "A B: secret", "A: secret\r\nB: c"})
  void aMalformedHeaderIsRefusedWithoutBeingQuoted(String header) {
    assertThatThrownBy(() ->
            settings(
                "--readiness=http://:80", "--readiness-header=A:", "--readiness-header=" + header))
        .hasMessage("--readiness-header number 2 must be NAME: VALUE, without control characters");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "--readiness-header=A:b | --readiness-header needs an HTTP probe in --readiness",
        "--readiness-timeout=0s | --readiness-timeout must be a time from 1ms",
        "--startup-initial-delay=-1s | --startup-initial-delay must be a time from 0ms",
        "--startup-period=5 | --startup-period must be a time from 100ms",
        "--readiness-failure-threshold=0 | --readiness-failure-threshold must be at least 1",
        "--register-named-port=grpc | --register-named-port=grpc is not NAME=PORT",
        "--register-named-port=grpc=65536 | --register-named-port=grpc=65536 is not NAME=PORT",
        "--register-named-port=a.b=1 | --register-named-port=a.b=1: the name of a port must have",
        "--register-named-port=a=1,a=2 | --register-named-port=a=2: the port a is already 1"
      })
  void aWrongValueIsRefused(String flag, String message) {
    assertThatThrownBy(() -> settings(flag))
        .isInstanceOf(IOException.class)
        .hasMessageStartingWith(message);
  }

  @Test
  void namedPortsBecomeMetadataAndTheAddressKeepsTheMainPort() throws IOException {
    assertThat(
            settings("--register-named-port=grpc=9090,http=80", "--register-named-port=a-1=1")
                .endpoint()
                .toJson())
        .isEqualTo(
            "{\"Op\":0,\"Addr\":\"[fd00::1]:80\",\"Metadata\":"
                + "{\"port.a-1\":\"1\",\"port.grpc\":\"9090\",\"port.http\":\"80\"}}");
  }
}
