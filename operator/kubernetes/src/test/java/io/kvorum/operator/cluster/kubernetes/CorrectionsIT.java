package io.kvorum.operator.cluster.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.kvorum.operator.cluster.observe.Observation.ClaimState;
import io.kvorum.operator.cluster.observe.Successor;
import io.kvorum.operator.cluster.observe.Successor.Kind;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.shared.kubernetes.ApiServerFixture;
import org.junit.jupiter.api.Test;

/**
 * Mistakes in the spec that a real API server rejects stop no member, and an edit corrects them.
 */
class CorrectionsIT extends ApiServerFixture {
  private static final PatchContext MERGE = PatchContext.of(PatchType.JSON_MERGE);

  private void add(String kind, String spec) {
    client
        .resource("apiVersion: v1\nkind: %s\nmetadata: {name: few}\nspec: %s".formatted(kind, spec))
        .inNamespace(namespace)
        .create();
  }

  private void status(String json) {
    client
        .resources(KvorumCluster.class)
        .inNamespace(namespace)
        .withName("kv")
        .subresource("status")
        .patch(MERGE, "{\"status\": " + json + "}");
  }

  private String rejection(Kind kind) {
    runtime.surroundings();
    return runtime.rejection(new Successor(MEMBER, kind)).orElse("");
  }

  private ClaimState claim() {
    return runtime.surroundings().claims().getFirst();
  }

  @Test
  void aRefusedSizeHoldsAReplacementBackUntilItIsLowered() {
    start();
    add("LimitRange", "{limits: [{type: PersistentVolumeClaim, max: {storage: 100Gi}}]}");
    apply("storage: {size: 160Gi}");
    await(() -> rejection(Kind.MEMBER).contains("maximum storage usage"));
    assertThat(rejection(Kind.POD)).isEmpty();
    runtime.growClaim(MEMBER, 160L << 30);
    assertThat(claim().resizeProblem()).isPresent();

    apply("storage: {size: 1Gi}");
    assertThat(rejection(Kind.MEMBER)).isEmpty();
    assertThat(claim().resizeProblem()).isEmpty();
    assertThat(client.persistentVolumeClaims().inNamespace(namespace).list().getItems()).hasSize(1);
  }

  @Test
  void aSuccessorMayUseTheQuotaOfAVolumeThatIsDeletedFirst() {
    start();
    status("{\"nextMemberOrdinal\": 1}");
    add("ResourceQuota", "{hard: {pods: 1, persistentvolumeclaims: 1, requests.storage: 2Gi}}");
    await(() -> rejection(Kind.MEMBER_BESIDE_KEPT_VOLUME).contains("exceeded quota"));
    assertThat(rejection(Kind.MEMBER)).isEmpty();

    apply("storage: {size: 3Gi}");
    assertThat(rejection(Kind.MEMBER)).contains("requests.storage=3Gi");
  }

  @Test
  void aPolicyThatCameAfterThePodHoldsItsRestartAndItsReplacementBack() {
    start();
    add("LimitRange", "{limits: [{type: Container, max: {memory: 16Mi}}]}");
    await(() -> rejection(Kind.POD).contains("would reject the new pod"));
    assertThat(rejection(Kind.MEMBER)).contains("would reject the new pod");
  }

  @Test
  void aMistypedStorageClassHoldsAReplacementBack() {
    start();
    apply("storage: {size: 1Gi, storageClassName: mistyped}");
    assertThat(rejection(Kind.MEMBER)).contains("there is no StorageClass mistyped");
  }

  @Test
  void anExpansionThatTheDriverRulesOutIsCorrectedOrReverted() {
    var storageClass =
        client
            .resource(
                "apiVersion: storage.k8s.io/v1\nkind: StorageClass\nmetadata: {name: %s}\nprovisioner: disk.example\nallowVolumeExpansion: true"
                    .formatted(namespace))
            .create();
    String size = "storage: {storageClassName: " + namespace + ", size: %s}";
    apply(size.formatted("1Gi"));
    create(MEMBER, 0);
    PersistentVolumeClaim pvc =
        client.persistentVolumeClaims().inNamespace(namespace).withName(claim().name()).get();
    var volume =
        client
            .resource(
                """
                apiVersion: v1
                kind: PersistentVolume
                metadata: {name: %1$s}
                spec: {capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], storageClassName: %1$s, csi: {driver: disk.example, volumeHandle: a},
                  claimRef: {namespace: %1$s, name: %2$s}}
                """
                    .formatted(namespace, claim().name()))
            .create();
    await(() -> claim().bound());
    apply(size.formatted("160Gi"));
    await(() -> growsTo(160));
    client
        .resource(pvc)
        .subresource("status")
        .patch(
            MERGE,
            "{\"status\": {\"allocatedResourceStatuses\": {\"storage\":"
                + " \"ControllerResizeInfeasible\"}}}");

    apply(size.formatted("16Gi"));
    assertThat(claim().resizeProblem()).isPresent();
    assertThat(growsTo(16)).isTrue();
    apply(size.formatted("1Gi"));
    assertThat(claim().resizeProblem()).isEmpty();
    client.resource(volume).delete();
    client.resource(storageClass).delete();
  }

  private boolean growsTo(long gibibytes) {
    runtime.surroundings();
    runtime.growClaim(MEMBER, gibibytes << 30);
    return claim().requestedBytes() == gibibytes << 30;
  }

  @Test
  void aBootstrapCanBeCorrectedUntilItsFirstMemberMayHaveData() {
    status("{\"observedGeneration\": 1}");
    apply("bootstrap: {recovery: {backupRef: mistyped}}");
    apply("bootstrap: {recovery: {backupRef: nightly}}");

    status(
        "{\"currentAction\": {\"type\": \"Bootstrap\", \"member\": \"kv-0\", \"step\":"
            + " \"Create\"}}");
    assertThatThrownBy(() -> apply("bootstrap: {recovery: {backupRef: other}}"))
        .hasMessageContaining("bootstrap cannot be changed");

    status("{\"currentAction\": {\"target\": \"the hash of the source\"}}");
    apply("bootstrap: {recovery: {location: 's3://b/corrected'}}");
    status("{\"currentAction\": {\"step\": \"Start\"}}");
    assertThatThrownBy(() -> apply("bootstrap: {recovery: {backupRef: other}}"))
        .hasMessageContaining("bootstrap cannot be changed");
  }
}
