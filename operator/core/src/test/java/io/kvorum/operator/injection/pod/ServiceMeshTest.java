package io.kvorum.operator.injection.pod;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.EnvVar;
import io.fabric8.kubernetes.api.model.Pod;
import io.kvorum.operator.injection.pod.MeshInjector.Mesh;
import io.kvorum.operator.users.identity.AgentContainer;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class ServiceMeshTest {
  private static final String DNS = "kvorum.io/dns: 'true'";
  private static final String SPEC =
      "initContainers: [{name: migrate}], containers: [{name: web, ports: [{name: http,"
          + " containerPort: 8080}], readinessProbe: {httpGet: {port: 8080, path: /ready}}}]";

  /**
   * The way of a pod through both webhooks.
   *
   * @param calls the webhooks in the order of their calls: m for the mesh's and k for Kvorum's. The
   *     mesh's is called twice if its administrator has set reinvocationPolicy to IfNeeded.
   */
  record Admission(MeshInjector injector, String calls) {
    Pod admit(String annotations, String spec) {
      Pod pod = InjectedPod.request("kvorum.io/prefixes: a/, " + annotations, spec);
      for (int call = 0; call < calls.length(); call++) {
        pod = calls.charAt(call) == 'm' ? injector.inject(pod) : callKvorum(pod);
      }
      return pod;
    }
  }

  static Stream<Admission> admissions() {
    return MeshInjector.all().stream()
        .flatMap(injector ->
            Stream.of("mk", "kmk", "mkmk", "kmkm").map(calls -> new Admission(injector, calls)));
  }

  static Stream<Admission> withIstio() {
    return admissions().filter(one -> one.injector().mesh() == Mesh.ISTIO);
  }

  private static Pod callKvorum(Pod pod) {
    Outcome outcome = InjectedPod.decide(pod, "0.9.0", InjectedPod.DNS);
    assertThat(outcome).isNotInstanceOf(Outcome.Refused.class);
    return outcome instanceof Outcome.Patched ? Pods.patched(pod, outcome) : pod;
  }

  private static Container container(Pod pod, String name) {
    return MeshInjector.containers(pod)
        .filter(one -> one.getName().equals(name))
        .findFirst()
        .orElseThrow();
  }

  private static List<String> order(Pod pod) {
    return MeshInjector.containers(pod).map(Container::getName).toList();
  }

  @ParameterizedTest
  @MethodSource("admissions")
  void theAgentsProbesPass(Admission admission) {
    for (String annotations : List.of("", DNS, "kvorum.io/agent-metrics-port: '9000'")) {
      Pod pod = admission.admit(annotations, SPEC);

      assertThat(admission.injector().failingProbes(pod)).as(annotations).isEmpty();
      assertThat(callKvorum(pod)).as("another call").isEqualTo(pod);
    }
  }

  @ParameterizedTest
  @MethodSource("admissions")
  void theAgentStartsAfterANativeProxyAndBeforeTheApplication(Admission admission) {
    Pod pod = admission.admit("", SPEC);

    assertThat(order(pod)).containsSubsequence(AgentContainer.NAME, "migrate", "web");
    if (admission.injector().nativeSidecar()) {
      assertThat(order(pod)).containsSubsequence(admission.injector().proxy(), AgentContainer.NAME);
    }
    assertThat(container(pod, "migrate").getEnv())
        .extracting(EnvVar::getName)
        .containsExactly("KVORUM_ENDPOINTS", "ETCDCTL_ENDPOINTS");
  }

  @ParameterizedTest
  @MethodSource("admissions")
  void theProxysPortsAreNotRegistered(Admission admission) {
    Pod pod = admission.admit("kvorum.io/register: web", SPEC);

    assertThat(container(pod, AgentContainer.NAME).getArgs())
        .filteredOn(argument -> argument.matches("--register(-named)?-port=.*"))
        .containsExactly("--register-port=8080", "--register-named-port=http=8080");
  }

  @ParameterizedTest
  @MethodSource("admissions")
  void theOnlyApplicationContainerOwnsAnUndeclaredPort(Admission admission) {
    Pod pod =
        admission.admit(
            "kvorum.io/register: web, kvorum.io/register-port: '8080'",
            "containers: [{name: web, readinessProbe: {httpGet: {port: 8081, path: /ready}}}]");

    assertThat(container(pod, AgentContainer.NAME).getArgs())
        .anyMatch(argument -> argument.startsWith("--readiness=http://"));
  }

  @ParameterizedTest
  @MethodSource("admissions")
  void everyContainerHasANameserverWhenItStarts(Admission admission) {
    Pod pod = admission.admit(DNS, SPEC);

    boolean agentFirst = order(pod).getFirst().equals(AgentContainer.NAME);
    assertThat(pod.getSpec().getDnsConfig().getNameservers())
        .isEqualTo(agentFirst ? List.of("127.0.0.1") : List.of("127.0.0.1", "10.96.0.10"));
    if (admission.calls().equals("mk")) {
      assertThat(agentFirst).as("musl needs the agent as its only nameserver").isTrue();
    }
  }

  @ParameterizedTest
  @MethodSource("withIstio")
  void otherExcludedPortsAndTheApplicationsProbesAreKept(Admission admission) {
    MeshInjector istio = admission.injector();
    Pod pod = admission.admit("", SPEC);

    assertThat(istio.excluded(pod))
        .contains(MeshInjector.EXCLUDED_EVERYWHERE)
        .doesNotContain(8080, 2379);
    assertThat(container(pod, "web").getReadinessProbe().getHttpGet().getPath())
        .isEqualTo("/app-health/web");
    assertThat(istio.excluded(admission.admit(MeshInjector.ISTIO_EXCLUDED + ": '23810'", SPEC)))
        .contains(23810, 2381);
  }

  /** Istio captures queries to the pod's nameservers, and with its CNI plugin all queries. */
  @ParameterizedTest
  @MethodSource("withIstio")
  void queriesNeverLoopBetweenTheAgentAndIstiosDnsProxy(Admission admission) {
    for (boolean fallback : List.of(false, true)) {
      Pod pod =
          admission.admit(
              DNS + ", proxy.istio.io/config: capture, kvorum.io/dns-fallback: '" + fallback + "'",
              SPEC);
      List<String> nameservers =
          pod.getSpec().getDnsConfig() == null
              ? List.of("10.96.0.10")
              : pod.getSpec().getDnsConfig().getNameservers();

      if (admission.injector().cni()
          || fallback
          || !order(pod).getFirst().equals(AgentContainer.NAME)) {
        assertThat(nameservers).containsExactly("10.96.0.10");
        assertThat(Injection.warnings(pod)).anyMatch(one -> one.contains("Istio's DNS proxy"));
      } else {
        assertThat(nameservers).containsExactly("127.0.0.1");
      }
    }
  }
}
