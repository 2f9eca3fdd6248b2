package io.kvorum.operator.injection.pod;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.EnvVar;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.operator.cluster.desired.Examples;
import io.kvorum.operator.cluster.desired.Golden;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.shared.objects.Defaults;
import io.kvorum.operator.shared.objects.Names;
import io.kvorum.operator.users.identity.AgentContainer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

class InjectionTest {
  private static final KvorumCluster CLUSTER = Pods.cluster("  auth: {enabled: true}\n");
  private static final String READY =
      """
        terminationGracePeriodSeconds: 20
        containers:
        - name: web
          image: web:1
          ports: [{name: http, containerPort: 8080}, {name: udp, containerPort: 53, protocol: UDP}]
          env: [{name: ETCDCTL_ENDPOINTS, value: mine}, {name: URL, value: $(KVORUM_ENDPOINTS)}]
          readinessProbe: {httpGet: {path: /healthz?full=1, port: http}, periodSeconds: 3}
        - name: helper
          image: helper:1
          lifecycle: {preStop: {exec: {command: [drain]}}}
      """;

  @Test
  void anAgentCanLogInWhenAuthenticationIsEnabledLater() {
    Pod pod = Pods.web("", Pods.PLAIN);
    Pod patched = Pods.patched(pod, Pods.decide(pod, "shop", Pods.cluster("  auth: {enabled: false}\n")));
    assertThat(agent(patched).getArgs()).contains("--user=agent:shop:web");
  }

  @Test
  void podOfADeploymentThatIsRegistered() {
    Pod pod =
        Pods.web(
            """
                kvorum.io/register: web
                kvorum.io/register-metadata: weight=10, note=a$(b)
                kvorum.io/stale-reads: "true"
                kvorum.io/agent-port: "12379"
                kvorum.io/dns-port: "2381"
                kvorum.io/agent-resources: cpu=200m,memory=1Gi
            """,
            READY);
    Outcome outcome = Pods.decide(pod, CLUSTER);

    assertThat(((Outcome.Patched) outcome).warnings()).isEmpty();
    Pod patched = Pods.patched(pod, outcome);
    String password = agent(patched).getLifecycle().getPreStop().getHttpGet().getHttpHeaders().getFirst().getValue();
    Golden.matches("injected-registered", Serialization.unmarshal(Serialization.asJson(patched).replace(password, "RANDOM"), Pod.class));
  }

  @Test
  void podWithInitContainersAndSidecarsOfOthers() {
    String spec =
        """
          initContainers:
          - {name: migrate, image: web:1, env: [{name: A, value: b}]}
          - {name: mesh, image: mesh:1, restartPolicy: Always}
          containers:
          - {name: web, image: web:1, ports: [{containerPort: 2381}]}
          volumes: [{name: own, emptyDir: {}}]
          imagePullSecrets: [{name: mine}]
        """;
    Pod pod = Pods.web("    kvorum.io/mirror: shop/public/,services/\n", spec);
    KvorumCluster cluster =
        Pods.cluster("  tls: {client: {mode: Managed, clientAuth: Required}, peer: {mode: Managed}}\n  image: {repository: store/kvorum, pullPolicy: Never, pullSecrets: [pull]}\n");

    Golden.matches("injected-among-others", Pods.patched(pod, Pods.decide(pod, cluster)));
  }

  @Test
  void podInItsHostsNetworkOfAClusterWithoutTls() {
    String spec = "  hostNetwork: true\n  securityContext: {runAsUser: 1000}\n  containers:\n  - {name: a, image: a}\n  - {name: b, image: b, securityContext: {runAsUser: 7}}\n";
    Pod pod = Pods.web("", spec);
    Outcome outcome = Pods.decide(pod, Pods.cluster("  tls: {client: {mode: Disabled}}\n"));

    assertThat(((Outcome.Patched) outcome).warnings()).singleElement().asString().contains("ClusterFirstWithHostNet");
    Golden.matches("injected-host-network", Pods.patched(pod, outcome));
  }

  @Test
  void aPodThatHasAnAgentIsNotPatchedAgain() {
    Pod pod = Pods.web("    kvorum.io/register: web\n", READY);

    assertThat(Pods.decide(Pods.patched(pod, Pods.decide(pod, CLUSTER)), CLUSTER)).isEqualTo(new Outcome.Present());
  }

