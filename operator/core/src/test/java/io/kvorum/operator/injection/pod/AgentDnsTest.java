package io.kvorum.operator.injection.pod;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.ContainerBuilder;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodDNSConfig;
import io.fabric8.kubernetes.api.model.PodDNSConfigOption;
import io.fabric8.kubernetes.api.model.PodSpec;
import io.kvorum.operator.injection.dns.ClusterDns;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AgentDnsTest {
  private static final String DNS = "kvorum.io/dns: 'true'";
  private static final String FALLBACK = DNS + ", kvorum.io/dns-fallback: 'true'";
  private static final String PLAIN = "containers: [{name: web}]";

  @Test
  void oneAnnotationMakesTheAgentTheOnlyNameserverWithTheKubeletsSettings() {
    InjectedPod injected = InjectedPod.of(DNS, "dnsPolicy: ClusterFirst, " + PLAIN);

    assertThat(injected.pod().getSpec().getDnsPolicy()).isEqualTo("None");
    assertThat(injected.pod().getSpec().getDnsConfig())
        .isEqualTo(
            new PodDNSConfig(
                List.of("127.0.0.1"),
                List.of(new PodDNSConfigOption("ndots", "5")),
                List.of(
                    "shop.svc.cluster.local",
                    "svc.cluster.local",
                    "cluster.local",
                    "node.example")));
    assertThat(injected.arguments("--dns", "--data-dir"))
        .containsExactly(
            "--data-dir=/tmp/copy", "--dns-listen=127.0.0.1:53", "--dns-forward=10.96.0.10");
    assertThat(sysctls(injected)).isEqualTo("net.ipv4.ip_unprivileged_port_start=0");
    assertThat(injected.warnings()).isEmpty();
  }

  @Test
  void thePodsOwnSettingsAreMergedAsByTheKubelet() {
    InjectedPod injected =
        InjectedPod.of(
            DNS,
            """
            dnsConfig: {nameservers: [10.96.0.10, 'fd00::a', 10.0.0.3, 10.0.0.4], searches: [cluster.local, own.example],
              options: [{name: edns0}, {name: ndots, value: '2'}]},\
            """
                + PLAIN);
    PodDNSConfig config = injected.pod().getSpec().getDnsConfig();

    assertThat(injected.agent().getArgs()).contains("--dns-forward=10.96.0.10,fd00::a,10.0.0.3");
    assertThat(config.getNameservers()).containsExactly("127.0.0.1");
    assertThat(config.getSearches()).hasSize(5).endsWith("node.example", "own.example");
    assertThat(config.getOptions())
        .containsExactly(
            new PodDNSConfigOption("edns0", null), new PodDNSConfigOption("ndots", "2"));
  }

  @Test
  void thePolicyNoneNeedsAndGetsNothingFromTheCluster() {
    Pod request =
        InjectedPod.request(
            DNS, "dnsPolicy: None, dnsConfig: {nameservers: [10.0.0.3], searches: [a]}, " + PLAIN);
    InjectedPod injected = InjectedPod.of(request, "0.9.0", ClusterDns.UNKNOWN);

    assertThat(injected.agent().getArgs()).contains("--dns-forward=10.0.0.3");
    assertThat(injected.pod().getSpec().getDnsConfig())
        .isEqualTo(new PodDNSConfig(List.of("127.0.0.1"), List.of(), List.of("a")));
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          dnsPolicy: Default                                                       | dnsPolicy Default
          hostNetwork: true, dnsPolicy: ClusterFirstWithHostNet, securityContext: {runAsUser: 5} | host's network
          initContainers: [{name: cache, ports: [{containerPort: 53, protocol: UDP}]}] | the container cache uses port 53
          securityContext: {sysctls: [{name: net/ipv4/ip_unprivileged_port_start, value: '80'}]} | reserves port 53
          dnsPolicy: None                                                          | no nameserver
          dnsPolicy: None, dnsConfig: {nameservers: [127.0.0.1]}                   | "127.0.0.1" is not
          dnsConfig: {nameservers: ['::1']}                                        | "::1" is not
          dnsConfig: {nameservers: [0.0.0.0]}                                      | "0.0.0.0" is not
          dnsConfig: {nameservers: [224.0.0.251]}                                  | "224.0.0.251" is not
          dnsConfig: {nameservers: [010.0.0.1]}                                    | "010.0.0.1" is not
          dnsConfig: {nameservers: ['$(POD_IP)']}                                  | "$(POD_IP)" is not
          """)
  void aPodThatCannotUseTheAgentKeepsItsDns(String spec, String reason) {
    assertIgnored(InjectedPod.request(DNS, spec + ", " + PLAIN), InjectedPod.DNS, reason);
  }

  @Test
  void settingsThatTheApiServerWouldRejectAreNotWritten() {
    Pod plain = InjectedPod.request(DNS, PLAIN);
    assertIgnored(plain, ClusterDns.UNKNOWN, "injection.dns.nameservers");
    assertIgnored(
        plain,
        new ClusterDns(List.of("10.96.0.10"), "cluster.local", List.of("my_net.example")),
        "injection.dns.searches");
    assertIgnored(withSearches(29, ""), InjectedPod.DNS, "more than 32 search domains");
    assertIgnored(withSearches(10, "a".repeat(200)), InjectedPod.DNS, "2048 characters");
    assertThat(InjectedPod.of(withSearches(28, ""), "0.9.0", InjectedPod.DNS).warnings()).isEmpty();
  }

  private static Pod withSearches(int count, String suffix) {
    List<String> searches = IntStream.range(0, count).mapToObj(i -> "s" + i + suffix).toList();
    return InjectedPod.request(DNS, "dnsConfig: {searches: " + searches + "}, " + PLAIN);
  }

  private static void assertIgnored(Pod request, ClusterDns cluster, String reason) {
    InjectedPod injected = InjectedPod.of(request, "0.9.0", cluster);
    PodSpec spec = injected.pod().getSpec();

    assertThat(spec.getDnsPolicy()).isEqualTo(request.getSpec().getDnsPolicy());
    assertThat(spec.getDnsConfig()).isEqualTo(request.getSpec().getDnsConfig());
    assertThat(spec.getSecurityContext()).isEqualTo(request.getSpec().getSecurityContext());
    assertThat(injected.arguments("--dns")).isEmpty();
    assertThat(injected.warnings().getFirst())
        .startsWith("kvorum.io/dns is ignored, because ")
        .contains(reason)
        .hasSizeLessThanOrEqualTo(256);
    assertThat(Injection.warnings(injected.pod())).isEqualTo(injected.warnings());
  }

  @Test
  void aContainerWithItsOwnResolvConfIsNamed() {
    InjectedPod injected =
        InjectedPod.of(
            DNS,
            "containers: [{name: own, volumeMounts: [{name: a, mountPath: /etc/resolv.conf}]}]");

    assertThat(injected.warnings()).singleElement().asString().contains("the container own");
  }

  @Test
  void theFallbackFollowsTheAgentUnlessThePodRotatesItsNameservers() {
    InjectedPod three =
        InjectedPod.of(FALLBACK, "dnsConfig: {nameservers: [10.0.0.2, 10.0.0.3]}, " + PLAIN);
    InjectedPod rotating =
        InjectedPod.of(FALLBACK, "dnsConfig: {options: [{name: rotate}]}, " + PLAIN);

    assertThat(nameservers(three)).containsExactly("127.0.0.1", "10.96.0.10", "10.0.0.2");
    assertThat(nameservers(rotating)).containsExactly("127.0.0.1");
    assertThat(rotating.warnings()).singleElement().asString().contains("rotate");
  }

  @Test
  void aContainerThatALaterWebhookPutsBeforeTheAgentStillHasDns() {
    Pod pod = InjectedPod.of(DNS, "initContainers: [{name: own}], " + PLAIN).pod();
    assertThat(InjectedPod.decide(pod, "0.9.0", InjectedPod.DNS)).isEqualTo(new Outcome.Present());
    pod.getSpec().getInitContainers().addFirst(new ContainerBuilder().withName("mesh").build());

    InjectedPod repaired = InjectedPod.of(pod, "0.9.0", ClusterDns.UNKNOWN);

    assertThat(nameservers(repaired)).containsExactly("127.0.0.1", "10.96.0.10");
    assertThat(Injection.warnings(repaired.pod()))
        .singleElement()
        .asString()
        .startsWith("the container mesh starts before the agent");
    assertThat(InjectedPod.decide(repaired.pod(), "0.9.0", InjectedPod.DNS))
        .isEqualTo(new Outcome.Present());
  }

  @ParameterizedTest(name = "{0} {1}")
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          kvorum.io/dns-port: '5353'                        | ``                             | 127.0.0.1:5353              | ``
          kvorum.io/dns-port: '53'                          | runAsUser: 5                   | 127.0.0.1:53                | net.ipv4.ip_unprivileged_port_start=0
          kvorum.io/dns-port: '53', kvorum.io/dns: 'true'   | sysctls: [{name: a, value: b}] | 127.0.0.1:53                | a=b net.ipv4.ip_unprivileged_port_start=0
          kvorum.io/dns-port: '5353', kvorum.io/dns: 'true' | sysctls: [{name: net.ipv4.ip_unprivileged_port_start, value: '53'}] | 127.0.0.1:53,127.0.0.1:5353 | net.ipv4.ip_unprivileged_port_start=53
          """)
  void theAgentMayListenOnEachOfItsPorts(
      String annotations, String security, String listen, String sysctls) {
    InjectedPod injected =
        InjectedPod.of(annotations, "securityContext: {" + security + "}, " + PLAIN);

    assertThat(injected.arguments("--dns-listen")).containsExactly("--dns-listen=" + listen);
    assertThat(sysctls(injected)).isEqualTo(sysctls);
    assertThat(injected.pod().getSpec().getDnsConfig() != null)
        .isEqualTo(annotations.contains(DNS));
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource({"5m, 300s", "1h30m5s, 5405s", "24h, 86400s", "1d, 86400s"})
  void expiredInstancesAreKeptOnRequest(String annotation, String flag) {
    InjectedPod injected =
        InjectedPod.of(DNS + ", kvorum.io/dns-keep-expired: " + annotation, PLAIN);

    assertThat(injected.agent().getArgs()).contains("--dns-keep-expired=" + flag);
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          kvorum.io/dns: 'yes'                                       | kvorum.io/dns must be true or false
          kvorum.io/dns-fallback: 'true'                             | kvorum.io/dns-fallback needs kvorum.io/dns
          kvorum.io/dns-keep-expired: 5m                             | kvorum.io/dns-keep-expired needs kvorum.io/dns or
          kvorum.io/dns: 'true', kvorum.io/dns-keep-expired: 24h1s   | kvorum.io/dns-keep-expired must be a duration
          kvorum.io/dns: 'true', kvorum.io/dns-keep-expired: '300'   | kvorum.io/dns-keep-expired must be a duration
          kvorum.io/dns: 'true', kvorum.io/dns-keep-expired: ''      | kvorum.io/dns-keep-expired must be a duration
          kvorum.io/dns-port: '53'                                   | kvorum.io/dns-port: the pod's sysctl
          """)
  void aWrongAnnotationIsNamed(String annotations, String reason) {
    Pod request =
        InjectedPod.request(
            annotations,
            "securityContext: {sysctls: [{name: net.ipv4.ip_unprivileged_port_start, value:"
                + " '80'}]}, "
                + PLAIN);

    assertThat(Pods.reasons(InjectedPod.decide(request, "0.9.0", InjectedPod.DNS)))
        .singleElement()
        .asString()
        .startsWith(reason);
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          kvorum.io/dns: 'true'                          | /livez
          kvorum.io/dns: 'true', kvorum.io/prefixes: a/  | /readyz?once
          kvorum.io/dns-port: '5353'                     | /readyz?once
          """)
  void aPodThatOnlyResolvesNamesStaysReadyDuringAnOutage(String annotations, String path) {
    InjectedPod injected = InjectedPod.of(annotations, PLAIN);

    assertThat(injected.agent().getReadinessProbe().getHttpGet().getPath()).isEqualTo(path);
    assertThat(injected.agent().getStartupProbe().getHttpGet().getPath()).isEqualTo("/livez");
  }

  private static List<String> nameservers(InjectedPod injected) {
    return injected.pod().getSpec().getDnsConfig().getNameservers();
  }

  private static String sysctls(InjectedPod injected) {
    return injected.pod().getSpec().getSecurityContext().getSysctls().stream()
        .map(sysctl -> sysctl.getName() + "=" + sysctl.getValue())
        .collect(Collectors.joining(" "));
  }
}
