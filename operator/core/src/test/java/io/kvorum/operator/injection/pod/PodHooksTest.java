package io.kvorum.operator.injection.pod;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.ContainerBuilder;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.operator.cluster.desired.Examples;
import io.kvorum.operator.cluster.desired.Golden;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumClusterStatus;
import io.kvorum.operator.injection.repair.AgentState;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PodHooksTest {
  private static final String WEB = "containers: [{name: web, ports: [{containerPort: 80}]}]";

  private static InjectedPod inject(String version, String annotations) {
    return InjectedPod.of(
        InjectedPod.request("kvorum.io/register: web" + annotations, WEB),
        version,
        InjectedPod.DNS);
  }

  private static String readiness(InjectedPod injected) {
    return injected.agent().getReadinessProbe().getHttpGet().getPath();
  }

  @ParameterizedTest(name = "{0} {1}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          0.5.0  | prefixes: a/               | /readyz                 | /readyz
          0.6.0  | register: web              | /livez?registered       | /livez?registered
          0.6.9  | register: web, prefixes: a | /readyz?registered      | /readyz?registered
          0.7.0  | prefixes: a/               | /readyz?once            | /readyz
          0.7.0  | register: web              | /livez?registered       | /livez?registered
          0.10.0 | register: web, prefixes: a | /readyz?registered&once | /readyz?registered
          """)
  void onlyTheFirstSuccessOfTheProbeCountsUnlessThePodAsksForMore(
      String version, String annotations, String byDefault, String continuous) {
    Pod pod = InjectedPod.request(annotations.replaceAll("\\w+:", "kvorum.io/$0"), WEB);
    InjectedPod once = InjectedPod.of(pod, version, InjectedPod.DNS);
    pod.getMetadata().getAnnotations().put("kvorum.io/continuous-readiness", "true");
    InjectedPod always = InjectedPod.of(pod, version, InjectedPod.DNS);

    assertThat(readiness(once)).isEqualTo(byDefault);
    assertThat(once.agent().getReadinessProbe().getFailureThreshold()).isEqualTo(Integer.MAX_VALUE);
    assertThat(readiness(always)).isEqualTo(continuous);
    assertThat(always.agent().getReadinessProbe().getFailureThreshold()).isEqualTo(2);
    assertThat(always.warnings()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "0.6.0, MemoryQuotaExceeded, /livez, 60",
    "0.6.0, MemberUnhealthy, /livez?registered,",
    "0.7.0, MemoryQuotaExceeded, /livez?registered,"
  })
  void anAgentThatWouldWaitForAFullStoreForGoodGetsADelayInstead(
      String version, String reason, String path, Integer delay) {
    KvorumCluster cluster = Examples.cluster("");
    cluster.setStatus(
        Serialization.unmarshal(
            "version: {target: %s}\nconditions: [{type: Degraded, status: 'True', reason: %s}]\n"
                .formatted(version, reason),
            KvorumClusterStatus.class));
    Pod pod = InjectedPod.request("kvorum.io/register: web", WEB);
    InjectedPod injected = new InjectedPod(Pods.patched(pod, Pods.decide(pod, cluster)), List.of());

    assertThat(readiness(injected)).isEqualTo(path);
    assertThat(injected.agent().getReadinessProbe().getInitialDelaySeconds()).isEqualTo(delay);
  }

  @ParameterizedTest
  @CsvSource({"true, 127.0.0.1", "false,"})
  void onlyTheHooksOfAPodInTheHostsNetworkNameTheirHost(boolean hostNetwork, String host) {
    String spec = "hostNetwork: " + hostNetwork + ", securityContext: {runAsUser: 7}, " + WEB;
    InjectedPod injected =
        InjectedPod.of(
            InjectedPod.request("kvorum.io/register: web", spec), "0.6.0", InjectedPod.DNS);

    assertThat(List.of(injected.agent(), injected.pod().getSpec().getContainers().getFirst()))
        .map(container -> container.getLifecycle().getPreStop().getHttpGet().getHost())
        .containsExactly(host, host);
  }

  @Test
  void anOlderAgentKeepsItsProbeAndItsHooks() {
    InjectedPod old = inject("0.5.0", "");
    Container web = old.pod().getSpec().getContainers().getFirst();
    assertThat(readiness(old)).isEqualTo("/readyz");
    assertThat(web.getLifecycle().getPreStop().getSleep().getSeconds()).isEqualTo(5);
    assertThat(old.agent().getEnv()).noneMatch(one -> one.getName().contains("AGENT_POD_"));
    Golden.matches("agent-exec-hook", old.agent().getLifecycle());
  }

  @Test
  void eachPodHasItsOwnPasswordAndTheRepairIgnoresTheHooks() {
    InjectedPod now = inject("0.6.0", "");
    assertThat(now.agent().getLifecycle()).isNotEqualTo(inject("0.6.0", "").agent().getLifecycle());
    InjectedPod old = inject("0.5.0", "");
    old.agent().setImage(now.agent().getImage());
    assertThat(AgentState.sameAgent(old.pod(), now.pod())).isTrue();
  }

  @Test
  void theHooksBypassLinkerd() {
    Pod pod = inject("0.6.0", "").pod();
    pod.getSpec()
        .getInitContainers()
        .addFirst(new ContainerBuilder().withName("linkerd-proxy").build());
    assertThat(reinvoked(pod).getMetadata().getAnnotations())
        .containsEntry("config.linkerd.io/skip-inbound-ports", "4190,4191,2381");
    pod.getSpec()
        .getInitContainers()
        .addFirst(
            new ContainerBuilder()
                .withName("linkerd-init")
                .withArgs("--inbound-ports-to-ignore", "4190")
                .build());
    assertThat(reinvoked(pod).getSpec().getInitContainers().getFirst().getArgs())
        .endsWith("4190,2381");
  }

  private static Pod reinvoked(Pod pod) {
    return Pods.patched(pod, InjectedPod.decide(pod, "0.6.0", InjectedPod.DNS));
  }
}
