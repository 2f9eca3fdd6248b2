package io.kvorum.operator.cluster.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.ConfigMapBuilder;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.operator.cluster.kubernetes.operation.OperationAdmission;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumOperation;
import io.kvorum.operator.crd.KvorumOperationStatus;
import io.kvorum.operator.crd.KvorumOperationStatus.Phase;
import io.kvorum.operator.crd.KvorumOperationStatusBuilder;
import io.kvorum.operator.crd.KvorumResource;
import io.kvorum.operator.shared.kubernetes.ApiServerFixture;
import io.kvorum.operator.shared.kubernetes.Dependents;
import java.time.Clock;
import java.time.Duration;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.Test;

/** Applies the same operation again, as deployment tools and scripts do. */
class RepeatedOperationsIT extends ApiServerFixture {
  private static final KvorumOperationStatus LONG_AGO =
      KvorumOperationStatusBuilder.builder()
          .observedGeneration(1L)
          .phase(Phase.SUCCEEDED)
          .finishedAt("2020-01-01T00:00:00Z")
          .build();

  private KvorumOperation sync(String manager, String task) {
    String yaml = "metadata: {name: o, namespace: %s}\nspec: {clusterRef: kv, %s}";
    return client
        .resource(Serialization.unmarshal(yaml.formatted(namespace, task), KvorumOperation.class))
        .fieldManager(manager)
        .serverSideApply();
  }

  /** Returns the operation after OperationAdmission has come to rest, or null if it is deleted. */
  private KvorumOperation admit(KvorumOperation operation) {
    for (int pass = 0; pass < 4; pass++) {
      new OperationAdmission(client, Clock.systemUTC(), new Dependents(), "test")
          .reconcile(operation, null);
    }
    return client.resource(operation).get();
  }

  private void run() {
    KvorumOperation seen = runtime.surroundings().operations().getFirst();
    runtime.writeOperation(KvorumResource.withStatus(seen, LONG_AGO));
  }

  @Test
  void anAppliedOperationIsKeptAndRunsAgainAfterItsDeletion() {
    KvorumOperation first = sync("kubectl", "restart: {}");
    run();
    assertThat(admit(first)).isNotNull();
    client.resource(first).delete();
    assertThat(admit(sync("kubectl", "restart: {}")).known().phase()).isEqualTo(Phase.PENDING);
    assertThat(runtime().surroundings().operations()).hasSize(1);
  }

  @Test
  void aSyncThatFindsAnOperationExpiredRunsNothingAndSaysSo() {
    String task = "restart: {}, ttlSecondsAfterFinished: 60";
    KvorumOperation first = sync("kubectl", task);
    run();
    assertThat(admit(first)).isNull();
    KvorumOperation second = sync("kubectl", task);
    assertThat(runtime().surroundings().operations()).isEmpty();
    KvorumOperationStatus status = admit(second).known();
    assertThat(status.phase()).isEqualTo(Phase.SUCCEEDED);
    assertThat(status.step()).isEqualTo("Skipped");
    assertThat(status.message()).contains("give it a new name");
    assertThat(client.events().v1().events().inNamespace(namespace).list().getItems())
        .filteredOn(event -> event.getReason().equals("OperationSkipped"))
        .map(event -> event.getRegarding().getUid())
        .containsExactly(second.getMetadata().getUid());
  }

  @Test
  void oneThatAnEarlierReleaseFinishedIsRecordedBeforeItExpires() {
    String task = "compact: {}, ttlSecondsAfterFinished: 60";
    KvorumOperation first = sync("kustomize-controller", task);
    client.resource(KvorumResource.withStatus(first, LONG_AGO)).updateStatus();
    assertThat(admit(first)).isNull();

    sync("kustomize-controller", task);
    assertThat(runtime.surroundings().operations()).isEmpty();
  }

