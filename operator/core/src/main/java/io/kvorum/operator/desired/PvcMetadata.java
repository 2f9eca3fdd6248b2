package io.kvorum.operator.desired;

import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.kvorum.operator.api.Api;
import io.kvorum.operator.api.KvorumCluster;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * The labels and annotations of {@code spec.storage} on a PVC. Two annotations of the PVC list the
 * keys that came from the spec. So a key that leaves the spec is removed, and others' keys stay.
 */
public final class PvcMetadata {
  private static final String LABEL_KEYS = Api.GROUP + "/labels-from-spec";
  private static final String ANNOTATION_KEYS = Api.GROUP + "/annotations-from-spec";

  private PvcMetadata() {}

  /** Adds them to a PVC that is about to be created, where provisioners can read them. */
  static PersistentVolumeClaim addTo(KvorumCluster cluster, PersistentVolumeClaim claim) {
    return claim
        .edit()
        .editMetadata()
        .addToLabels(labels(cluster))
        .addToAnnotations(annotations(cluster))
        .endMetadata()
        .build();
  }

  /** Returns the JSON merge patch that an existing PVC needs, or nothing if it is up to date. */
  public static Optional<Map<String, Object>> patch(
      KvorumCluster cluster, PersistentVolumeClaim claim) {
    ObjectMeta found = claim.getMetadata();
    String labelKeys = found.getAnnotations().getOrDefault(LABEL_KEYS, "");
    String annotationKeys = found.getAnnotations().getOrDefault(ANNOTATION_KEYS, "");
    Map<String, String> labels = changes(found.getLabels(), labelKeys, labels(cluster));
    Map<String, String> annotations =
        changes(
            found.getAnnotations(),
            String.join(",", annotationKeys, LABEL_KEYS, ANNOTATION_KEYS),
            annotations(cluster));
    return labels.isEmpty() && annotations.isEmpty()
        ? Optional.empty()
        : Optional.of(Map.of("metadata", Map.of("labels", labels, "annotations", annotations)));
  }

  /** Returns the entries that differ, with null for a key that is to be removed. */
  private static Map<String, String> changes(
      Map<String, String> found, String formerKeys, Map<String, String> wanted) {
    Map<String, String> changes = new HashMap<>();
    for (String key : formerKeys.split(",")) {
      changes.put(key, null);
    }
    changes.putAll(wanted);
    changes
        .entrySet()
        .removeIf(entry -> Objects.equals(found.get(entry.getKey()), entry.getValue()));
    return changes;
  }

  /** Leaves out the operator's own keys, among them {@link Names#INSTANCE}, which no PVC has. */
  private static Map<String, String> labels(KvorumCluster cluster) {
    Map<String, String> labels = UserMetadata.merge(cluster.getSpec().storage().labels(), Map.of());
    labels.keySet().removeAll(Names.labels(cluster.getMetadata().getName()).keySet());
    return labels;
  }

  private static Map<String, String> annotations(KvorumCluster cluster) {
    Map<String, String> user =
        UserMetadata.merge(cluster.getSpec().storage().annotations(), Map.of());
    Map<String, String> annotations = new LinkedHashMap<>(user);
    if (!user.isEmpty()) {
      annotations.put(ANNOTATION_KEYS, String.join(",", user.keySet()));
    }
    if (!labels(cluster).isEmpty()) {
      annotations.put(LABEL_KEYS, String.join(",", labels(cluster).keySet()));
    }
    return annotations;
  }
}
