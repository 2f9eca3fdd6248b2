package io.kvorum.operator.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.operator.crd.Condition;
import io.kvorum.operator.crd.KvorumClusterStatus;
import io.kvorum.operator.crd.KvorumClusterStatusBuilder;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The operator meets a cluster that an earlier one has run with a version before 0.8. */
class OldVersionTest {
  private final ClusterUnderLoad cluster = new ClusterUnderLoad(1, Specs.base());
  private final History history = cluster.history;
  private final ModelWorld world = cluster.world;

  private void runs(String version) {
    history.spec("version", version);
    world.cluster.setStatus(
        KvorumClusterStatusBuilder.builder(world.cluster.known())
            .version(new KvorumClusterStatus.Version(version, version))
            .build());
    world.pods.values().forEach(pod -> pod.version = version);
    // RevisionRecord reads the record of such a version as absent.
    world.revisionRecord = Optional.empty();
  }

  private void edit(String field, Object value) {
    cluster.edit(Specs.with(world.cluster.getSpec(), field, value));
  }

  private void passHours() {
    for (int minute = 0; minute < 120; minute++) {
      history.pass(60);
    }
  }

  private List<String> podUids() {
    return world.pods.values().stream().map(pod -> pod.uid).toList();
  }

  private Condition condition(String type) {
    return world.cluster.known().condition(type).orElseThrow();
  }

  @ParameterizedTest
  @ValueSource(strings = {"0.7.0", "0.8.0", "0.9.0"})
  void runningMembersAreRefusedAndNeitherRestartedNorRepaired(String wanted) {
    runs("0.7.0");
    edit("version", wanted);
    edit("replicas", 5);
    world.template = "changed";
    world.pods.get("c-2").broken = true;
    history.operation(Map.of("restart", Map.of()));
    List<String> before = podUids();
    passHours();
    assertThat(podUids()).isEqualTo(before);
    assertThat(world.claims).hasSize(3);
    assertThat(world.cluster.acceptedVersion()).isEqualTo("0.7.0");
    assertThat(condition("SpecAccepted").reason()).isEqualTo("UnsupportedVersionPath");
    assertThat(condition("Stalled").message())
        .contains("version 0.7.0 is too old", "spec.hibernated", "run the operator 0.8");
  }

  @ParameterizedTest
  @ValueSource(strings = {"0.1.0-SNAPSHOT", "0.4.0", "0.7.2"})
  void aHibernatedClusterWakesWithTheNewVersionOnItsVolumes(String version) {
    runs(version);
    Set<String> claims = Set.copyOf(world.claims.keySet());
    String id = world.cluster.known().clusterID();
    edit("hibernated", true);
    cluster.settle();
    edit("version", "0.9.0");
    edit("hibernated", false);
    cluster.settle();
    assertThat(world.pods.values()).hasSize(3).allMatch(pod -> pod.version.equals("0.9.0"));
    assertThat(world.claims.keySet()).isEqualTo(claims);
    assertThat(world.cluster.known().clusterID()).isEqualTo(id);
    assertThat(world.cluster.known().version().cluster()).isEqualTo("0.9.0");
  }

  @Test
  void stoppedMembersStartOnlyWhenTheirVersionIsRaised() {
    runs("0.5.0");
    edit("hibernated", true);
    cluster.settle();
    edit("hibernated", false);
    passHours();
    assertThat(world.pods).isEmpty();
    assertThat(condition("SpecAccepted").message()).contains("raise spec.version");
    edit("version", "0.9.0");
    cluster.settle();
    assertThat(world.pods.values()).hasSize(3).allMatch(pod -> pod.version.equals("0.9.0"));
  }

  @Test
  void aFinalBackupThatCannotBeTakenStopsNoMember() {
    runs("0.7.0");
    edit("deletion", Map.of("finalBackup", true));
    edit("hibernated", true);
    List<String> before = podUids();
    passHours();
    assertThat(podUids()).isEqualTo(before);
    assertThat(condition("Progressing").message()).contains("deletion.finalBackup");
  }
}