  @Test
  void theRecordOfARestoreOutlivesItsClusterAsTheVolumesDo() {
    var history = client.configMaps().inNamespace(namespace).withName("kv-operation-history");
    BiConsumer<String, String> finish =
        (manager, task) -> {
          KvorumOperation operation = sync(manager, task);
          client.resource(KvorumResource.withStatus(operation, LONG_AGO)).updateStatus();
          client.resource(admit(operation)).delete();
        };
    patchSpec("{\"storage\": {\"retention\": {\"whenDeleted\": \"Delete\"}}}");
    finish.accept("helm", "restart: {}");
    assertThat(history.get().getMetadata().getOwnerReferences()).hasSize(1);

    finish.accept("helm", "recoverQuorum: {acknowledgeDataLoss: true}");
    assertThat(history.get().getMetadata().getOwnerReferences()).isEmpty();

    finish.accept("helm", "compact: {}");
    assertThat(history.get().getMetadata().getOwnerReferences()).isEmpty();
  }

  @Test
  void theRecordOfAnyManifestOutlivesAClusterWhoseVolumesAreRetained() {
    sync("helm", "compact: {}");
    run();
    var history = client.configMaps().inNamespace(namespace).withName("kv-operation-history");
    assertThat(history.get().getMetadata().getOwnerReferences()).isEmpty();
  }

  private void patchSpec(String json) {
    client
        .resources(KvorumCluster.class)
        .inNamespace(namespace)
        .withName("kv")
        .patch(PatchContext.of(PatchType.JSON_MERGE), "{\"spec\": " + json + "}");
  }

  @Test
  void deploymentToolsSeeThatItsClusterIsMisspelled() {
    String yaml = "metadata: {name: o, namespace: %s}\nspec: {clusterRef: vk, restart: {}}";
    KvorumOperation operation =
        client
            .resource(Serialization.unmarshal(yaml.formatted(namespace), KvorumOperation.class))
            .create();
    Clock later = Clock.offset(Clock.systemUTC(), Duration.ofMinutes(1));
    new OperationAdmission(client, later, new Dependents(), "test").reconcile(operation, null);

    assertThat(client.resource(operation).get().known().conditions())
        .map(one -> one.type() + "=" + one.status())
        .containsExactly("Ready=FALSE", "Stalled=TRUE");
  }

  @Test
  void aScriptMayReuseTheNameOfAHarmlessOperation() {
    KvorumOperation first = sync("kubectl", "defragment: {}");
    run();
    assertThat(admit(first)).isNull();

    assertThat(admit(sync("kubectl", "defragment: {}")).known().phase()).isEqualTo(Phase.PENDING);
    assertThat(runtime.surroundings().operations()).hasSize(1);
  }

  @Test
  void anOperationThatCannotBeRecordedRunsAndIsKept() {
    var foreign =
        new ConfigMapBuilder()
            .withNewMetadata()
            .withNamespace(namespace)
            .withName("kv-operation-history")
            .endMetadata()
            .build();
    client.resource(foreign).create();
    KvorumOperation first = sync("kubectl", "compact: {}, ttlSecondsAfterFinished: 60");
    run();
    assertThat(admit(first).known().phase()).isEqualTo(Phase.SUCCEEDED);
    assertThat(client.resource(foreign).get().getData()).isEmpty();
  }

  @Test
  void deploymentToolsSeeThatItIsUnobservedAndThenRejected() {
    KvorumOperation early = sync("helm", "recoverQuorum: {acknowledgeDataLoss: true}");
    assertThat(client.resource(early).get().known().observedGeneration()).isEqualTo(-1);
    client.resource(early).delete();
    early.getMetadata().setResourceVersion(null);
    early.getMetadata().setUid(null);
    early.getMetadata().setManagedFields(null);
    early.getMetadata().getLabels().put("velero.io/restore-name", "r");
    assertThat(
            admit(client.resource(early).fieldManager("helm").serverSideApply())
                .known()
                .conditions())
        .map(one -> one.type() + "=" + one.status())
        .containsExactly("Ready=FALSE", "Stalled=TRUE");
  }

  @Test
  void deploymentToolsSeeThatItHasSucceeded() {
    KvorumOperation created = sync("kubectl", "restart: {}");
    run();
    assertThat(client.resource(created).get().known().phase()).isEqualTo(Phase.SUCCEEDED);
    assertThat(client.resource(created).get().known().conditions())
        .map(one -> one.type() + "=" + one.status())
        .containsExactly("Ready=TRUE");
  }
}
