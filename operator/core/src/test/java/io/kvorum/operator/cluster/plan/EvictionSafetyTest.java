package io.kvorum.operator.cluster.plan;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.operator.cluster.member.Spread;
import io.kvorum.operator.cluster.observe.Placement;
import io.kvorum.operator.cluster.observe.Placement.Node;
import io.kvorum.operator.crd.CurrentAction;
import io.kvorum.operator.crd.CurrentActionBuilder;
import io.kvorum.operator.crd.KvorumMemberStatusBuilder;
import io.kvorum.operator.shared.status.EventReason;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class EvictionSafetyTest {
  private static boolean isSafe(Scene scene) {
    return EvictionSafety.isSafe(scene.situation());
  }

  private static Scene during(CurrentAction.Type type) {
    return Scene.of(3).current(Steps.begin(type, "c-1", "", Scene.NOW, Duration.ZERO, "", ""));
  }

  @Test
  void onlyAHealthyClusterAtRestCanSpareAMember() {
    assertThat(isSafe(Scene.of(3))).isTrue();
    assertThat(isSafe(during(CurrentAction.Type.COMPACT))).isTrue();
    assertThat(isSafe(during(CurrentAction.Type.RESTART_MEMBER))).isFalse();
    assertThat(isSafe(Scene.of(2).spec("replicas", 3))).isFalse();
    assertThat(isSafe(Scene.of(5).dead(1, ""))).isFalse();
    assertThat(isSafe(Scene.of(3).spec("paused", true))).isFalse();
  }

  @ParameterizedTest
  @CsvSource({
    "z0, true, true, true",
    "z1, true, true, false",
    "z0, false, true, false",
    "z0, true, false, false"
  })
  void aSpareNodeIsUsableMountsTheVolumeAndKeepsTheZonesApart(
      String zone, boolean usable, boolean mounts, boolean spare) {
    Scene scene = Scene.of(3);
    List<Node> nodes = new ArrayList<>();
    Set<String> reachable = new HashSet<>(mounts ? Set.of("free") : Set.of());
    for (int i = 0; i < 3; i++) {
      String name = scene.member(i).pod.node();
      nodes.add(new Node(name, Map.of(Spread.ZONE, "z" + i), Optional.of(Scene.NOW)));
      reachable.add(name);
    }
    nodes.add(
        new Node("free", Map.of(Spread.ZONE, zone), Optional.of(Scene.NOW).filter(_ -> usable)));
    var placement = new Placement(nodes, Map.of("c-0", reachable), Optional.empty());
    Situation situation = new Situation(scene.observe().withPlacement(placement));

    assertThat(new Moves(situation).hasSpareNode(situation.member("c-0").orElseThrow()))
        .isEqualTo(spare);
  }

  @Test
  void aMemberWithoutAPodRemembersItsLastNode() {
    Scene scene = Scene.of(3).dead(1, "");
    scene.member(1).pod = null;
    scene.member(1).status =
        KvorumMemberStatusBuilder.builder(scene.member(1).status).nodeName("drained").build();

    assertThat(scene.written().members().get(1).toString()).contains("drained");
  }

  @Test
  void aRestartWhosePodCannotBeCreatedEndsAtItsDeadline() {
    Scene scene = Scene.of(3).dead(1, "");
    scene.member(1).pod = null;
    var restart =
        Steps.begin(
            CurrentAction.Type.RESTART_MEMBER,
            "c-1",
            "Start",
            Scene.NOW.minusSeconds(3600),
            Duration.ofMinutes(10),
            "",
            "");
    scene.current(
        CurrentActionBuilder.builder(restart).cause(CurrentAction.Cause.SPECIFICATION).build());

    assertThat(scene.plan().events())
        .anyMatch(event -> event.reason() == EventReason.DEADLINE_EXCEEDED);
  }
}
