package io.kvorum.operator.cluster.kubernetes.revision;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.operator.cluster.member.Revision;
import io.kvorum.operator.cluster.member.RevisionRecord;
import io.kvorum.operator.cluster.member.TemplateHash;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumClusterStatus;
import io.kvorum.operator.crd.KvorumMember;
import io.kvorum.operator.shared.keys.ClusterKeys;
import io.kvorum.operator.shared.objects.Defaults;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Changes the default image under a fleet of one-member clusters that name no repository. */
class StagedImageRolloutTest {
  private static final Defaults OLD = new Defaults("old/kvorum", "cluster.local");
  private static final Defaults NEW = new Defaults("new/kvorum", "cluster.local");

  private final Map<String, KvorumCluster> clusters = new TreeMap<>();
  private final Map<String, KvorumMember> members = new TreeMap<>();
  private final Map<String, Pod> pods = new TreeMap<>();

  private void cluster(String name) {
    clusters.put(
        name,
        Serialization.unmarshal(
            "---\n{apiVersion: kvorum.io/v1alpha1, kind: KvorumCluster, metadata: {name: "
                + name
                + ", namespace: shop, uid: "
                + name
                + "}, spec: {version: 0.8.0, replicas: 1, storage: {size: 1Gi}}}",
            KvorumCluster.class));
    status(name, "Running", OLD);
    member(name, "old/kvorum:0.8.0");
    pod(name, "old/kvorum:0.8.0", "ready");
  }

  private void status(String name, String phase, Defaults target) {
    clusters
        .get(name)
        .setStatus(
            Serialization.unmarshal(
                "---\n{phase: "
                    + phase
                    + ", targetHash: '"
                    + TemplateHash.of(clusters.get(name), target)
                    + "'}",
                KvorumClusterStatus.class));
  }

  private void member(String name, String lastServedWith) {
    KvorumCluster cluster = clusters.get(name);
    Revision served = Revision.of(cluster, OLD.withImage(lastServedWith));
    KvorumMember member = new KvorumMember();
    member
        .getMetadata()
        .setAnnotations(
            Map.of(
                ClusterKeys.SERVED_REVISION.name(), RevisionRecord.first(cluster, served).text()));
    members.put(name, member);
  }

  private void pod(String name, String image, String state) {
    String status =
        switch (state) {
          case "ready" -> "{phase: Running, conditions: [{type: Ready, status: 'True'}]}";
          case "starting" -> "{phase: Pending}";
          default ->
              "{phase: Pending, containerStatuses: [{name: kvorum, state: {waiting: {reason:"
                  + " ImagePullBackOff}}}]}";
        };
    pods.put(
        name,
        Serialization.unmarshal(
            "---\n{apiVersion: v1, kind: Pod, metadata: {name: "
                + name
                + "-0, namespace: shop, labels: {kvorum.io/cluster: "
                + name
                + "}}, spec: {containers: [{name: kvorum, image: '"
                + image
                + "'}]}, status: "
                + status
                + "}",
            Pod.class));
  }

  /** Returns the choice for this cluster under these defaults. */
  private StagedImageRollout.Choice choice(String name, Defaults installation) {
    List<Pod> own = pods.containsKey(name) ? List.of(pods.get(name)) : List.of();
    return StagedImageRollout.previousImage(
            installation, clusters.get(name), List.of(members.get(name)), own)
        .map(kept ->
            StagedImageRollout.of(
                    installation,
                    List.copyOf(clusters.values()),
                    List.copyOf(pods.values()),
                    Instant.EPOCH)
                .choose(clusters.get(name), kept, own))
        .orElseGet(() -> new StagedImageRollout.Choice(installation, ""));
  }

  private List<String> on(Defaults installation) {
    List<String> found = new ArrayList<>();
    clusters.keySet().stream()
        .filter(name -> choice(name, installation).defaults().equals(installation))
        .forEach(found::add);
    return found;
  }

  @Test
  void oneClusterIsTheFirstAndTheOthersSayThatTheyWaitForIt() {
    List.of("a", "b", "c").forEach(this::cluster);
    assertThat(on(NEW)).containsExactly("a");
    assertThat(choice("b", NEW))
        .isEqualTo(
            new StagedImageRollout.Choice(
                OLD,
                "the members keep old/kvorum:0.8.0; shop/a is the first to run"
                    + " new/kvorum:0.8.0, and does not serve with it yet"));
  }

