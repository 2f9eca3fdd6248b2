package io.kvorum.operator.injection.pod;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.ContainerBuilder;
import io.fabric8.kubernetes.api.model.Pod;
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
          0.8.0  | prefixes: a/               | /readyz?once            | /readyz
          0.8.0  | register: web              | /livez?registered       | /livez?registered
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
  @CsvSource({"true, 127.0.0.1", "false,"})
  void onlyTheHooksOfAPodInTheHostsNetworkNameTheirHost(boolean hostNetwork, String host) {
    String spec = "hostNetwork: " + hostNetwork + ", securityContext: {runAsUser: 7}, " + WEB;
    InjectedPod injected =
        InjectedPod.of(
            InjectedPod.request("kvorum.io/register: web", spec), "0.9.0", InjectedPod.DNS);

    assertThat(List.of(injected.agent(), injected.pod().getSpec().getContainers().getFirst()))
        .map(container -> container.getLifecycle().getPreStop().getHttpGet().getHost())
        .containsExactly(host, host);
  }

  @Test
  void noPodGetsAnAgentThatIsTooOld() {
    Outcome outcome = InjectedPod.decide(InjectedPod.request("", WEB), "0.7.0", InjectedPod.DNS);
    assertThat(Pods.reasons(outcome))
        .asString()
        .contains("version 0.7.0 is too old", "upgrade KvorumCluster");
  }

  @Test
  void eachPodHasItsOwnPasswordAndTheRepairIgnoresTheHooks() {
    InjectedPod now = inject("0.9.0", "");
    assertThat(now.agent().getLifecycle()).isNotEqualTo(inject("0.9.0", "").agent().getLifecycle());
    assertThat(AgentState.sameAgent(inject("0.9.0", "").pod(), now.pod())).isTrue();
  }

  @Test
  void theHooksBypassLinkerd() {
    Pod pod = inject("0.9.0", "").pod();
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
    return Pods.patched(pod, InjectedPod.decide(pod, "0.9.0", InjectedPod.DNS));
  }
}
