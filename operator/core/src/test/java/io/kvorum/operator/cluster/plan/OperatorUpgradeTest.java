package io.kvorum.operator.cluster.plan;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.operator.cluster.member.MemberConfig;
import io.kvorum.operator.cluster.member.PodConfig;
import io.kvorum.operator.cluster.member.TemplateHash;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumMemberSpec;
import io.kvorum.operator.crd.StartMode;
import io.kvorum.operator.model.Specs;
import io.kvorum.operator.release.Release;
import io.kvorum.operator.shared.keys.ClusterKeys;
import io.kvorum.operator.shared.objects.Defaults;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Plans for the pods that released operators created. Never change a recording to pass. */
class OperatorUpgradeTest {
  private static final Defaults DEFAULTS = new Defaults("kvorum/kvorum", "cluster.local");

  @ParameterizedTest
  @MethodSource("io.kvorum.operator.release.Release#supported")
  void noMemberOfAReleasedOperatorIsRestarted(Release release) throws IOException {
    assertThat(release.members())
        .isNotEmpty()
        .allSatisfy(member -> {
          Scene scene = Scene.of(0);
          scene.cluster.setSpec(cluster(member).getSpec());
          // The recorded specs and their hashes all have a version that is too old.
          scene.spec("version", scene.version.target());
          scene.auth = Optional.of(scene.cluster.getSpec().wantsAuth());
          scene.template = ClusterKeys.TEMPLATE_HASH.text(member.pod());
          IntStream.range(0, 3).forEach(ordinal -> scene.add(ordinal, false));
          scene.template = TemplateHash.of(cluster(member), DEFAULTS);

          assertThat(SpecCheck.check(scene.situation())).isEmpty();
          assertThat(scene.plan().action()).isEmpty();
          assertThat(Rollout.left(scene.situation())).isEmpty();
        });
  }

  /** A running pod gets no new mounts, and its container reads the file again when it restarts. */
  @ParameterizedTest
  @MethodSource("io.kvorum.operator.release.Release#supported")
  void itsMembersKeepTheirOptions(Release release) throws IOException {
    for (Release.Member member : release.members()) {
      KvorumCluster cluster = cluster(member);
      List<String> peers = List.of("kv-0=" + PodConfig.peerUrl(cluster, "kv-0"));
      String file =
          PodConfig.options(
                  cluster,
                  Specs.of(Map.of("memberName", "kv-0"), KvorumMemberSpec.class),
                  new MemberConfig.Beginning(StartMode.EXISTING, "token", peers))
              .file();
      String released = member.config().getData().get(PodConfig.FILE);
      assertThat(file.lines()).as(member.name()).hasSameElementsAs(released.lines().toList());
    }
  }

  private static KvorumCluster cluster(Release.Member member) {
    return Serialization.unmarshal(
        "metadata: {name: kv, namespace: recorded}\nspec: " + member.spec(), KvorumCluster.class);
  }
}
