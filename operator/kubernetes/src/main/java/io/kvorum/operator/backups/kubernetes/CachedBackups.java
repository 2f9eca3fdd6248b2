package io.kvorum.operator.backups.kubernetes;

import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import com.fasterxml.jackson.databind.util.StdConverter;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.kvorum.operator.backups.catalog.StoredStatus;
import io.kvorum.operator.crd.KvorumBackup;
import io.kvorum.operator.crd.KvorumBackupStatus;
import io.kvorum.operator.crd.KvorumBackupStatusBuilder;
import io.kvorum.operator.crd.KvorumResource;
import io.kvorum.operator.shared.keys.BackupKeys;
import io.kvorum.operator.shared.kubernetes.ReducedObjects;
import io.kvorum.operator.shared.kubernetes.SharedParts;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Shrinks each finished KvorumBackup while it is parsed. The status stays whole, because it is
 * written back. The annotations do not, so only a patch may change them.
 */
public final class CachedBackups extends StdConverter<KvorumBackup, KvorumBackup> {
  private final SharedParts parts = new SharedParts(_ -> {});

  /** Each new resource computes the names of its kind again, but a copy shares them. */
  private final KvorumBackup blank = new KvorumBackup();

  @JsonDeserialize(converter = CachedBackups.class)
  private interface Shrunk {}

  /** Returns the serialization for the informers of the reconcilers' own kinds. */
  public static KubernetesSerialization serialization() {
    return ReducedObjects.ofReconciledObjects(Shrunk.class);
  }

  @Override
  public KvorumBackup convert(KvorumBackup backup) {
    ObjectMeta about = backup.getMetadata();
    Map<String, String> annotations = new HashMap<>(about.getAnnotations());
    annotations.remove(BackupKeys.DELTA_INDEX.name());
    KvorumBackupStatus status = backup.known();
    if (!status.phase().isFinal() || backup.hasUnknownParts()) {
      about.setAnnotations(annotations);
      return backup;
    }
    annotations.computeIfPresent(
        BackupKeys.STORED_STATUS.name(), (_, text) -> StoredStatus.digest(text));
    about.setAnnotations(Map.copyOf(annotations));
    about.setLabels(parts.shared(Map.copyOf(about.getLabels())));
    about.setFinalizers(new ArrayList<>(about.getFinalizers()));
    about.setOwnerReferences(List.copyOf(about.getOwnerReferences()));
    about.setManagedFields(List.of());
    about.setAdditionalProperties(Map.of());
    var shared = KvorumBackupStatusBuilder.builder(status);
    Optional.ofNullable(status.destination()).map(parts::shared).ifPresent(shared::destination);
    KvorumBackup small = KvorumResource.withStatus(blank, shared.build());
    small.setMetadata(about);
    small.setSpec(parts.shared(backup.getSpec()));
    return small;
  }
}