  @Test
  void aPodOfAnotherNamespaceAsksByAnnotationAndGetsItsOwnUserAndNoPullSecrets() {
    KvorumCluster cluster =
        Pods.cluster("  auth: {enabled: true}\n  image: {pullSecrets: [pull]}\n  injection: {namespaces: [{name: web, prefixes: [shop/, cache/]}]}\n");
    Pod pod = Pods.web("    kvorum.io/inject-namespace: shop\n", Pods.PLAIN);
    Pod patched = Pods.patched(pod, Pods.decide(pod, "web", cluster));

    assertThat(agent(patched).getArgs()).contains("--user=agent:web:web");
    assertThat(patched.getSpec().getImagePullSecrets()).isEmpty();
    assertThat(Pods.reasons(Pods.decide(pod, "elsewhere", cluster)))
        .as("as if there were none")
        .isEqualTo(Pods.reasons(Injection.decide(pod, "elsewhere", asked -> Optional.empty(), Examples.DEFAULTS)))
        .containsExactly("there is no KvorumCluster shop/kv that this operator watches and that lists the namespace elsewhere in spec.injection");
    assertThat(Pods.reasons(Pods.decide(Pods.web("", Pods.PLAIN), "web", cluster)))
        .containsExactly("there is no KvorumCluster web/kv that this operator watches");
  }

  /** A quota that counts limits of processors refuses a pod with one container that has none. */
  @Test
  void theAgentHasTheLimitsThatThePodsContainersAllHave() {
    String limited = "  containers: [{name: a, image: a, resources: {limits: {cpu: 250m}}}, {name: b, image: b, resources: {limits: {cpu: 500m}}}]\n";
    Map<String, Quantity> limits = agent(patched(Pods.web("", limited))).getResources().getLimits();

    assertThat(limits).containsEntry("cpu", new Quantity("500m")).doesNotContainKey("ephemeral-storage");
    assertThat(agent(patched(Pods.web("", Pods.PLAIN))).getResources().getLimits()).doesNotContainKey("cpu");
    String small = "  containers: [{name: a, image: a, resources: {limits: {cpu: 20m, ephemeral-storage: 5Gi}}}]\n";
    assertThat(agent(patched(Pods.web("", small))).getResources().getLimits())
        .containsEntry("cpu", new Quantity("250m"))
        .containsEntry("ephemeral-storage", new Quantity("1Gi"));
    assertThat(agent(patched(Pods.web("    kvorum.io/agent-resources: cpu=700m\n", small))).getResources().getLimits())
        .as("what is asked for is no more than the limit")
        .containsEntry("cpu", new Quantity("700m"));
  }

  @Test
  void theCopyFitsTheContainersMemory() {
    Pod pod = patched(Pods.web("    kvorum.io/agent-resources: memory=256Mi\n", Pods.PLAIN));

    assertThat(agent(pod).getArgs()).contains("--mirror-max-bytes=" + (32 << 20));
  }

  /** @param user of the pod, empty for none */
  @ParameterizedTest(name = "pod of user \"{0}\", users given by the platform: {1}: agent of {2}")
  @CsvSource({"'', false,", "'', true,", "0, false, 1001", "0, true, 1001", "7, false, 1001", "1000680000, true,"})
  void theAgentsUserIsOneThatThePlatformAdmits(String user, boolean assigned, Long expected) {
    Pod pod = Pods.web("", (user.isEmpty() ? "" : "  securityContext: {runAsUser: " + user + "}\n") + Pods.PLAIN);
    Defaults defaults = new Defaults("kvorum", "cluster.local", Map.of(), List.of(), assigned, "");
    Outcome outcome = Injection.decide(pod, "shop", asked -> Optional.of(CLUSTER), defaults);

    assertThat(agent(Pods.patched(pod, outcome)).getSecurityContext().getRunAsUser()).isEqualTo(expected);
  }

