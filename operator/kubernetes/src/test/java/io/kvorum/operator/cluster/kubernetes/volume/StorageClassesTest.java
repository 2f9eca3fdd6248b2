package io.kvorum.operator.cluster.kubernetes.volume;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.LabelSelectorRequirement;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Quantity;
import io.kvorum.operator.cluster.desired.Examples;
import io.kvorum.operator.cluster.desired.Storage;
import io.kvorum.operator.cluster.member.MemberPod;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumMember;
import io.kvorum.operator.shared.keys.ClusterKeys;
import java.util.List;
import org.junit.jupiter.api.Test;

class StorageClassesTest {
  private static KvorumCluster cluster(String storageClass) {
    return Examples.cluster(
        "  replicas: 1\n  storage: {size: 1Gi, storageClassName: " + storageClass + "}\n");
  }

  private static PersistentVolumeClaim claim(String storageClass) {
    return Storage.claim(cluster(storageClass), "kv-4", "data-kv-4-11111111", new Quantity("1Gi"));
  }

  @Test
  void aClaimIsReplacedOnlyWhenTheUserNamesAnotherClass() {
    assertThat(StorageClasses.differs(cluster("fast"), claim("slow"))).isTrue();
    assertThat(StorageClasses.differs(cluster("fast"), claim("fast"))).isFalse();
    assertThat(StorageClasses.differs(cluster("null"), claim("slow"))).isFalse();

    PersistentVolumeClaim defaulted = claim("null");
    defaulted.getSpec().setStorageClassName("standard");
    assertThat(StorageClasses.differs(cluster("fast"), defaulted)).isTrue();
    assertThat(StorageClasses.differs(cluster("standard"), defaulted)).isFalse();
  }

  @Test
  void aClassThatAPolicyRewroteIsNotReplacedOverAndOver() {
    PersistentVolumeClaim claim = claim("fast");
    claim.getSpec().setStorageClassName("encrypted");
    assertThat(StorageClasses.differs(cluster("fast"), claim)).isFalse();
    claim.getMetadata().setAnnotations(null);
    assertThat(StorageClasses.differs(cluster("fast"), claim))
        .as("made by an earlier release")
        .isFalse();
  }

  @Test
  void theSchedulerDoesNotCountTheMemberThatIsReplaced() {
    KvorumCluster cluster = cluster("fast");
    KvorumMember joining = Examples.member("Learner");
    List<KvorumMember> members = List.of(Examples.member("Leader"));
    Pod pod =
        MemberPod.pod(
            cluster,
            joining,
            Examples.owner(),
            Examples.DEFAULTS,
            new MemberPod.Start(Examples.joining(), true, true));

    assertThat(
            StorageClasses.ignoringReplacedMember(
                pod, cluster, joining, members, List.of(claim("fast")), _ -> false))
        .isEqualTo(pod);
    assertThat(
            StorageClasses.ignoringReplacedMember(
                pod, cluster, joining, members, List.of(claim("fast")), _ -> true))
        .as("a member whose volume is being deleted is replaced in the same way")
        .isEqualTo(
            StorageClasses.ignoringReplacedMember(
                pod, cluster, joining, members, List.of(claim("slow")), _ -> false));
    assertThat(
            StorageClasses.ignoringReplacedMember(
                    pod, cluster, joining, members, List.of(claim("slow")), _ -> false)
                .getSpec()
                .getTopologySpreadConstraints())
        .hasSize(2)
        .allSatisfy(constraint ->
            assertThat(constraint.getLabelSelector().getMatchExpressions())
                .containsExactly(
                    new LabelSelectorRequirement(
                        ClusterKeys.MEMBER.name(), "NotIn", List.of("kv-4"))));
  }
}
