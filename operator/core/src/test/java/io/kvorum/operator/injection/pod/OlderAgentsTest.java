package io.kvorum.operator.injection.pod;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** An agent before 0.4.0 does not start with a newer flag or a newer kind of URL. */
class OlderAgentsTest {
  private static final List<String> FLAGS =
      List.of(
          """
          agent --endpoints --cacert --cert --key --user --password-file --listen-client-urls
          --listen-metrics-urls --allowed-uids --data-dir --mirror --mirror-max-bytes --stale-reads
          --dns-listen --register --register-port --register-metadata --readiness --readiness-period
          """
              .strip()
              .split("\\s+"));

  @ParameterizedTest
  @ValueSource(strings = {"0.1.0", "0.2.0", "0.3.0", "0.3.9"})
  void aPodThatAsksForEverythingGetsOnlyReleasedFlagsAndKeepsItsDns(String version) {
    InjectedPod injected =
        InjectedPod.of(
            InjectedPod.request(
                """
                kvorum.io/register: web, kvorum.io/register-readiness: 'https://:1/', kvorum.io/prefixes: a/,
                  kvorum.io/stale-reads: 'true', kvorum.io/dns: 'true', kvorum.io/dns-fallback: 'true',
                  kvorum.io/dns-port: '5353', kvorum.io/dns-keep-expired: 5m\
                """,
                """
                containers: [{name: web, ports: [{name: http, containerPort: 80}], startupProbe: {grpc: {port: 1}},
                  readinessProbe: {httpGet: {port: http}, timeoutSeconds: 3, failureThreshold: 2}}]\
                """),
            version,
            InjectedPod.DNS);

    assertThat(injected.agent().getArgs()).map(text -> text.split("=")[0]).isSubsetOf(FLAGS);
    assertThat(injected.agent().getArgs())
        .contains("--dns-listen=127.0.0.1:5353", "--readiness=http://127.0.0.1:80/")
        .contains("--register-metadata=port.http=80");
    assertThat(injected.pod().getSpec().getDnsConfig()).isNull();
    assertThat(injected.pod().getSpec().getSecurityContext()).isNull();
    assertThat(injected.warnings())
        .allMatch(text -> text.contains("the cluster has version " + version))
        .map(text -> text.substring(0, text.indexOf(" is ignored")))
        .containsExactly(
            "this value of kvorum.io/register-readiness",
            "timeoutSeconds of the readinessProbe",
            "kvorum.io/dns",
            "kvorum.io/dns-keep-expired");
  }

  @ParameterizedTest(name = "{0} -> {1}")
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          ``                                                                     | ``                             | 1s | false
          readinessProbe: {httpGet: {port: 9090}}                                | http://127.0.0.1:9090/         | 1s | false
          readinessProbe: {httpGet: {port: 9090, path: ok}, periodSeconds: 300}  | http://127.0.0.1:9090/ok       | 5s | false
          readinessProbe: {httpGet: {port: http, scheme: HTTPS}}                 | ``                             | 1s | true
          readinessProbe: {httpGet: {port: http, httpHeaders: [{name: a}]}}      | ``                             | 1s | true
          readinessProbe: {httpGet: {port: http, path: '/a b'}}                  | ``                             | 1s | true
          readinessProbe: {httpGet: {port: http, host: localhost}}               | ``                             | 1s | true
          readinessProbe: {httpGet: {port: http, protocol: HTTP2}}               | ``                             | 1s | true
          readinessProbe: {tcpSocket: {port: 9090}}                              | tcp://127.0.0.1:9090           | 1s | false
          readinessProbe: {tcpSocket: {port: http}, periodSeconds: 1}            | ``                             | 1s | false
          readinessProbe: {grpc: {port: 8080, service: shop.Web}}                | grpc://127.0.0.1:8080/shop.Web | 1s | false
          readinessProbe: {exec: {command: [a]}, periodSeconds: 7}               | ``                             | 5s | true
          """)
  void readinessIsThatOfTheContainerThatHasThePort(
      String probe, String readiness, String period, boolean warned) {
    InjectedPod injected =
        InjectedPod.of(
            InjectedPod.request(
                "kvorum.io/register: web",
                "containers: [{name: web, ports: [{name: http, containerPort: 8080}], "
                    + probe
                    + "}]"),
            "0.3.0",
            InjectedPod.DNS);

    assertThat(injected.agent().getArgs())
        .contains("--readiness-period=" + period, "--register-port=8080");
    assertThat(injected.arguments("--readiness="))
        .isEqualTo(readiness.isEmpty() ? List.of() : List.of("--readiness=" + readiness));
    assertThat(injected.warnings()).hasSize(warned ? 1 : 0);
  }
}
