package io.kvorum.operator.injection.pod;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class RegistrationArgumentsTest {
  private static final String REGISTER = "kvorum.io/register: web, kvorum.io/register-port: '8080'";

  private static String web(String probes) {
    return "containers: [{name: web, ports: [{name: http, containerPort: 8080}, {name: admin,"
        + " containerPort: 9090}], "
        + probes
        + "}]";
  }

  @Test
  void everyFieldOfBothProbesReachesTheAgent() {
    InjectedPod injected =
        InjectedPod.of(
            REGISTER,
            web(
                """
                readinessProbe: {
                  httpGet: {port: admin, scheme: HTTPS, path: '/ready?as=$(POD_IP)', httpHeaders: [
                    {name: X-Token, value: '$(POD_NAME), $$ "a": b'}, {name: X-Token, value: two}, {name: Accept}]},
                  initialDelaySeconds: 2, periodSeconds: 30, timeoutSeconds: 4, successThreshold: 5, failureThreshold: 6},
                  startupProbe: {httpGet: {port: http, httpHeaders: [{name: Host, value: shop}]},
                  initialDelaySeconds: 7, periodSeconds: 8, timeoutSeconds: 9, failureThreshold: 60}\
                """));

    assertThat(injected.arguments("--readiness", "--startup"))
        .containsExactly(
            "--readiness=https://:9090/ready?as=$$(POD_IP)",
            "--readiness-header=X-Token: $$(POD_NAME), $$$$ \"a\": b",
            "--readiness-header=X-Token: two",
            "--readiness-header=Accept: ",
            "--readiness-initial-delay=2s",
            "--readiness-period=30s",
            "--readiness-timeout=4s",
            "--readiness-success-threshold=5",
            "--readiness-failure-threshold=6",
            "--startup=http://:8080/",
            "--startup-header=Host: shop",
            "--startup-initial-delay=7s",
            "--startup-period=8s",
            "--startup-timeout=9s");
    assertThat(injected.warnings()).isEmpty();
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          httpGet: {port: 81, path: ok}                         | http://:81/ok
          httpGet: {port: 81, path: '/a b/100%'}                | http://:81/a b/100%
          httpGet: {port: 81, path: '?full'}                    | http://:81/?full
          httpGet: {port: 81, path: //healthz}                  | http://:81/
          httpGet: {port: 81, path: ///healthz}                 | http://:81///healthz
          httpGet: {port: 81, path: 'https://other:1/x?y'}      | http://:81/x?y
          httpGet: {port: 81, path: '//other/100%'}             | http://:81//other/100%
          httpGet: {port: 81, host: web.example}                | http://web.example:81/
          httpGet: {port: 81, host: 'fd00::1'}                  | http://[fd00::1]:81/
          httpGet: {port: 81, protocol: HTTP2}                  | h2c://:81/
          tcpSocket: {port: admin}                              | tcp://:9090
          tcpSocket: {port: 81, host: 10.0.0.1}                 | tcp://10.0.0.1:81
          grpc: {port: 81, service: ''}                         | grpc://:81
          grpc: {port: 81, service: shop.Web, mode: TLS}        | grpcs://:81/shop.Web
          grpc: {port: 81, service: '/a+b?c#d 100%'}            | grpc://:81//a+b%3Fc%23d 100%25
          """)
  void aRequestKeepsItsTargetAndGetsTheDefaultsOfKubernetes(String handler, String url) {
    InjectedPod injected = InjectedPod.of(REGISTER, web("readinessProbe: {" + handler + "}"));

    assertThat(injected.arguments("--readiness", "--startup"))
        .containsExactly(
            "--readiness=" + url,
            "--readiness-initial-delay=0s",
            "--readiness-period=10s",
            "--readiness-timeout=1s",
            "--readiness-success-threshold=1",
            "--readiness-failure-threshold=3");
    assertThat(injected.warnings()).isEmpty();
  }

  /** The agent would refuse to start with these, and the application would never run. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "readinessProbe: {httpGet: {port: other}}",
        "startupProbe: {tcpSocket: {port: other}}",
        "readinessProbe: {httpGet: {port: 81, host: '$(POD_IP)'}}",
        "readinessProbe: {tcpSocket: {port: 81, host: 'web:81'}}",
        "readinessProbe: {httpGet: {port: 81, path: \"/\\0\"}}",
        "readinessProbe: {httpGet: {port: 81, httpHeaders: [{name: A, value: \"secret\\n\"}]}}"
      })
  void aPodThatCanNeverBecomeReadyIsNotRegistered(String probe) {
    InjectedPod injected = InjectedPod.of(REGISTER, web(probe));

    assertThat(injected.arguments("--re", "--startup")).isEmpty();
    assertThat(injected.agent().getLifecycle()).isNull();
    assertThat(injected.warnings())
        .singleElement()
        .asString()
        .startsWith("the pod is not registered, because the ")
        .doesNotContain("secret");
  }

  @Test
  void aCommandIsReplacedByThePortOrByTheAnnotation() {
    String spec =
        web(
            "readinessProbe: {exec: {command: [a]}, periodSeconds: 2},"
                + " startupProbe: {exec: {command: [b]}, initialDelaySeconds: 20}");
    InjectedPod plain = InjectedPod.of(REGISTER, spec);
    InjectedPod annotated =
        InjectedPod.of(REGISTER + ", kvorum.io/register-readiness: 'grpcs://:1/$a'", spec);

    assertThat(plain.agent().getArgs())
        .contains("--readiness=tcp://:8080", "--readiness-period=2s")
        .contains("--startup=tcp://:8080", "--startup-initial-delay=20s");
    assertThat(plain.warnings()).hasSize(2).allMatch(text -> text.contains("runs a command"));
    assertThat(annotated.agent().getArgs())
        .contains("--readiness=grpcs://:1/$$a", "--readiness-period=2s")
        .contains("--startup=grpcs://:1/$$a");
    assertThat(annotated.warnings()).isEmpty();
  }

  @Test
  void theAnnotationReplacesTheWholeRequestAndNoneReplacesBothProbes() {
    String spec =
        web(
            "readinessProbe: {httpGet: {port: other, httpHeaders: [{name: A, value: b}]}},"
                + " startupProbe: {tcpSocket: {port: 81}}");
    String annotation = REGISTER + ", kvorum.io/register-readiness: ";

    assertThat(
            InjectedPod.of(annotation + "'tcp://localhost:1'", spec)
                .arguments("--readiness=", "--readiness-header", "--startup="))
        .containsExactly("--readiness=tcp://localhost:1", "--startup=tcp://:81");
    assertThat(InjectedPod.of(annotation + "none", spec).arguments("--readiness", "--startup"))
        .containsExactly("--readiness=none");
  }

  @ParameterizedTest
  @ValueSource(strings = {"http://:0/", "http://:65536/", "tcp://:1/path", "grpc://:1/100%"})
  void anAnnotationThatWouldStopTheAgentIsRefused(String url) {
    Outcome outcome =
        InjectedPod.decide(
            InjectedPod.request(
                REGISTER + ", kvorum.io/register-readiness: '" + url + "'", web("")),
            "0.9.0",
            InjectedPod.DNS);

    assertThat(Pods.reasons(outcome))
        .containsExactly("kvorum.io/register-readiness has an invalid value: \"" + url + "\"");
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          containers: [{name: a, readinessProbe: {grpc: {port: 81}}}] | --readiness=grpc://:81
          containers: [{name: a, readinessProbe: {grpc: {port: 81}}}, {name: b, readinessProbe: {grpc: {port: 8080}}}] | --readiness=grpc://:8080
          containers: [{name: a}], initContainers: [{name: b, restartPolicy: Always, ports: [{containerPort: 8080}], readinessProbe: {grpc: {port: 82}}}] | --readiness=grpc://:82
          """)
  void theProbeIsFoundWithoutAPortOfARegularContainer(String spec, String argument) {
    InjectedPod injected = InjectedPod.of(REGISTER, spec);

    assertThat(injected.arguments("--readiness=")).containsExactly(argument);
    assertThat(injected.warnings()).isEmpty();
  }

  @Test
  void aProbeThatMayBelongToAnotherPortIsNotGuessed() {
    InjectedPod injected =
        InjectedPod.of(
            REGISTER, "containers: [{name: a, readinessProbe: {grpc: {port: 81}}}, {name: b}]");

    assertThat(injected.arguments("--readiness")).isEmpty();
    assertThat(injected.warnings()).singleElement().asString().startsWith("no container declares");
  }

  @Test
  void eachNameOfATcpPortIsRegisteredOnce() {
    InjectedPod injected =
        InjectedPod.of(
            REGISTER + ", kvorum.io/register-metadata: 'port.moved=1,port.hidden='",
            """
            initContainers: [{name: once, ports: [{name: setup, containerPort: 1}]},
              {name: proxy, restartPolicy: Always, ports: [{name: proxy, containerPort: 2}]}],
              containers: [{name: first, ports: [{name: metrics, containerPort: 3}, {name: moved, containerPort: 4}]},
              {name: web, ports: [{name: http, containerPort: 8080}, {name: metrics, containerPort: 5}, {containerPort: 6},
                {name: udp, containerPort: 7, protocol: UDP}, {name: hidden, containerPort: 8}]}]\
            """);

    assertThat(injected.arguments("--register-named-port", "--register-metadata=port."))
        .containsExactly(
            "--register-metadata=port.moved=1",
            "--register-metadata=port.hidden=",
            "--register-named-port=http=8080",
            "--register-named-port=metrics=5",
            "--register-named-port=proxy=2");
  }
}