  /** OpenShift's constraint anyuid forbids every seccomp profile, and the restricted Pod Security Standard demands one. */
  @ParameterizedTest(name = "pod {0}, container {1}, users assigned: {2}")
  @CsvSource({"false, false, true, false", "true, false, true, true", "false, true, true, true", "false, false, false, true"})
  void theAgentHasNoSeccompProfileWhereThePlatformMayForbidIt(boolean ofPod, boolean ofContainer, boolean assigned, boolean expected) {
    String profile = "securityContext: {seccompProfile: {type: RuntimeDefault}}";
    Pod pod = Pods.web("", (ofPod ? "  " + profile + "\n" : "") + "  containers: [{name: web" + (ofContainer ? ", " + profile : "") + "}]\n");
    Defaults defaults = new Defaults("kvorum", "cluster.local", Map.of(), List.of(), assigned, "");
    Outcome outcome = Injection.decide(pod, "shop", asked -> Optional.of(CLUSTER), defaults);

    assertThat(agent(Pods.patched(pod, outcome)).getSecurityContext().getSeccompProfile() != null).isEqualTo(expected);
  }

  @Test
  void theMetricsPortCanBeMovedAndTheNodeGivenUp() {
    Pod pod = patched(Pods.web("    kvorum.io/agent-metrics-port: \"12381\"\n    " + Names.SAFE_TO_EVICT + ": own\n", Pods.PLAIN));

    assertThat(agent(pod).getArgs()).contains("--listen-metrics-urls=http://0.0.0.0:12381");
    assertThat(pod.getMetadata().getAnnotations()).containsEntry(Names.SAFE_TO_EVICT, "own,kvorum-agent-data");
  }

  /** An agent that cannot run would keep the whole pod from starting. */
  @ParameterizedTest(name = "{0}: nodes {1}")
  @CsvSource(
      delimiter = '|',
      value = {
        "nodeSelector: {disk: fast} | amd64",
        "nodeSelector: {kubernetes.io/arch: amd64} | amd64",
        "nodeSelector: {kubernetes.io/arch: arm64} | refused",
        "affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/arch, operator: In, values: [arm64]}]}]}}} | refused",
        "affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/arch, operator: In, values: [arm64, amd64]}]}]}}} | amd64"
      })
  void podsWithAnAgentGoToNodesThatItsImageIsFor(String spec, String expected) {
    Defaults defaults = new Defaults("kvorum", "cluster.local", Map.of(), List.of(), false, "amd64");
    Pod pod = Pods.web("", "  " + spec + "\n" + Pods.PLAIN);
    Outcome outcome = Injection.decide(pod, "shop", asked -> Optional.of(CLUSTER), defaults);

    if (expected.equals("refused")) {
      assertThat(Pods.reasons(outcome)).containsExactly("the agent's image runs only on amd64 nodes, but the pod selects others");
    } else {
      assertThat(Pods.patched(pod, outcome).getSpec().getNodeSelector()).containsEntry("kubernetes.io/arch", expected);
    }
  }

  private static Pod patched(Pod pod) {
    return Pods.patched(pod, Pods.decide(pod, CLUSTER));
  }

