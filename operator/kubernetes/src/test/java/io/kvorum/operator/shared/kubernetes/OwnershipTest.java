package io.kvorum.operator.shared.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.operator.cluster.desired.Examples;
import io.kvorum.operator.shared.kubernetes.Ownership.Owner;
import io.kvorum.operator.shared.runtime.Owners;
import java.util.List;
import org.junit.jupiter.api.Test;

class OwnershipTest {
  private static final String LABELS = "labels: {kvorum.io/cluster: kv}";
  private static final String WRITTEN = "managedFields: [{manager: kvorum-operator}]";
  private static final Secret WANTED = secret(LABELS + ", " + owner("KvorumCluster", "kv", "u2"));

  private static Secret secret(String metadata) {
    return Serialization.unmarshal(
        "apiVersion: v1\nkind: Secret\nmetadata: {name: kv-root, " + metadata + "}\n",
        Secret.class);
  }

  private static String owner(String kind, String name, String uid) {
    String api = kind.startsWith("Kvorum") ? "kvorum.io/v1alpha1" : "v1";
    return "ownerReferences: [{apiVersion: "
        + api
        + ", kind: "
        + kind
        + ", name: "
        + name
        + ", uid: "
        + uid
        + "}]";
  }

  private static Owner of(String metadata) {
    return Ownership.of(secret(metadata), WANTED);
  }

  @Test
  void anOwnerReferenceWithTheUidDecides() {
    assertThat(of(owner("KvorumCluster", "kv", "u2"))).isEqualTo(Owner.OURS);
    assertThat(of(LABELS + ", " + owner("KvorumCluster", "kv", "u1"))).isEqualTo(Owner.FORMER);
    assertThat(of(LABELS + ", " + WRITTEN + ", " + owner("KvorumCluster", "other", "u3")))
        .isEqualTo(Owner.OTHERS);
    assertThat(of(LABELS + ", " + WRITTEN + ", " + owner("ConfigMap", "kv", "u4")))
        .isEqualTo(Owner.OTHERS);
  }

  @Test
  void withoutAnyItTakesOurLabelsAndOurFields() {
    assertThat(of(LABELS + ", " + WRITTEN)).isEqualTo(Owner.OURS);
    assertThat(of(LABELS + ", managedFields: [{manager: kubectl}]")).isEqualTo(Owner.OTHERS);
    assertThat(of(WRITTEN)).isEqualTo(Owner.OTHERS);
    assertThat(of("labels: {app: storefront}")).isEqualTo(Owner.OTHERS);
  }

  @Test
  void whatCertManagerIssuedOnOurOrderIsOurs() {
    String issued = LABELS + ", annotations: {cert-manager.io/certificate-name: kv-root}";
    assertThat(of(issued)).isEqualTo(Owner.OURS);
    assertThat(of(issued + ", " + owner("Certificate", "kv-root", "u5"))).isEqualTo(Owner.OURS);
    assertThat(of("annotations: {cert-manager.io/certificate-name: kv-root}"))
        .as("on an order of somebody else")
        .isEqualTo(Owner.OTHERS);
  }

  @Test
  void aLabelAloneMakesNoMember() {
    var cluster = Examples.cluster("");
    var member = Examples.member("Voter");
    assertThat(Ownership.ofMember(member, cluster)).isEqualTo(Ownership.Owner.OURS);
    var owner = Owners.controlledBy(cluster);
    member.getMetadata().setOwnerReferences(List.of(owner));
    assertThat(Ownership.ofMember(member, cluster)).isEqualTo(Ownership.Owner.OURS);
    owner.setUid("earlier");
    assertThat(Ownership.ofMember(member, cluster)).isEqualTo(Ownership.Owner.FORMER);
    owner.setName("other");
    assertThat(Ownership.ofMember(member, cluster)).isEqualTo(Ownership.Owner.OTHERS);
  }
}