  @Test
  void aPolicyThatRewritesImagesMakesNoClusterWait() {
    for (String name : List.of("a", "b")) {
      cluster(name);
      pod(name, "mirror/kvorum:0.8.0", "ready");
      pods.get(name).getMetadata().setAnnotations(Map.of("kvorum.io/image", "old/kvorum:0.8.0"));
      status(name, "Running", NEW);
    }
    assertThat(choice("a", OLD)).isEqualTo(new StagedImageRollout.Choice(OLD, ""));
    assertThat(choice("b", OLD)).isEqualTo(new StagedImageRollout.Choice(OLD, ""));

    status("b", "Running", OLD);
    assertThat(choice("b", NEW).defaults()).as("it keeps what was asked for").isEqualTo(OLD);
    pods.get("a").getMetadata().setAnnotations(Map.of("kvorum.io/image", "new/kvorum:0.8.0"));
    assertThat(choice("b", NEW)).isEqualTo(new StagedImageRollout.Choice(NEW, ""));
  }

  @Test
  void whileTheFirstDoesNotServeNobodyFollowsAndASetBackValueHealsAll() {
    List.of("a", "b", "c").forEach(this::cluster);
    status("a", "QuorumLost", NEW);
    pods.remove("a");
    clusters
        .get("a")
        .setStatus(
            Serialization.unmarshal(
                "---\n{phase: QuorumLost, targetHash: '"
                    + TemplateHash.of(clusters.get("a"), NEW)
                    + "', currentAction: {type: RestartMember, reason: TemplateChanged}}",
                KvorumClusterStatus.class));
    assertThat(on(NEW))
        .as("its old pod is gone and the new one not there yet")
        .containsExactly("a");
    pod("a", "new/kvorum:0.8.0", "no image");
    status("a", "QuorumLost", NEW);
    assertThat(on(NEW)).as("it cannot pull").containsExactly("a");
    pods.remove("b");
    assertThat(choice("b", NEW).defaults())
        .as("a pod that is lost meanwhile is made from what served")
        .isEqualTo(OLD);
    assertThat(on(OLD)).containsExactly("a", "b", "c");
    assertThat(
            choice("a", new Defaults("third/kvorum", "cluster.local")).defaults().imageRepository())
        .as("corrected")
        .isIn("third/kvorum", "old/kvorum");
  }

  @Test
  void onceOneServesAFewFollowAtATime() {
    for (char name = 'a'; name <= 'j'; name++) {
      cluster(String.valueOf(name));
    }
    pod("a", "new/kvorum:0.8.0", "ready");
    status("a", "Running", NEW);
    assertThat(on(NEW)).containsExactly("a", "b", "c", "d", "e", "f");
    clusters
        .get("h")
        .setStatus(Serialization.unmarshal("---\n{phase: Updating}", KvorumClusterStatus.class));
    assertThat(on(NEW))
        .as("h is rolled for a reason of its own")
        .containsExactly("a", "b", "c", "d", "e");
    assertThat(choice("g", NEW).waitReason()).contains("other clusters are updated first");
  }

  @Test
  void whoseOldImageIsGoneWaitsForNobody() {
    List.of("a", "b").forEach(this::cluster);
    pod("b", "old/kvorum:0.8.0", "no image");
    assertThat(choice("b", NEW).defaults()).isEqualTo(NEW);
  }

  @Test
  void aDigestIsAChangeAsWellAndTheRestOfTheInstallationCountsAtOnce() {
    List.of("a", "b").forEach(this::cluster);
    Defaults pinned =
        new Defaults(
            "old/kvorum",
            "cluster.local",
            Map.of("0.8.0", "sha256:12", "0.9.0", "sha256:13"),
            List.of("pull"),
            true,
            "arm64");
    assertThat(on(pinned)).containsExactly("a");
    assertThat(choice("b", pinned).defaults())
        .as("its image alone stays")
        .isEqualTo(
            new Defaults(
                "old/kvorum",
                "cluster.local",
                Map.of("0.9.0", "sha256:13"),
                List.of("pull"),
                true,
                "arm64"));
    pod("b", "old/kvorum:0.8.0@sha256:12", "ready");
    assertThat(choice("b", pinned)).isEqualTo(new StagedImageRollout.Choice(pinned, ""));
  }
}
