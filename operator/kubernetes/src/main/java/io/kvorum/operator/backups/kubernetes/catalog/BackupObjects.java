package io.kvorum.operator.backups.kubernetes.catalog;

import io.fabric8.kubernetes.api.model.ListOptionsBuilder;
import io.fabric8.kubernetes.api.model.Namespace;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import io.fabric8.kubernetes.client.utils.Serialization;
import io.kvorum.operator.backups.catalog.BackupAction;
import io.kvorum.operator.backups.catalog.Chains;
import io.kvorum.operator.backups.catalog.DeltaIndex;
import io.kvorum.operator.backups.catalog.StoredStatus;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumBackupSpec;
import io.kvorum.operator.crd.KvorumBackupSpec.DeletionPolicy;
import io.kvorum.operator.crd.KvorumBackupSpec.Type;
import io.kvorum.operator.shared.keys.BackupKeys;
import io.kvorum.operator.shared.keys.ClusterKeys;
import io.kvorum.operator.shared.kubernetes.Writes;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Makes, deletes and marks KvorumBackups. Nobody owns them: they outlive the cluster and the schedule that wanted them. */
public final class BackupObjects {
  private static final long PAGE = 100;

  private BackupObjects() {}

  /** One of that name that is there already is what was wanted. */
  public static void create(Writes writes, String namespace, BackupAction.CreateBackup wanted) {
    KvorumBackup backup = new KvorumBackup();
    backup.setMetadata(
        new ObjectMetaBuilder().withName(wanted.name()).withNamespace(namespace).withLabels(wanted.labels()).withFinalizers(Api.FINALIZER).build());
    backup.setSpec(wanted.spec());
    writes.createOnce(backup);
  }

  /** One that is gone, or is another of the same name, stays as it is. */
  public static void delete(KubernetesClient client, String namespace, BackupAction.DeleteBackup which) {
    KvorumBackup found = client.resources(KvorumBackup.class).inNamespace(namespace).withName(which.name()).get();
    if (found != null && found.getMetadata().getUid().equals(which.uid())) {
      Writes.deleted(client, found);
    }
  }

  /** Follows the steps of {@link DeltaReduction}. Each write names the version that was read, and a conflict ends the pass. */
  public static void record(KubernetesClient client, BackupAction.RecordDeltas step, List<KvorumBackup> all) {
    KvorumBackup base = client.resource(step.base()).get();
    if (base == null || !base.getMetadata().getResourceVersion().equals(step.base().getMetadata().getResourceVersion())) {
      return;
    }
    base = patch(client, base, "annotations", DeltaIndex.add(base, step.deltas(), Chains.builtOn(all)));
    step.deltas().forEach(delta -> Writes.deleteThis(client, patch(client, delta, "finalizers", List.of())));
    if (step.deltas().size() > 1) {
      // The cache need not hold the links of the deleted objects.
      patch(client, base, "annotations", DeltaIndex.add(base, List.of(), Chains.builtOn(all.stream().filter(Chains.among(step.deltas()).negate()).toList())));
    }
  }

  private static KvorumBackup patch(KubernetesClient client, KvorumBackup backup, String field, Object value) {
    String patch = Serialization.asJson(Map.of("metadata", Map.of("resourceVersion", backup.getMetadata().getResourceVersion(), field, value)));
    return client.resource(backup).patch(PatchContext.of(PatchType.JSON_MERGE), patch);
  }

  /** Searches the API server for a recorded delta, one page at a time. */
  public static Optional<KvorumBackup> recorded(KubernetesClient client, String namespace, String name) {
    String next = null;
    do {
      var page = client.resources(KvorumBackup.class).inNamespace(namespace).list(new ListOptionsBuilder().withLimit(PAGE).withContinue(next).build());
      Optional<KvorumBackup> found = DeltaIndex.recorded(name, page.getItems());
      if (found.isPresent()) {
        return found;
      }
      next = page.getMetadata().getContinue();
    } while (next != null && !next.isEmpty());
    return Optional.empty();
  }

  /** Returns an object for a recorded delta, which the operator treats like one that Velero has restored. Its data still goes with its chain. */
  private static KvorumBackup objectOf(KvorumBackup delta, String request) {
    String cluster = delta.getSpec().clusterRef();
    KvorumBackup object = new KvorumBackup();
    object.setMetadata(new ObjectMetaBuilder().withName(delta.getMetadata().getName()).withNamespace(delta.getMetadata().getNamespace())
        .addToLabels(ClusterKeys.CLUSTER.name(), cluster).addToLabels(delta.getMetadata().getLabels()).build());
    object.getMetadata().setAnnotations(Map.of(BackupKeys.STORED_STATUS.name(), StoredStatus.update(object, delta.known()).orElseThrow(), BackupKeys.VERIFY.name(), request));
    object.setSpec(new KvorumBackupSpec(cluster, Type.DELTA, null, null, false, DeletionPolicy.RETAIN));
    return object;
  }

  /** Asks for a verification under this name. */
  public static void verify(KubernetesClient client, String namespace, String backup, String request) {
    if (client.resources(KvorumBackup.class).inNamespace(namespace).withName(backup).get() == null) {
      recorded(client, namespace, backup).ifPresent(delta -> client.resource(objectOf(delta, request)).create());
    }
    String patch = Serialization.asJson(Map.of("metadata", Map.of("annotations", Map.of(BackupKeys.VERIFY.name(), request))));
    client.resources(KvorumBackup.class).inNamespace(namespace).withName(backup).patch(PatchContext.of(PatchType.JSON_MERGE), patch);
  }

  /** Nothing can be made in it any more. */
  public static boolean namespaceEnds(KubernetesClient client, String namespace) {
    Namespace found = client.namespaces().withName(namespace).get();
    return found == null || found.getMetadata().getDeletionTimestamp() != null;
  }
}
