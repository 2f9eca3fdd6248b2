package io.kvorum.operator.cluster.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.operator.cluster.desired.Examples;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumClusterStatusBuilder;
import io.kvorum.operator.shared.keys.ClusterKeys;
import io.kvorum.operator.users.identity.InheritedUsers;
import org.junit.jupiter.api.Test;

class InitialBootstrapTest {
  private static final String RECOVERY = "  bootstrap: {recovery: {location: 'pvc://a/b'}}";

  private static KvorumCluster started(String spec) {
    KvorumCluster cluster = Examples.cluster(spec);
    assertThat(InitialBootstrap.missingAnnotations(cluster)).isEmpty();
    cluster.setStatus(KvorumClusterStatusBuilder.builder().clusterID("c1").build());
    return cluster;
  }

  private static KvorumCluster edited(String before, String after) {
    KvorumCluster cluster = started(before);
    cluster.getMetadata().getAnnotations().putAll(InitialBootstrap.missingAnnotations(cluster));
    cluster.setSpec(Examples.cluster(after).getSpec());
    assertThat(InitialBootstrap.missingAnnotations(cluster)).isEmpty();
    return cluster;
  }

  @Test
  void anAddedBootstrapMakesNoUserInherited() {
    assertThat(InheritedUsers.applies(edited("", RECOVERY))).isFalse();
  }

  @Test
  void aRemovedBootstrapStillSaysWhereTheDataCameFrom() {
    assertThat(InitialBootstrap.of(edited(RECOVERY, "")))
        .contains(Examples.cluster(RECOVERY).getSpec().bootstrap());
  }

  @Test
  void aBootstrapThatIsAddedDuringTheOperatorsUpgradeHasNoEffect() {
    KvorumCluster cluster = started(RECOVERY);
    cluster.getMetadata().getAnnotations().put(ClusterKeys.BOOTSTRAP_HASH.name(), "none");
    assertThat(InitialBootstrap.of(cluster)).isEmpty();
  }

  @Test
  void theRecordOfAnotherClusterIsIgnored() {
    KvorumCluster copy = edited("", RECOVERY);
    copy.getMetadata().setUid("another");
    assertThat(InitialBootstrap.of(copy)).isPresent();
  }
}
