package io.kvorum.operator.cluster.plan;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.operator.cluster.Planner;
import io.kvorum.operator.cluster.observe.Inventory;
import io.kvorum.operator.cluster.observe.Inventory.BootstrapMatch;
import io.kvorum.operator.cluster.observe.Inventory.State;
import io.kvorum.operator.cluster.observe.Inventory.Volume;
import io.kvorum.operator.cluster.observe.Observation;
import io.kvorum.operator.cluster.status.StatusWriter;
import io.kvorum.operator.crd.KvorumClusterStatus;
import io.kvorum.operator.shared.status.EventReason;
import io.kvorum.operator.shared.status.PlannedEvent;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** What a new KvorumCluster does about the PVCs that it finds. */
class ExistingDataTest {
  private static final Instant LONG_AGO = Instant.parse("2025-01-01T00:00:00Z");
  private static final Map<String, Object> RECOVERY =
      Map.of("recovery", Map.of("location", "s3://bucket/backups"));

  private static Volume volume(int ordinal, State state, long clusterId, BootstrapMatch bootstrap) {
    String creator = "a" + clusterId;
    return new Volume(
        "data-c-" + ordinal + "-" + creator,
        "c-" + ordinal,
        state,
        clusterId,
        creator,
        bootstrap,
        "",
        LONG_AGO);
  }

  private static Scene fresh() {
    Scene scene = Scene.of(0).spec("replicas", 3);
    scene.status.put("clusterID", "");
    return scene;
  }

  private static Observation with(
      Scene scene, long recordedClusterId, boolean orphaned, Volume... volumes) {
    Observation seen = scene.observe();
    return new Observation(
        seen.at(),
        seen.cluster(),
        seen.members(),
        seen.pods(),
        seen.claims(),
        seen.nodes(),
        seen.operations(),
        seen.data(),
        seen.backups(),
        seen.store(),
        seen.facts(),
        new Inventory(List.of(volumes), recordedClusterId, orphaned));
  }

  private static ExistingData.Finding find(Scene scene, Volume... volumes) {
    return ExistingData.find(new Situation(with(scene, 0, false, volumes)));
  }

  private static String question(Scene scene, long recordedClusterId, Volume... volumes) {
    Plan plan = new Planner().plan(with(scene, recordedClusterId, false, volumes));
    assertThat(plan.action()).isEmpty();
    assertThat(plan.progress().reason()).isEqualTo(Plan.Reason.WAITING_FOR_USER);
    assertThat(plan.events()).extracting(PlannedEvent::reason).contains(EventReason.EXISTING_DATA);
    return plan.progress().message();
  }

  @Test
  void theVolumesOfADeletedClusterAreAdoptedButNotThoseOfItsRemovedMembers() {
    Volume retained = volume(1, State.RETAINED, 7, BootstrapMatch.SAME);

    assertThat(find(fresh(), volume(0, State.FORMER, 7, BootstrapMatch.SAME), retained))
        .isEqualTo(new ExistingData.Adoptable(List.of(retained)));
  }

  @Test
  void volumesThatAnEarlierReleaseKeptStopTheBootstrap() {
    assertThat(question(fresh(), 0, volume(0, State.FORMER, 0, BootstrapMatch.UNKNOWN)))
        .contains("data-c-0-a0", "bootstrap.volumeClaim", "bootstrap.empty");
  }

  @Test
  void volumesOfTwoClustersAreLeftToTheUser() {
    assertThat(
            question(
                fresh(),
                0,
                volume(0, State.LIVE, 7, BootstrapMatch.SAME),
                volume(0, State.RETAINED, 8, BootstrapMatch.SAME)))
        .contains("data-c-0-a7, data-c-0-a8", "different clusters")
        .containsPattern("--fingerprint=\\w{8} exclude-pvc c PVC");
  }

  @Test
  void aRestoredClusterDoesNotSettleForAnotherClustersVolumes() {
    assertThat(question(fresh(), 9, volume(0, State.RETAINED, 7, BootstrapMatch.SAME)))
        .contains("waits for that cluster's PVCs")
        .containsPattern("--fingerprint=\\w{8} annotate c kvorum.io/cluster-id-");
  }

  @Test
  void aRecoveryThatStayedInTheManifestDoesNotReplaceNewerData() {
    Scene scene = fresh().spec("bootstrap", RECOVERY);

    assertThat(find(scene, volume(0, State.RETAINED, 7, BootstrapMatch.SAME)))
        .isInstanceOf(ExistingData.Adoptable.class);
    assertThat(find(scene, volume(0, State.LIVE, 0, BootstrapMatch.UNKNOWN)))
        .isInstanceOf(ExistingData.Adoptable.class);
    assertThat(find(scene, volume(0, State.RETAINED, 7, BootstrapMatch.DIFFERENT)))
        .isInstanceOf(ExistingData.None.class);
  }

  @Test
  void bootstrapEmptyPassesOverRetainedVolumesButNotOverRestoredOnes() {
    Scene scene = fresh().spec("bootstrap", Map.of("empty", true));

    assertThat(
            find(
                scene,
                volume(0, State.RETAINED, 7, BootstrapMatch.SAME),
                volume(1, State.FORMER, 0, BootstrapMatch.UNKNOWN)))
        .isInstanceOf(ExistingData.None.class);
    assertThat(find(scene, volume(0, State.LIVE, 7, BootstrapMatch.SAME)))
        .isInstanceOf(ExistingData.Adoptable.class);
  }

  @Test
  void dataFromAnotherNamespaceIsNotStarted() {
    Volume moved =
        new Volume(
            "data-c-0-a7",
            "c-0",
            State.LIVE,
            7,
            "a7",
            BootstrapMatch.SAME,
            "https://c-0.c-peer.shop.svc:2380",
            LONG_AGO);

    assertThat(question(fresh(), 0, moved)).contains("c-peer.shop.svc", "bootstrap.recovery");
  }

  @Test
  void aClusterThatStartedBeforeItsVolumesArrivedIsNotReady() {
    Observation seen =
        with(
            Scene.of(1),
            0,
            false,
            new Volume(
                "data-c-0-a7", "c-0", State.LIVE, 7, "a7", BootstrapMatch.SAME, "", Scene.NOW));

    KvorumClusterStatus status = StatusWriter.status(seen, new Planner().plan(seen));

    assertThat(status.condition("Ready").orElseThrow().reason()).isEqualTo("UnusedVolumes");
    assertThat(status.condition("OperatorAttention").orElseThrow().message())
        .contains("data-c-0-a7");
  }

  @Test
  void anOrphanDeletionStopsNoPod() {
    Scene scene = Scene.of(3);
    scene.cluster.getMetadata().setDeletionTimestamp(Scene.NOW.toString());

    assertThat(new Planner().plan(with(scene, 0, true)).action())
        .contains(new Action.OrphanMembers());
  }
}
