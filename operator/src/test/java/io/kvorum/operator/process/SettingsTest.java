package io.kvorum.operator.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumClusterStatus;
import io.kvorum.operator.injection.dns.ClusterDns;
import io.kvorum.operator.injection.pod.Injection;
import io.kvorum.operator.injection.pod.Pods;
import io.kvorum.operator.shared.objects.Defaults;
import io.kvorum.operator.shared.objects.RestoreSources;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SettingsTest {
  @ParameterizedTest
  @CsvSource({"auto, true, true", "auto, false, false", "true, false, true", "false, true, false"})
  void autoLeavesUserIdsToThePlatformOnOpenShift(String value, boolean openShift, boolean left) {
    Settings settings = Settings.of(Map.of("KVORUM_ASSIGNED_USERS", value), () -> openShift);
    assertThat(settings.defaults().assignedUsers()).isEqualTo(left);
  }

  @Test
  void aMistypedRuleForRestoresIsRefused() {
    assertThat(Settings.restoreSources(Map.of())).isEqualTo(RestoreSources.ANY);
    assertThat(Settings.restoreSources(Map.of("KVORUM_RESTORE_SOURCES", "Own")))
        .isEqualTo(RestoreSources.OWN);
    assertThatThrownBy(() -> Settings.restoreSources(Map.of("KVORUM_RESTORE_SOURCES", "own")))
        .hasMessageContaining("Any or Own");
  }

  @Test
  void theChartOverridesTheDnsSettingsOfTheOperatorsPod() {
    String file = "nameserver 10.96.0.10\nsearch ops.svc.k8s svc.k8s k8s node.example\n";
    Settings plain = Settings.of(Map.of("POD_NAMESPACE", "ops"), () -> false);
    Settings overridden =
        Settings.of(
            Map.of(
                "POD_NAMESPACE",
                "ops",
                "KVORUM_DNS_NAMESERVERS",
                "169.254.20.10,fd00::a",
                "KVORUM_DNS_SEARCHES",
                "corp.example"),
            () -> false);

    assertThat(plain.clusterDns(file))
        .isEqualTo(new ClusterDns(List.of("10.96.0.10"), "k8s", List.of("node.example")));
    assertThat(overridden.clusterDns(file))
        .isEqualTo(
            new ClusterDns(List.of("169.254.20.10", "fd00::a"), "k8s", List.of("corp.example")));
  }

  @ParameterizedTest
  @CsvSource({
    "kvorum, '', '', kvorum:0.9.0",
    "kvorum, small, '', small:0.9.0@sha256:a",
    "kvorum, small, own, own:0.9.0",
    "kvorum, '', own-native, own-native:0.9.0",
    "kvorum-native, '', '', kvorum-native:0.9.0"
  })
  void agentsPreferTheNativeImage(String members, String agents, String own, String image) {
    Defaults defaults =
        Settings.of(
                Map.of(
                    "KVORUM_IMAGE_REPOSITORY",
                    members,
                    "KVORUM_AGENT_REPOSITORY",
                    agents,
                    "KVORUM_AGENT_DIGESTS",
                    "0.9.0@sha256:a,"),
                () -> false)
            .defaults();
    KvorumCluster cluster = Pods.cluster("  image: {repository: '" + own + "'}\n");
    cluster.setStatus(
        Serialization.unmarshal("version: {target: 0.9.0}\n", KvorumClusterStatus.class));
    Pod pod =
        Pods.web(
            "    kvorum.io/register: web\n",
            "  containers: [{name: web, image: web:1, ports: [{containerPort: 8080}]}]\n");

    var containers =
        Pods.patched(pod, Injection.decide(pod, "shop", asked -> Optional.of(cluster), defaults))
            .getSpec()
            .getInitContainers();

    var agent =
        containers.stream()
            .filter(one -> one.getName().equals("kvorum-agent"))
            .findFirst()
            .orElseThrow();
    assertThat(agent.getImage()).isEqualTo(image);
  }
}
