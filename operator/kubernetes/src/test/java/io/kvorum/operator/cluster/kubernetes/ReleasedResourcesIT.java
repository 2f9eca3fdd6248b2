package io.kvorum.operator.cluster.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.apiextensions.v1.CustomResourceDefinition;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.operator.cluster.observe.Observation;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.fields.FieldChange;
import io.kvorum.operator.fields.FieldChanges;
import io.kvorum.operator.release.Release;
import io.kvorum.operator.shared.kubernetes.ApiServerFixture;
import io.kvorum.operator.shared.kubernetes.RawResources;
import io.kvorum.operator.shared.runtime.Owners;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Upgrades from each release on a real API server. */
class ReleasedResourcesIT extends ApiServerFixture {
  /** The releases accepted these values, which an update can no longer introduce. */
  private static final String UNSAFE =
      """
      version: 0.1.0
      storage: {size: 1Gi}
      config: {log-level: loud, quota-backend-bytes: "1", max-txn-ops: many}
      heartbeatInterval: 1s
      autoCompaction: {mode: Revision, retention: 1d}
      podTemplate: {labels: {"a b": c}}
      backup: {bytesPerSecond: fast}
      """;

  /** The released CRDs get their own API group, so that other tests keep the current ones. */
  @ParameterizedTest
  @MethodSource("io.kvorum.operator.release.Release#all")
  void itsResourcesCanStillBeUpdatedAndRestored(Release release) throws IOException {
    String group = namespace + ".kvorum.example";
    List<FieldChange> changes = FieldChanges.all();
    // The API server delays each creation for two seconds while a CRD is new.
    release.crds().forEach(crd -> install(crd, group));
    for (ObjectNode crd : release.crds()) {
      String kind = crd.at("/spec/names/kind").asText();
      Set<JsonNode> specs = new LinkedHashSet<>();
      changes.stream()
          .filter(change -> change.kind().equals(kind) && change.verb() == FieldChange.Verb.CHANGE)
          .forEach(change ->
              specs.add(
                  knownFields(
                      change.before(),
                      crd.at("/spec/versions/0/schema/openAPIV3Schema/properties/spec"))));
      RawResources resources = new RawResources(client, group, namespace, kind);
      CustomResourceDefinition installed = install(crd, group);
      try {
        List<ObjectNode> stored = new ArrayList<>();
        specs.forEach(spec -> RawResources.rejection(() -> stored.add(resources.create(spec))));
        assertThat(stored).as(kind).hasSizeGreaterThan(specs.size() / 2);
        if (kind.equals("KvorumCluster")) {
          stored.add(resources.create(Serialization.unmarshal(UNSAFE, JsonNode.class)));
        }
        // A marker rule shows when the API server has switched to the new schema.
        ObjectNode current = Release.current(crd);
        current
            .withObject("/spec/versions/0/schema/openAPIV3Schema")
            .withArrayProperty("x-kubernetes-validations")
            .addObject()
            .put("rule", "self.metadata.generateName != 'marker-'");
        install(current, group);
        ObjectNode probe = stored.getFirst().deepCopy();
        probe.withObject("/metadata").put("generateName", "marker-");
        await(() -> RawResources.rejection(() -> resources.tryUpdate(probe)).isPresent());
        stored.forEach(object -> assertUsable(resources, object));
      } finally {
        client.resource(installed).delete();
      }
    }
  }

  private static void assertUsable(RawResources resources, ObjectNode object) {
    assertThat(
            RawResources.rejection(() -> {
              resources.create(object.get("spec"));
              object.putObject("status");
              ObjectNode edited = resources.updateStatus(object);
              edited.withObject("/metadata/labels").put("edited", "true");
              if (resources.kind().equals("KvorumCluster")) {
                edited
                    .withObject("/spec")
                    .put("replicas", 7)
                    .withObject("/config")
                    .put("max-wals", "9");
              }
              resources.tryUpdate(edited);
            }))
        .as("%s", object.get("spec"))
        .isEmpty();
  }

  private static JsonNode knownFields(JsonNode value, JsonNode schema) {
    if (!schema.has("properties")) {
      return value;
    }
    ObjectNode known = JsonNodeFactory.instance.objectNode();
    schema
        .get("properties")
        .forEachEntry((name, field) -> {
          if (value.has(name)) {
            known.set(name, knownFields(value.get(name), field));
          }
        });
    return known;
  }

  private static CustomResourceDefinition install(ObjectNode crd, String group) {
    ObjectNode moved = crd.deepCopy();
    moved.putObject("metadata").put("name", crd.at("/spec/names/plural").asText() + "." + group);
    moved
        .withObject("/spec")
        .put("group", group)
        .withObject("/names")
        .remove(List.of("shortNames", "categories"));
    CustomResourceDefinition installed =
        client
            .resource(Serialization.unmarshal(moved.toString(), CustomResourceDefinition.class))
            .serverSideApply();
    await(() ->
        client.raw(
                "/apis/"
                    + group
                    + "/"
                    + Api.VERSION
                    + "/"
                    + installed.getSpec().getNames().getPlural())
            != null);
    return installed;
  }

  @ParameterizedTest
  @MethodSource("io.kvorum.operator.release.Release#supported")
  void theRuntimeFindsItsPodsUpToDate(Release release) throws IOException {
    for (Release.Member recorded : release.members()) {
      cluster();
      client.resources(KvorumCluster.class).inNamespace(namespace).withName("kv").delete();
      client
          .resource(
              "apiVersion: kvorum.io/v1alpha1\nkind: KvorumCluster\nmetadata: {name: kv}\nspec: "
                  + recorded.spec())
          .inNamespace(namespace)
          .create();
      create(MEMBER, 0);
      await(
          () -> client.serviceAccounts().inNamespace(namespace).withName("default").get() != null);
      Pod released =
          client
              .resource(
                  recorded
                      .pod()
                      .edit()
                      .editMetadata()
                      .withNamespace(namespace)
                      .withOwnerReferences(Owners.controlledBy(member()))
                      .endMetadata()
                      .build())
              .create();
      pass();
      Observation seen = runtime.surroundings();
      assertThat(seen.pods())
          .as(recorded.name())
          .singleElement()
          .satisfies(pod -> {
            assertThat(pod.uid()).isEqualTo(released.getMetadata().getUid());
            assertThat(pod.templateHash()).isEqualTo(seen.facts().templateHash());
          });
      client.resources(KvorumCluster.class).inNamespace(namespace).withName("kv").delete();
    }
  }
}
