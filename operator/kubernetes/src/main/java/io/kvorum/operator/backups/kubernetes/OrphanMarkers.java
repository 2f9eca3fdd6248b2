package io.kvorum.operator.backups.kubernetes;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.fabric8.kubernetes.api.model.apps.ControllerRevision;
import io.fabric8.kubernetes.api.model.apps.ControllerRevisionBuilder;
import io.fabric8.kubernetes.api.model.runtime.RawExtension;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumBackupSpec.DeletionPolicy;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.shared.keys.BackupKeys;
import io.kvorum.operator.shared.kubernetes.Writes;
import io.kvorum.operator.shared.objects.KubernetesJson;
import io.kvorum.operator.shared.objects.Names;
import io.kvorum.operator.shared.runtime.Owners;
import java.net.HttpURLConnection;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Tells whether a KvorumBackup was deleted with {@code --cascade=orphan}, and keeps the settings of
 * its Jobs for the time after its cluster.
 *
 * <p>The garbage collector removes the finalizer {@code orphan} within moments, possibly while the
 * operator is down. The only lasting trace is that dependents lose their owner reference. So each
 * backup owns a marker. The marker is a ControllerRevision, the kind that Kubernetes offers for a
 * controller's bookkeeping.
 */
final class OrphanMarkers {
  private final KubernetesClient client;
  private final Writes writes;

  OrphanMarkers(KubernetesClient client, Writes writes) {
    this.client = client;
    this.writes = writes;
  }

  /** Creates the marker, in place of one that an earlier backup of the same name has left. */
  void ensure(KvorumBackup backup, Supplier<Optional<KvorumCluster>> cluster) {
    Optional<ControllerRevision> found = find(backup);
    if (found.filter(marker -> isFor(backup, marker)).isEmpty()) {
      found.ifPresent(this::delete);
      ControllerRevision marker = marker(backup);
      cluster
          .get()
          .map(StandIn::jobSettings)
          .ifPresent(settings ->
              marker
                  .getMetadata()
                  .getAnnotations()
                  .put(BackupKeys.JOB_SETTINGS.name(), settings.toString()));
      writes.createOnce(marker);
    }
  }

  /** Returns the {@link StandIn#jobSettings} at the time of the backup, or an empty object. */
  ObjectNode jobSettings(KvorumBackup backup) {
    String text =
        find(backup)
            .filter(marker -> isFor(backup, marker))
            .map(
                marker -> marker.getMetadata().getAnnotations().get(BackupKeys.JOB_SETTINGS.name()))
            .orElse("{}");
    try {
      if (KubernetesJson.mapper().readTree(text) instanceof ObjectNode settings) {
        return settings;
      }
    } catch (JsonProcessingException garbled) {
      // The Jobs then get the operator's defaults, like those of a backup without a marker.
    }
    return KubernetesJson.mapper().createObjectNode();
  }

  boolean isOrphaned(KvorumBackup backup) {
    return backup.getSpec().deletionPolicy() == DeletionPolicy.DELETE
        && (backup.getMetadata().getFinalizers().contains("orphan")
            || orphanedMarker(backup).isPresent());
  }

  /** Deletes the marker of an orphaned backup, which the garbage collector leaves behind. */
  void release(KvorumBackup backup) {
    find(backup).ifPresent(this::delete);
  }

  private Optional<ControllerRevision> orphanedMarker(KvorumBackup backup) {
    return find(backup).filter(marker -> isFor(backup, marker) && !Owners.isOwner(backup, marker));
  }

  private Optional<ControllerRevision> find(KvorumBackup backup) {
    ControllerRevision wanted = marker(backup);
    try {
      return Optional.ofNullable(client.resource(wanted).get())
          .filter(found -> BackupKeys.BACKUP_UID.isOn(found));
    } catch (KubernetesClientException e) {
      if (e.getCode() != HttpURLConnection.HTTP_FORBIDDEN) {
        throw e;
      }
      // The operator's roles lack this permission, so it has created no markers.
      return Optional.empty();
    }
  }

  private void delete(ControllerRevision marker) {
    writes.noting(marker, () -> client.resource(marker).delete());
  }

  private static boolean isFor(KvorumBackup backup, ControllerRevision marker) {
    return backup
        .getMetadata()
        .getUid()
        .equals(marker.getMetadata().getAnnotations().get(BackupKeys.BACKUP_UID.name()));
  }

  private static ControllerRevision marker(KvorumBackup backup) {
    return new ControllerRevisionBuilder()
        .withNewMetadata()
        .withName("kvorumbackup-" + backup.getMetadata().getName())
        .withNamespace(backup.getMetadata().getNamespace())
        .addToLabels(BackupKeys.BACKUP.name(), Names.label(backup.getMetadata().getName()))
        .addToAnnotations(BackupKeys.BACKUP_UID.name(), backup.getMetadata().getUid())
        .withOwnerReferences(Owners.controlledBy(backup))
        .endMetadata()
        .withData(new RawExtension(Map.of()))
        .withRevision(1L)
        .build();
  }
}
