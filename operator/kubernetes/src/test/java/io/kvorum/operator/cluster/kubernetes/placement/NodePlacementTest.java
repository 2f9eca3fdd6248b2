package io.kvorum.operator.cluster.kubernetes.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Node;
import io.fabric8.kubernetes.api.model.NodeAffinity;
import io.fabric8.kubernetes.api.model.PersistentVolume;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.TopologySpreadConstraint;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.operator.cluster.member.MemberConfig;
import io.kvorum.operator.cluster.member.MemberPod;
import io.kvorum.operator.cluster.member.Spread;
import io.kvorum.operator.cluster.observe.Placement;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumMember;
import io.kvorum.operator.crd.StartMode;
import io.kvorum.operator.shared.kubernetes.ReducedCopies;
import io.kvorum.operator.shared.objects.Defaults;
import io.kvorum.operator.shared.runtime.Owners;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@SuppressWarnings("deprecation")
class NodePlacementTest {
  private static final Defaults DEFAULTS = new Defaults("kvorum", "cluster.local");
  private static final Instant NOW = Instant.parse("2026-01-01T00:00:00Z");
  private static final String ZONE_A = Spread.ZONE + ": a";

  private static Node node(String name, String labels, String spec) {
    Node whole =
        Serialization.unmarshal(
            """
            metadata: {name: %s, labels: {kubernetes.io/hostname: host-%s, %s}}
            spec: {%s}
            status: {conditions: [{type: Ready, status: "True"}]}
            """
                .formatted(name, name, labels, spec),
            Node.class);
    return ReducedCopies.of(List.of(whole)).getFirst();
  }

  private static KvorumCluster cluster(String podTemplate, String status) {
    return Serialization.unmarshal(
        """
        metadata: {name: c, namespace: ns, uid: u}
        spec: {replicas: 3, version: 0.9.0, storage: {size: 1Gi}, podTemplate: {%s}}
        status: {%s}
        """
            .formatted(podTemplate, status),
        KvorumCluster.class);
  }

  private static KvorumMember member(String name) {
    return Serialization.unmarshal(
        """
        metadata: {name: NAME, uid: NAME}
        spec: {clusterName: c, memberName: NAME, ordinal: 0, volumeClaimName: NAME, peerURL: u}
        status: {podUID: pod-NAME, zone: a}
        """
            .replace("NAME", name),
        KvorumMember.class);
  }

  private static Pod placed(KvorumCluster cluster, Node... nodes) {
    KvorumMember member = member("c-3");
    var beginning = new MemberConfig.Beginning(StartMode.EXISTING, "token", List.of("c-3=u"));
    var start = new MemberPod.Start(beginning, true, false);
    Pod pod = MemberPod.pod(cluster, member, Owners.controlledBy(member), DEFAULTS, start);
    var placement = new PodPlacement(cluster, List.of(member("c-1"), member), List.of(nodes));
    Pod spread = placement.spread(pod, member, List.of(), Optional::empty);
    return placement.steered(spread).orElse(spread);
  }

  private static String required(String expression) {
    return "affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution:"
        + " {nodeSelectorTerms: [{matchExpressions: [%s]}]}}}".formatted(expression);
  }

  @Test
  void oneNodeWithoutAZoneReplacesTheZoneConstraintByAntiAffinity() {
    Pod zoned = placed(cluster("", ""), node("a", ZONE_A, ""));
    assertThat(zoned.getSpec().getTopologySpreadConstraints()).hasSize(2);
    assertThat(zoned.getSpec().getAffinity()).isNull();

    Pod pod = placed(cluster("", ""), node("a", ZONE_A, ""), node("b", "", ""));
    assertThat(pod.getSpec().getTopologySpreadConstraints())
        .extracting(TopologySpreadConstraint::getTopologyKey)
        .containsExactly(Spread.HOST);
    var apart = pod.getSpec().getAffinity().getPodAntiAffinity();
    assertThat(apart.getPreferredDuringSchedulingIgnoredDuringExecution())
        .extracting(term -> term.getPodAffinityTerm().getTopologyKey())
        .containsExactly(Spread.HOST, Spread.ZONE);
    assertThat(pod.getMetadata().getAnnotations()).isEqualTo(zoned.getMetadata().getAnnotations());
  }

  @Test
  void aReplacementInAnotherZoneIsNotTiedToHosts() {
    String action = "currentAction: {type: AddMember, member: c-3, done: [b], podUID: pod-c-1}";
    Pod pod = placed(cluster("", action), node("b", Spread.ZONE + ": b", ""));

    assertThat(Serialization.asJson(pod.getSpec().getAffinity()))
        .contains("required", Spread.ZONE)
        .doesNotContain(Spread.HOST);
  }

  @Test
  void theUsersOwnConstraintsStayAsTheyAre() {
    var own = cluster("topologySpreadConstraints: [{topologyKey: " + Spread.ZONE + "}]", "");
    Pod pod = placed(own, node("a", "", ""));
    assertThat(pod.getSpec().getTopologySpreadConstraints())
        .isEqualTo(own.getSpec().podTemplate().topologySpreadConstraints());
    assertThat(pod.getSpec().getAffinity()).isNull();
  }