  static Stream<Arguments> refused() {
    return Stream.of(
        Arguments.of("kvorum.io/agent-metrics-port: \"2379\"", "", "kvorum.io/agent-metrics-port must differ from the agent's other ports"),
        Arguments.of("kvorum.io/agent-port: \"80\"", "", "kvorum.io/agent-port must be a number from 1024 to 65535, not \"80\""),
        Arguments.of("kvorum.io/agent-port: many", "", "kvorum.io/agent-port must be a number from 1024 to 65535, not \"many\""),
        Arguments.of("kvorum.io/stale-reads: \"yes\"", "", "kvorum.io/stale-reads must be true or false, not \"yes\""),
        Arguments.of("kvorum.io/stale-reads: \"true\"\n    kvorum.io/mirror: \"\"", "", "kvorum.io/stale-reads needs at least one mirrored prefix"),
        Arguments.of("kvorum.io/continuous-readiness: always", "", "kvorum.io/continuous-readiness must be true or false, not \"always\""),
        Arguments.of("kvorum.io/mirror: other/", "", "kvorum.io/mirror: \"other/\" is not part of kvorum.io/prefixes or services/"),
        Arguments.of("kvorum.io/agent-resources: memory=lots", "", "kvorum.io/agent-resources must be cpu=QUANTITY,memory=QUANTITY"),
        Arguments.of("kvorum.io/agent-resources: disk=1Gi", "", "kvorum.io/agent-resources must be cpu=QUANTITY,memory=QUANTITY"),
        Arguments.of("kvorum.io/agent-resources: memory=1e999999999", "", "kvorum.io/agent-resources must be cpu=QUANTITY,memory=QUANTITY"),
        Arguments.of("kvorum.io/agent-resources: memory=-1Gi", "", "kvorum.io/agent-resources must be cpu=QUANTITY,memory=QUANTITY"),
        Arguments.of("kvorum.io/agent-resources: '{\"requests\": {\"cpu\": \"2\"}, \"limits\": {\"cpu\": \"1\"}}'", "", "kvorum.io/agent-resources must be cpu=QUANTITY,memory=QUANTITY"),
        Arguments.of("kvorum.io/agent-resources: '{\"wishes\": 1}'", "", "kvorum.io/agent-resources must be cpu=QUANTITY,memory=QUANTITY"),
        Arguments.of("kvorum.io/register: Web", "ports: [{containerPort: 1}]", "the service \"Web\" is not a DNS label of lower-case letters, digits and hyphens"),
        Arguments.of("kvorum.io/register: web", "", "the containers declare no TCP port; set kvorum.io/register-port"),
        Arguments.of("kvorum.io/register: web", "ports: [{containerPort: 1}, {containerPort: 2}]", "the containers declare several TCP ports; set kvorum.io/register-port"),
        Arguments.of("kvorum.io/register: web\n    kvorum.io/register-port: grpc", "", "kvorum.io/register-port: no container has a TCP port grpc"),
        Arguments.of("kvorum.io/register: web\n    kvorum.io/register-port: \"99999\"", "", "kvorum.io/register-port must be a number from 1 to 65535, not 99999"),
        Arguments.of("kvorum.io/register: web\n    kvorum.io/register-metadata: heavy", "ports: [{containerPort: 1}]", "kvorum.io/register-metadata: \"heavy\" is not KEY=VALUE"),
        Arguments.of("kvorum.io/register: web\n    kvorum.io/register-readiness: exec", "ports: [{containerPort: 1}]", "kvorum.io/register-readiness has an invalid value: \"exec\""),
        Arguments.of("kvorum.io/register: web\n    kvorum.io/drain-seconds: \"-1\"", "ports: [{containerPort: 1}]", "kvorum.io/drain-seconds must be a number from 0 to 3600, not \"-1\""),
        Arguments.of("kvorum.io/register-port: \"1\"", "", "kvorum.io/register-port needs kvorum.io/register"),
        Arguments.of("kubernetes.io/config.mirror: hash", "", "a static pod cannot get an agent"),
        Arguments.of("kvorum.io/dns-port: \"53\"", "ports: [{containerPort: 53, protocol: UDP}]", "port 53 is used by the container web; choose another port with kvorum.io/dns-port"),
        Arguments.of("kvorum.io/dns-port: \"2379\"", "", "kvorum.io/dns-port must differ from the agent's client port"),
        Arguments.of("a: b", "ports: [{containerPort: 2379}]", "port 2379 is used by the container web; choose another port with kvorum.io/agent-port"));
  }

  @ParameterizedTest(name = "{0} {1}")
  @MethodSource("refused")
  void whatStandsAgainstItIsSaid(String annotation, String container, String reason) {
    Pod pod = Pods.web("    " + annotation + "\n", "  containers:\n  - name: web\n    image: web:1\n" + (container.isEmpty() ? "" : "    " + container + "\n"));

    assertThat(Pods.reasons(Pods.decide(pod, CLUSTER))).singleElement().asString().startsWith(reason);
  }

  @Test
  void whatStandsAgainstItIsSaidAllAtOnce() {
    Pod pod = Pods.web("    kvorum.io/stale-reads: perhaps\n    kvorum.io/inject-namespace: nowhere\n", "  os: {name: windows}\n" + Pods.PLAIN);

    assertThat(Pods.reasons(Pods.decide(pod, CLUSTER))).hasSize(3);
  }

