package io.kvorum.operator.cluster.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.operator.cluster.Planner;
import io.kvorum.operator.cluster.kubernetes.operation.SignedRequests;
import io.kvorum.operator.cluster.observe.Observation;
import io.kvorum.operator.cluster.plan.Situation;
import io.kvorum.operator.cluster.status.StatusWriter;
import io.kvorum.operator.console.Caller;
import io.kvorum.operator.console.kubernetes.KubernetesClusterSource;
import io.kvorum.operator.crd.KvorumOperation;
import io.kvorum.operator.crd.KvorumOperationSpecBuilder;
import io.kvorum.operator.shared.keys.ClusterKeys;
import io.kvorum.operator.shared.kubernetes.ApiServerFixture;
import io.kvorum.operator.shared.kubernetes.FreshCaches;
import io.kvorum.operator.shared.kubernetes.Installation;
import io.kvorum.operator.shared.kubernetes.RefusalTracker;
import io.kvorum.operator.shared.kubernetes.Writes;
import io.kvorum.operator.shared.objects.ClusterRef;
import io.kvorum.operator.shared.objects.Defaults;
import io.kvorum.operator.shared.objects.Names;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Clock;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What users write into labels, annotations and statuses, on a real API server. */
public class UntrustedInputsIT extends ApiServerFixture {
  /** Returns every key of the documented list, with a value that none of them expects. */
  static Map<String, String> garbledKeys() throws IOException {
    Map<String, String> keys = new TreeMap<>();
    Pattern.compile("`(kvorum\\.io/[a-z-]+)`")
        .matcher(Files.readString(Path.of("../../docs/internals/operator-inputs.md")))
        .results()
        .forEach(found -> keys.put(found.group(1), "garbled"));
    assertThat(keys).hasSizeGreaterThan(60);
    return keys;
  }

  public static void annotate(HasMetadata object, Map<String, String> annotations) {
    client
        .resource(object)
        .patch(
            PatchContext.of(PatchType.JSON_MERGE),
            Serialization.asJson(Map.of("metadata", Map.of("annotations", annotations))));
  }

  /** Creates an object with the labels and the owner of the original, and all keys garbled. */
  public static <T extends HasMetadata> T lookAlike(T original, Map<String, String> labels)
      throws IOException {
    T copy = Serialization.clone(original);
    copy.setMetadata(
        new ObjectMetaBuilder()
            .withNamespace(original.getMetadata().getNamespace())
            .withGenerateName("look-alike-")
            .withOwnerReferences(original.getMetadata().getOwnerReferences())
            .addToLabels(original.getMetadata().getLabels())
            .addToLabels(labels)
            .addToAnnotations(garbledKeys())
            .build());
    return client.resource(copy).create();
  }

  private Observation reconcile() {
    Observation seen = runtime.surroundings();
    runtime.applyBase(seen);
    assertThat(StatusWriter.status(seen, new Planner().plan(seen)).conditions()).isNotEmpty();
    return seen;
  }

