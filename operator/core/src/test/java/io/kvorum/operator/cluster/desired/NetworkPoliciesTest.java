package io.kvorum.operator.cluster.desired;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.operator.crd.KvorumCluster;
import org.junit.jupiter.api.Test;

class NetworkPoliciesTest {
  private static KvorumCluster cluster(String more) {
    return Examples.cluster(more.indent(2));
  }

  @Test
  void thereAreNoneUnlessTheSpecAsksForThem() {
    KvorumCluster cluster = cluster("networkPolicy: {egress: true}");
    assertThat(NetworkPolicies.wanted(cluster, "kvorum-system")).isEmpty();
    assertThat(NetworkPolicies.unwanted(cluster)).hasSize(2);
  }

  @Test
  void byDefaultOnlyIngressIsLimited() {
    KvorumCluster cluster = cluster("networkPolicy: {enabled: true}");
    Golden.matches("network-policy", NetworkPolicies.wanted(cluster, "kvorum-system"));
    assertThat(NetworkPolicies.unwanted(cluster))
        .singleElement()
        .satisfies(policy -> assertThat(policy.getMetadata().getName()).endsWith("-jobs"));
  }

  @Test
  void egressOpensThePortsOfTheBuckets() {
    KvorumCluster cluster =
        cluster(
            """
            injection: {namespaces: [{name: web}]}
            backup: {destination: {s3: {bucket: safe, endpoint: "https://s3.example:9000/"}}}
            bootstrap: {recovery: {location: "gs://old", source: {gcs: {bucket: old}}}}
            networkPolicy:
              enabled: true
              egress: true
              clients: [{ipBlock: {cidr: 203.0.113.0/24}}]
              metrics: [{namespaceSelector: {matchLabels: {team: monitoring}}}]
            """);
    Golden.matches("network-policy-full", NetworkPolicies.wanted(cluster, "kvorum-system"));
    assertThat(NetworkPolicies.unwanted(cluster)).isEmpty();
  }
}