  @Test
  void aReplacementMustRunOnABetterNodeAndARestartedMemberOnlyPrefersOne() {
    String template = required("{key: disk, operator: Exists}");
    String action = "currentAction: {type: %s, member: c-3, done: [a], podUID: pod-c-1}";
    KvorumCluster adding = cluster(template, action.formatted("AddMember"));
    Pod added = placed(adding, node("a", ZONE_A, ""));
    assertThat(Serialization.asJson(added.getSpec().getAffinity()))
        .contains(
            "[{\"key\":\"disk\",\"operator\":\"Exists\"},{\"key\":\"kubernetes.io/hostname\","
                + "\"operator\":\"In\",\"values\":[\"host-a\"]}]");
    assertThat(added.getSpec().getTopologySpreadConstraints())
        .allSatisfy(one -> assertThat(Serialization.asJson(one)).contains("NotIn", "c-1"));
    assertThat(adding.getSpec()).isEqualTo(cluster(template, "").getSpec());

    Pod restarted = placed(cluster("", action.formatted("RestartMember")), node("a", ZONE_A, ""));
    NodeAffinity affinity = restarted.getSpec().getAffinity().getNodeAffinity();
    assertThat(affinity.getRequiredDuringSchedulingIgnoredDuringExecution()).isNull();
    assertThat(Serialization.asJson(affinity)).contains("host-a");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          ''                                          | ''                            | true
          unschedulable: true                         | 'tolerations: [{operator: Exists}]' | false
          taints: [{key: t, effect: NoSchedule}]      | ''                            | false
          taints: [{key: t, effect: PreferNoSchedule}] | ''                           | false
          taints: [{key: t, effect: NoSchedule}] | 'tolerations: [{key: t, operator: Exists}]' | true
          ''                                          | 'nodeSelector: {cores: "8"}'  | true
          ''                                          | 'nodeSelector: {cores: "4"}'  | false
          '' | 'topologySpreadConstraints: [{topologyKey: r, whenUnsatisfiable: DoNotSchedule}]' | false
          """)
  void taintsCordonsAndSelectorsRuleANodeOut(String spec, String template, boolean accepts) {
    var pod = cluster(template, "").getSpec().podTemplate();
    assertThat(NodeFilter.accepts(node("a", "cores: '8'", spec), pod, DEFAULTS)).isEqualTo(accepts);
  }

  @ParameterizedTest
  @CsvSource({
    "cores, In, 8, true",
    "cores, NotIn, 8, false",
    "disk, NotIn, 8, true",
    "cores, Gt, 7, true",
    "cores, Lt, 8, false",
    "disk, Lt, 8, false",
    "cores, DoesNotExist, 8, false"
  })
  void theNodeAffinityRulesANodeOut(String key, String operator, String value, boolean accepts) {
    String term = "{key: %s, operator: %s, values: ['%s']}".formatted(key, operator, value);
    var pod = cluster(required(term), "").getSpec().podTemplate();
    assertThat(NodeFilter.accepts(node("a", "cores: '8'", ""), pod, DEFAULTS)).isEqualTo(accepts);
  }

  @Test
  void ofManyEqualNodesTheFirstUsableOnesAreKeptAndSoIsEachZone() {
    NodePlacement placement = new NodePlacement(_ -> Optional.empty());
    List<Node> nodes = new ArrayList<>(List.of(node("other", Spread.ZONE + ": b", "")));
    Placement seen = Placement.NONE;
    for (int second = 0; second < 2; second++) {
      for (int i = 0; i < 50; i++) {
        nodes.addFirst(node("n" + nodes.size(), ZONE_A, "unschedulable: " + (i > 40)));
      }
      Instant at = NOW.plusSeconds(second);
      seen =
          placement.observe(
              cluster("", ""), DEFAULTS, nodes, List.of(), Map.of(), Optional.empty(), at);
    }
    assertThat(seen.nodes())
        .hasSize(33)
        .anyMatch(node -> node.name().equals("other"))
        .allMatch(node -> node.usableSince().equals(Optional.of(NOW)));
  }

  @Test
  void aZonalVolumeReachesItsZoneAndACordonRestartsTheNodesTime() {
    PersistentVolume zonal =
        Serialization.unmarshal(
            "spec: {nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions:"
                + " [{key: topology.kubernetes.io/zone, operator: In, values: [a]}]}]}}}",
            PersistentVolume.class);
    var claims =
        Map.of(
            "c-0", Serialization.unmarshal("spec: {volumeName: v}", PersistentVolumeClaim.class));
    NodePlacement placement = new NodePlacement(_ -> Optional.of(zonal));
    Placement seen = Placement.NONE;
    for (int second = 0; second < 3; second++) {
      List<Node> nodes =
          List.of(node("a", ZONE_A, ""), node("b", "", "unschedulable: " + (second == 1)));
      Instant at = NOW.plusSeconds(second);
      seen =
          placement.observe(
              cluster("", ""), DEFAULTS, nodes, List.of(), claims, Optional.empty(), at);
    }
    assertThat(seen.reachable().get("c-0")).containsExactly("a");
    assertThat(seen.nodes())
        .extracting(node -> node.usableSince().orElseThrow())
        .containsExactly(NOW, NOW.plusSeconds(2));
  }
}
