package io.kvorum.operator.cluster.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.apiextensions.v1.JSONSchemaProps;
import io.fabric8.kubernetes.client.dsl.Resource;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.operator.backups.kubernetes.BackupReconciler;
import io.kvorum.operator.backups.kubernetes.BackupRuntime;
import io.kvorum.operator.backups.kubernetes.BackupRuntimeIT;
import io.kvorum.operator.backups.kubernetes.ScheduleReconciler;
import io.kvorum.operator.cluster.Planner;
import io.kvorum.operator.cluster.engine.ClusterEngine;
import io.kvorum.operator.cluster.kubernetes.operation.OperationAdmission;
import io.kvorum.operator.cluster.status.StatusWriter;
import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumBackupSchedule;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumOperation;
import io.kvorum.operator.crd.KvorumOperationStatus;
import io.kvorum.operator.crd.KvorumResource;
import io.kvorum.operator.shared.grpc.GrpcStoreAdmin;
import io.kvorum.operator.shared.grpc.StoreAccess;
import io.kvorum.operator.shared.kubernetes.ApiServerFixture;
import io.kvorum.operator.shared.kubernetes.CrdInstaller;
import io.kvorum.operator.shared.kubernetes.Dependents;
import io.kvorum.operator.shared.kubernetes.FreshCaches;
import io.kvorum.operator.shared.kubernetes.Installation;
import io.kvorum.operator.shared.objects.Defaults;
import java.security.SecureRandom;
import java.time.Clock;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** The installed CRDs accept fields and enum values that this operator does not know. */
class LaterReleaseIT extends ApiServerFixture {
  private static final List<Class<? extends KvorumResource<?, ?>>> KINDS =
      List.of(
          KvorumBackup.class,
          KvorumBackupSchedule.class,
          KvorumOperation.class,
          KvorumCluster.class);
  private static final PatchContext MERGE = PatchContext.of(PatchType.JSON_MERGE);

  @BeforeAll
  static void widenCrds() {
    for (var kind : KINDS) {
      var crd = CrdInstaller.bundled(kind);
      crd.getSpec()
          .getVersions()
          .getFirst()
          .getSchema()
          .getOpenAPIV3Schema()
          .getProperties()
          .values()
          .forEach(LaterReleaseIT::widen);
      client.resource(crd).forceConflicts().serverSideApply();
    }
  }

  private static void widen(JSONSchemaProps schema) {
    if (!schema.getEnum().isEmpty()) {
      schema.getEnum().add(TextNode.valueOf("Later"));
    }
    schema.getProperties().values().forEach(LaterReleaseIT::widen);
    if (!schema.getProperties().isEmpty()) {
      schema.getProperties().put("later", new JSONSchemaProps().edit().withType("integer").build());
    }
  }

  @AfterAll
  static void restoreCrds() {
    KINDS.forEach(
        kind -> client.resource(CrdInstaller.bundled(kind)).forceConflicts().serverSideApply());
  }

  @AfterEach
  void deleteCluster() {
    stored().delete();
  }

  private Resource<KvorumCluster> stored() {
    return client.resources(KvorumCluster.class).inNamespace(namespace).withName("kv");
  }

  private static String json(String yaml) {
    return Serialization.unmarshal(yaml, JsonNode.class).toString();
  }

  private void awaitLaterField() {
    await(() -> !stored().patch(MERGE, json("spec: {later: 1}")).unknownFields().isEmpty());
  }

  private <T extends HasMetadata> T createWith(Class<T> kind, String spec) {
    T resource =
        Serialization.unmarshal("metadata: {name: x}\nspec: {clusterRef: kv, " + spec + "}", kind);
    return client.resource(resource).inNamespace(namespace).create();
  }

  private KvorumCluster reconcile() {
    try (var store = new GrpcStoreAdmin(() -> StoreAccess.PLAIN, Clock.systemUTC())) {
      new ClusterEngine(
              runtime,
              store,
              new Planner()::plan,
              StatusWriter::status,
              ClusterEngine.Progress.NONE)
          .pass();
    }
    return stored().get();
  }

  @Test
  void unknownFieldsAreReportedAndSurviveAReconcile() {
    awaitLaterField();
    stored().subresource("status").patch(MERGE, json("status: {phase: Later, memory: {later: 2}}"));

    KvorumCluster cluster = reconcile();

    assertThat(cluster.known().condition("SpecAccepted").orElseThrow().message())
        .contains("spec.later");
    assertThat(Serialization.asJson(cluster)).contains("\"later\":1", "\"later\":2");
    assertThat(reconcile().getMetadata()).isEqualTo(reconcile().getMetadata());
  }

  @Test
  void anUnknownPolicyOrProcedureStopsAllChanges() {
    awaitLaterField();
    stored().patch(MERGE, json("spec: {storage: {retention: {whenRemoved: Later}}}"));
    stored().subresource("status").patch(MERGE, json("status: {currentAction: {type: Later}}"));

    KvorumCluster cluster = reconcile();

    assertThat(cluster.unknownValues())
        .containsExactly("spec.storage.retention.whenRemoved", "status.currentAction.type");
    assertThat(cluster.known().condition("Ready").orElseThrow().message())
        .contains(cluster.unknownValues());
    assertThat(client.services().inNamespace(namespace).list().getItems()).isEmpty();
    assertThat(reconcile().getMetadata()).isEqualTo(cluster.getMetadata());
  }

  @Test
  void backupsSchedulesAndOperationsAreNotCarriedOutInPart() {
    awaitLaterField();
    var backups =
        new BackupRuntime(
            new Installation(
                client,
                new FreshCaches(client),
                new Defaults("kvorum", "cluster.local"),
                Clock.systemUTC(),
                new SecureRandom(),
                "it"),
            new BackupRuntimeIT.FreshBackups());
    var backup = createWith(KvorumBackup.class, "deletionPolicy: Later");
    var schedule =
        createWith(
            KvorumBackupSchedule.class,
            "schedule: '* * * * *', retention: {keepLast: 1, later: 1}");
    var operation = createWith(KvorumOperation.class, "compact: {later: 1}");

    assertThat(new BackupReconciler(null, backups).cleanup(backup, null).isRemoveFinalizer())
        .isFalse();
    new ScheduleReconciler(null, backups, new Dependents()).reconcile(schedule, null);
    new OperationAdmission(client, Clock.systemUTC(), new Dependents(), "test")
        .reconcile(operation, null);

    assertThat(client.resource(backup).get().known().observedGeneration()).isEqualTo(-1);
    assertThat(client.resource(schedule).get().known().message()).contains("spec.retention.later");
    assertThat(client.resource(operation).get().getStatus().phase())
        .isEqualTo(KvorumOperationStatus.Phase.REJECTED);
    assertThat(client.events().v1().events().inNamespace(namespace).list().getItems())
        .filteredOn(event -> event.getReason().equals("UnknownFields"))
        .hasSize(2);
  }
}
