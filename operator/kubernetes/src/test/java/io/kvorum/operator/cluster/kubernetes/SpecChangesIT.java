package io.kvorum.operator.cluster.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.PodStatus;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.operator.cluster.kubernetes.revision.StagedImageRollout;
import io.kvorum.operator.cluster.member.PodConfig;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.cluster.plan.SpecCheck;
import io.kvorum.operator.shared.keys.ClusterKeys;
import io.kvorum.operator.shared.kubernetes.ApiServerFixture;
import io.kvorum.operator.shared.objects.Names;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What an edit of the spec does to existing pods, PVCs, ConfigMaps and Services. */
class SpecChangesIT extends ApiServerFixture {
  private static final String MARKS = "{labels: {team: a}, annotations: {note: a}}";

  private void edit(String spec) {
    String storage = spec.contains("storage:") ? "" : "storage: {size: 1Gi}, ";
    client
        .resource(
            "apiVersion: kvorum.io/v1alpha1\nkind: KvorumCluster\nmetadata: {name: kv}\nspec: {version: 0.8.0, %s%s}"
                .formatted(storage, spec))
        .inNamespace(namespace)
        .update();
    pass();
  }

  private Service service(String name) {
    return client.services().inNamespace(namespace).withName("kv-" + name).require();
  }

  private String options() {
    return client
        .configMaps()
        .inNamespace(namespace)
        .withName(Names.config(MEMBER))
        .require()
        .getData()
        .get(PodConfig.FILE);
  }

  private List<HasMetadata> objects() {
    return List.of(
        pod(),
        service("client"),
        service("external"),
        client.persistentVolumeClaims().inNamespace(namespace).list().getItems().getFirst());
  }

  @Test
  void removedLabelsAndAnnotationsDisappearAndThoseOfOthersStay() {
    edit(
        "podTemplate: %1$s, services: {client: %1$s, external: %1$s}, storage: {size: 1Gi, labels: {team: a}, annotations: {note: a}}"
            .formatted(MARKS));
    start();
    // A restore makes its tool a field manager of the whole Service.
    Service restored = service("external");
    client.resource(restored).delete();
    client
        .resource(
            restored
                .edit()
                .editMetadata()
                .withManagedFields()
                .withResourceVersion(null)
                .withUid(null)
                .endMetadata()
                .build())
        .create();
    Map<String, String> other = Map.of("other", "stays");
    for (HasMetadata object : objects()) {
      assertThat(object.getMetadata().getLabels()).containsKey("team");
      assertThat(object.getMetadata().getAnnotations()).containsKey("note");
      client
          .resource(object)
          .patch(
              PatchContext.of(PatchType.JSON_MERGE),
              Serialization.asJson(
                  Map.of("metadata", Map.of("labels", other, "annotations", other))));
    }

    runtime = runtime();
    edit("services: {external: {}}");

    assertThat(objects())
        .allSatisfy(object -> {
          assertThat(object.getMetadata().getLabels())
              .doesNotContainKey("team")
              .containsKeys("other", ClusterKeys.CLUSTER.name());
          assertThat(object.getMetadata().getAnnotations())
              .doesNotContainKey("note")
              .containsKey("other");
        });
  }

  @Test
  void theTemplateCannotOverwriteTheOperatorsAnnotations() {
    start();
    edit(
        "podTemplate: {annotations: {%s: FORCE_NEW_CLUSTER}}"
            .formatted(ClusterKeys.START_MODE.name()));
    pass();
    assertThat(options()).doesNotContain("force-new-cluster");
  }