  @Test
  void aClusterThatGivesNoAgentsAndAHostWhoseCallersCannotBeToldApart() {
    assertThat(Pods.reasons(Pods.decide(Pods.web("", Pods.PLAIN), Pods.cluster("  injection: {enabled: false}\n"))))
        .containsExactly("spec.injection of shop/kv is switched off");
    assertThat(Pods.reasons(Pods.decide(Pods.web("", Pods.PLAIN), Pods.cluster("  tls: {client: {mode: Secret, secretRef: mine, clientAuth: Required}}\n"))))
        .singleElement().asString().contains("only with tls.client.mode Managed");
    assertThat(Pods.reasons(Pods.decide(Pods.web("", "  hostNetwork: true\n" + Pods.PLAIN), CLUSTER))).singleElement().asString().contains("set runAsUser");
    assertThat(Pods.reasons(Pods.decide(Pods.web("    kvorum.io/dns-port: \"53\"\n", "  hostNetwork: true\n  securityContext: {runAsUser: 5}\n" + Pods.PLAIN), CLUSTER)))
        .containsExactly("kvorum.io/dns-port cannot be used in the host's network, where every process of the node could query it");
    assertThat(Pods.reasons(Pods.decide(Pods.web("", "  containers: [{name: kvorum-agent, image: a}]\n  volumes: [{name: kvorum-agent-data}]\n"), CLUSTER)))
        .containsExactly("the volume name kvorum-agent-data is reserved for the agent", "the container name kvorum-agent is reserved for the agent");
  }

  @Test
  void anotherQuestionCanBeNamed() {
    Pod pod =
        Pods.web(
            "    kvorum.io/register: web\n    kvorum.io/register-port: \"8080\"\n    kvorum.io/register-readiness: http://127.0.0.1:1/x\n", Pods.PLAIN);
    Outcome outcome = Pods.decide(pod, CLUSTER);

    assertThat(agent(Pods.patched(pod, outcome)).getArgs()).contains("--readiness=http://127.0.0.1:1/x", "--register-port=8080");
  }

  @ParameterizedTest(name = "{0} of {1} s: {2}")
  @CsvSource({"5, 30, 5", "20, 30, 15", "0, 30, 0", "5, 4, 2", "5, 1, 0"})
  void theApplicationKeepsHalfOfItsGracePeriod(int asked, int grace, long seconds) {
    Pod pod =
        Pods.web(
            "    kvorum.io/register: web\n    kvorum.io/register-port: \"8080\"\n    kvorum.io/drain-seconds: \"" + asked + "\"\n",
            "  terminationGracePeriodSeconds: " + grace + "\n  containers: [{name: web, image: web:1, lifecycle: {postStart: {exec: {command: [a]}}}}]\n");
    Outcome outcome = Pods.decide(pod, CLUSTER);
    Container web = Pods.patched(pod, outcome).getSpec().getContainers().getFirst();

    assertThat(web.getLifecycle().getPostStart()).isNotNull();
    assertThat(web.getLifecycle().getPreStop() == null ? "" : web.getLifecycle().getPreStop().getHttpGet().getPath())
        .isEqualTo(seconds == 0 ? "" : "/drain?seconds=" + seconds + "&limit=" + grace / 2);
    assertThat(((Outcome.Patched) outcome).warnings()).hasSize(seconds < asked ? 1 : 0);
  }

  @Test
  void aPodThatIsNotRegisteredEndsAsItAlwaysDid() {
    Pod pod = Pods.web("", READY);
    Pod patched = Pods.patched(pod, Pods.decide(pod, CLUSTER));

    assertThat(patched.getSpec().getContainers().getFirst().getLifecycle()).isNull();
    assertThat(agent(patched).getLifecycle()).isNull();
    assertThat(agent(patched).getArgs()).noneMatch(argument -> argument.startsWith("--re"));
    assertThat(patched.getSpec().getContainers().getFirst().getEnv().stream().map(EnvVar::getName))
        .containsExactlyElementsOf(List.of("KVORUM_ENDPOINTS", "ETCDCTL_ENDPOINTS", "URL"));
  }

  private static Container agent(Pod pod) {
    assertThat(pod.getSpec().getInitContainers().getFirst().getName()).isEqualTo(AgentContainer.NAME);
    return pod.getSpec().getInitContainers().getFirst();
  }

  @ParameterizedTest
  @CsvSource({"191Mi, 1", "192Mi, 0"})
  void onlyASmallAgentGoesWithoutHugePages(String memory, int options) {
    Pod pod = patched(Pods.web("    kvorum.io/agent-resources: memory=" + memory + "\n", Pods.PLAIN));

    assertThat(agent(pod).getEnv()).filteredOn("value", "-XX:-UseTransparentHugePages").hasSize(options);
  }
}