  private List<HasMetadata> secretsAndClaims() {
    List<HasMetadata> all =
        new ArrayList<>(client.secrets().inNamespace(namespace).list().getItems());
    all.addAll(client.persistentVolumeClaims().inNamespace(namespace).list().getItems());
    return all;
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          KvorumBackup         | clusterRef: kv                                                 | phase: Verified
          KvorumBackupSchedule | clusterRef: kv, schedule: '0 0 * * *', retention: {keepLast: 1} | runs: 7
          KvorumOperation      | clusterRef: kv, compact: {}                                    | phase: Running
          KvorumUser           | clusterRef: kv, permissions: [{prefix: a/, access: Read}]                | username: root
          KvorumCluster        | version: 0.8.0, storage: {size: 1Gi}                           | clusterID: c1
          """)
  void aStatusCannotBeWrittenThroughTheResource(String kind, String spec, String status) {
    String yaml =
        "apiVersion: kvorum.io/v1alpha1\nkind: %s\nmetadata: {name: x}\nspec: {%s}\nstatus: {%s}"
            .formatted(kind, spec, status);
    var resources =
        client.genericKubernetesResources("kvorum.io/v1alpha1", kind).inNamespace(namespace);
    var resource =
        resources.resource(Serialization.unmarshal(yaml, GenericKubernetesResource.class));
    var plain = Serialization.unmarshal(yaml, GenericKubernetesResource.class);
    plain.getAdditionalProperties().remove("status");
    plain.getMetadata().setName("plain");
    Object initial = resources.resource(plain).create().getAdditionalProperties().get("status");
    assertThat(resource.create().getAdditionalProperties().get("status")).isEqualTo(initial);
    assertThat(resource.update().getAdditionalProperties().get("status")).isEqualTo(initial);
  }

  @Test
  void garbledAnnotationsOnTheClustersOwnObjectsStopNoReconcile() throws IOException {
    pass();
    start();
    reconcile();
    String ca = fingerprint(Names.authority("kv", Names.Plane.CLIENT));
    List<HasMetadata> objects = secretsAndClaims();
    objects.addAll(List.of(runtime.surroundings().cluster(), member(), pod(), operation("o", "a")));
    client.resource(objects.getLast()).create();
    for (HasMetadata object : objects) {
      annotate(object, garbledKeys());
    }

    reconcile();
    Observation seen = reconcile();

    assertThat(seen.pods()).hasSize(1);
    assertThat(seen.inventory().recordedClusterId()).isZero();
    assertThat(fingerprint(Names.authority("kv", Names.Plane.CLIENT))).isEqualTo(ca);
    assertThat(seen.operations()).as("it looks like a restored operation").isEmpty();
    assertThat(runtime.requester(read("o"))).isEmpty();
  }

  @Test
  void lookAlikesWithOurLabelsAndOwnersAreNeitherBelievedNorDeleted() throws IOException {
    pass();
    start();
    Observation before = reconcile();
    List<HasMetadata> copies = new ArrayList<>();
    for (HasMetadata original : secretsAndClaims()) {
      copies.add(lookAlike(original, Map.of()));
    }
    copies.add(lookAlike(member(), Map.of()));
    copies.add(lookAlike(pod(), Map.of()));
    Pod inspection = lookAlike(pod(), Map.of(ClusterKeys.INSPECTION.name(), "kv"));
    copies.add(inspection);

    reconcile();
    Observation seen = reconcile();

    assertThat(seen.members()).hasSize(1);
    assertThat(seen.pods())
        .extracting(Observation.PodState::uid)
        .containsExactly(pod().getMetadata().getUid());
    assertThat(seen.inventory().volumes()).hasSameSizeAs(before.inventory().volumes());
    assertThat(new Situation(seen).member(MEMBER).orElseThrow().claim().orElseThrow().name())
        .isEqualTo(member().getSpec().volumeClaimName());
    Inspections inspections =
        new Inspections(
            client, new Writes(client, new RefusalTracker(Clock.systemUTC())), Clock.systemUTC());
    inspections.reports(seen.cluster(), List.of());
    assertThat(inspections.seen()).isEmpty();
    assertThat(copies)
        .allSatisfy(
            copy -> assertThat(client.resource(copy).get().isMarkedForDeletion()).isFalse());
  }

  private Installation installation() {
    return new Installation(
        client,
        new FreshCaches(client),
        new Defaults("kvorum/kvorum", "cluster.local"),
        Clock.systemUTC(),
        new SecureRandom(),
        "it",
        () -> true,
        namespace);
  }

  private KvorumOperation operation(String name, String requester) {
    return Serialization.unmarshal(
        """
        apiVersion: kvorum.io/v1alpha1
        kind: KvorumOperation
        metadata: {name: %s, namespace: %s, annotations: {kvorum.io/requested-by: %s}}
        spec: {clusterRef: kv, compact: {}}
        """
            .formatted(name, namespace, requester),
        KvorumOperation.class);
  }

  private KvorumOperation read(String name) {
    return client.resources(KvorumOperation.class).inNamespace(namespace).withName(name).get();
  }

  @Test
  void onlyTheConsolesSignatureProvesWhoRequestedAnOperation() {
    KubernetesRuntime otherReplica =
        new KubernetesRuntime(installation(), new ClusterRef(namespace, "kv"));
    new KubernetesClusterSource(installation())
        .create(
            new ClusterRef(namespace, "kv"),
            operation("signed", "x"),
            new Caller("alice", "", List.of(), Map.of()));
    KvorumOperation signed = read("signed");
    assertThat(otherReplica.requester(signed)).isEqualTo("alice");

    assertThat(otherReplica.requester(client.resource(operation("plain", "alice")).create()))
        .isEmpty();
    KvorumOperation copy = operation("copy", "alice");
    copy.getMetadata().setAnnotations(signed.getMetadata().getAnnotations());
    assertThat(otherReplica.requester(client.resource(copy).create())).isEmpty();

    annotate(signed, Map.of(ClusterKeys.REQUESTED_BY.name(), "bob"));
    assertThat(otherReplica.requester(read("signed"))).as("another person").isEmpty();

    client.resource(signed).delete();
    copy.getMetadata().setName("signed");
    copy.setSpec(KvorumOperationSpecBuilder.builder(copy.getSpec()).clusterRef("other").build());
    assertThat(otherReplica.requester(client.resource(copy).create())).as("another spec").isEmpty();

    KvorumOperation later = Serialization.clone(signed);
    Instant created = Instant.parse(signed.getMetadata().getCreationTimestamp());
    later.getMetadata().setCreationTimestamp(created.plusSeconds(31).toString());
    assertThat(otherReplica.requester(later)).as("a later copy").isEmpty();

    client.secrets().inNamespace(namespace).withName(SignedRequests.SECRET).delete();
    assertThat(otherReplica.requester(signed)).as("without the key").isEmpty();
  }
}