  @Test
  void aPodKeepsItsOptionsUntilItIsReplaced() {
    start();
    edit("config: {snapshot-count: wrong}");
    assertThat(options())
        .doesNotContain("snapshot-count")
        .contains("initial-cluster-state: 'existing'");
    edit("config: {log-level: debug}");
    assertThat(options()).contains("log-level");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          podTemplate: {priorityClassName: absent}                      | no PriorityClass
          podTemplate: {securityContext: {runAsUser: 0}}                | PodSecurity
          resources: {requests: {memory: 2Gi}, limits: {memory: 1Gi}}   | less than or equal
          resources: {limits: {memory: 1GB}}                            | quantities must match
          """)
  void aPodThatCannotBeCreatedIsFoundBeforeTheRestart(String spec, String reason) {
    start();
    edit(spec);
    assertThat(SpecCheck.check(new Situation(runtime.surroundings())).orElseThrow().message())
        .contains(reason);
    edit("resources: {limits: {memory: 1Gi}}");
    assertThat(SpecCheck.check(new Situation(runtime.surroundings()))).isEmpty();
  }

  @Test
  void theNewPodMayUseTheQuotaOfTheOldOneButNoMore() {
    start();
    client
        .resource(
            "apiVersion: v1\n"
                + "kind: ResourceQuota\n"
                + "metadata: {name: q}\n"
                + "spec: {hard: {pods: 1, requests.memory: 512Mi}}")
        .inNamespace(namespace)
        .create();
    edit("resources: {requests: {memory: 513Mi}}");
    await(() ->
        runtime.surroundings().facts().podRejection().orElse("").contains("requests.memory=384Mi"));
    edit("resources: {requests: {memory: 512Mi}}");
    assertThat(runtime.surroundings().facts().podRejection()).isEmpty();
  }

  @Test
  void aPullSecretReplacesOnlyAPodThatCannotPull() {
    start();
    edit("image: {pullSecrets: [registry]}");
    assertThat(outdated()).isFalse();
    report(
        pod(),
        Serialization.unmarshal(
            "containerStatuses: [{name: kvorum, state: {waiting: {reason: ImagePullBackOff}}}]",
            PodStatus.class));
    assertThat(outdated()).isTrue();
    edit("image: {}");
    assertThat(outdated()).isFalse();
  }

  @Test
  void aPodThatKeepsADeletedPvcGetsTheCorrectedImageInPlace() {
    start();
    String uid = pod().getMetadata().getUid();
    report(
        pod(),
        Serialization.unmarshal(
            "containerStatuses: [{name: kvorum, state: {waiting: {reason: ImagePullBackOff}}}]",
            PodStatus.class));
    edit("image: {repository: corrected}");
    assertThat(StagedImageRollout.image(pod())).doesNotContain("corrected");

    var claim =
        client
            .persistentVolumeClaims()
            .inNamespace(namespace)
            .withName(member().getSpec().volumeClaimName());
    claim.edit(kept ->
        kept.edit().editMetadata().addToFinalizers("example.com/pod").endMetadata().build());
    claim.delete();
    pass();
    assertThat(pod().getMetadata().getUid()).isEqualTo(uid);
    assertThat(StagedImageRollout.image(pod())).isEqualTo("corrected:0.8.0");
    assertThat(outdated()).as("such a pod proves no revision").isTrue();
  }

  private boolean outdated() {
    Situation situation = new Situation(runtime.surroundings());
    return situation.outdated(situation.members().getFirst());
  }

  @Test
  void aServiceGoesFromEachTypeToEachOtherAndKeepsItsAddress() {
    String balancer = "type: LoadBalancer, loadBalancerClass: example.com/a";
    List<String> variants =
        List.of(
            "type: ClusterIP",
            "type: ClusterIP, internalTrafficPolicy: Local, ipFamilyPolicy: SingleStack",
            "type: NodePort, ipFamilyPolicy: RequireDualStack, ipFamilies: [IPv4, IPv6]",
            "type: NodePort, externalTrafficPolicy: Local, ipFamilyPolicy: PreferDualStack",
            balancer + ", ipFamilyPolicy: SingleStack, ipFamilies: [IPv4]",
            balancer + ", externalTrafficPolicy: Local, loadBalancerSourceRanges: [192.0.2.0/24]");
    String address = external(variants.getFirst()).path("clusterIP").asText();
    for (String from : variants) {
      for (String to : variants) {
        JsonNode port = external(from).at("/ports/0/nodePort");
        JsonNode after = external(to);
        assertThat(after.path("clusterIP").asText()).isEqualTo(address);
        if (port.isNumber() && !to.contains("ClusterIP")) {
          assertThat(after.at("/ports/0/nodePort")).isEqualTo(port);
        }
      }
    }
    external("type: ClusterIP");
    external("type: LoadBalancer, loadBalancerClass: example.com/b");
  }

  @Test
  void aServiceIsNotReplacedForAnotherIpFamily() {
    String address = external("ipFamilies: [IPv6]").path("clusterIP").asText();
    external("type: ClusterIP");
    edit("services: {external: {ipFamilies: [IPv4]}}");
    assertThat(runtime.refusals())
        .singleElement()
        .satisfies(refusal -> assertThat(refusal.text()).contains("Service kv-external"));
    assertThat(service("external").getSpec().getClusterIP()).isEqualTo(address).contains(":");
  }

  @Test
  void aRejectedIpFamilyIsExplained() {
    external("type: ClusterIP");
    edit("services: {client: {ipFamilies: [IPv6]}, external: {ipFamilies: [IPv6]}}");
    assertThat(runtime.refusals())
        .hasSize(2)
        .allSatisfy(refusal -> assertThat(refusal.text()).contains("put IPv4 first in ipFamilies"));
  }

  @Test
  void aRevertClearsTheRejectionOfAService() {
    external("type: ClusterIP");
    edit("services: {external: {ipFamilies: [IPv6]}}");
    assertThat(runtime.refusals()).hasSize(1);
    edit("services: {external: {type: ClusterIP}}");
    assertThat(runtime.refusals()).isEmpty();
  }

  /**
   * Sets the fields of the external Service, checks that it has no others, and returns its spec.
   */
  private JsonNode external(String fields) {
    edit("services: {external: {" + fields + "}}");
    assertThat(runtime.refusals()).as(fields).isEmpty();
    JsonNode wanted = Serialization.unmarshal("spec: {" + fields + "}", JsonNode.class).get("spec");
    JsonNode found =
        client
            .getKubernetesSerialization()
            .convertValue(service("external").getSpec(), JsonNode.class);
    assertThat(found.properties()).containsAll(wanted.properties());
    for (String field : List.of("loadBalancerClass", "loadBalancerSourceRanges")) {
      assertThat(found.has(field)).as("%s with %s", field, fields).isEqualTo(wanted.has(field));
    }
    for (String field : List.of("externalTrafficPolicy", "internalTrafficPolicy")) {
      assertThat(found.path(field).asText("Cluster"))
          .isEqualTo(wanted.path(field).asText("Cluster"));
    }
    return found;
  }
}
