package io.kvorum.operator.shared.objects;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.PodTemplate;
import io.kvorum.operator.crd.StorageSpec;
import io.kvorum.operator.shared.keys.ClusterKeys;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * The labels and annotations that the spec asks for on an object. Two annotations of the object
 * list their keys, so that a key which leaves the spec is removed and the keys of others stay. The
 * operator's own keys are ignored.
 */
public record SpecMetadata(Map<String, String> labels, Map<String, String> annotations) {
  public SpecMetadata {
    labels = UserMetadata.merge(labels, Map.of());
    labels.keySet().removeAll(Names.labels("").keySet());
    annotations = UserMetadata.merge(annotations, Map.of());
  }

  /** Returns the metadata of the members' PVCs. */
  public static SpecMetadata ofClaims(KvorumCluster cluster) {
    StorageSpec storage = cluster.getSpec().storage();
    return new SpecMetadata(storage.labels(), storage.annotations());
  }

  /** Returns the metadata of the members' pods. */
  public static SpecMetadata ofPods(KvorumCluster cluster) {
    PodTemplate template = cluster.getSpec().podTemplate();
    return new SpecMetadata(template.labels(), template.annotations());
  }

  /** Adds the metadata to an object that is about to be written, and returns that object. */
  public <T extends HasMetadata> T addTo(T object) {
    object.setMetadata(
        object.getMetadata().edit().addToLabels(labels).addToAnnotations(withKeyLists()).build());
    return object;
  }

  /** Returns the JSON merge patch that an existing object needs, or nothing if it is up to date. */
  public Optional<Map<String, Object>> patch(HasMetadata object) {
    return patch(object.getMetadata(), object.getMetadata(), labels, withKeyLists());
  }

  /**
   * Returns the patch that removes what server-side apply has left. A key stays there if another
   * field manager shares it, as the tool that has restored the object does.
   */
  public static Optional<Map<String, Object>> leftovers(
      ObjectMeta before, ObjectMeta wanted, ObjectMeta applied) {
    return patch(
        before,
        applied,
        retained(applied.getLabels(), wanted.getLabels()),
        retained(applied.getAnnotations(), wanted.getAnnotations()));
  }

  private static Map<String, String> retained(
      Map<String, String> found, Map<String, String> wanted) {
    Map<String, String> retained = new HashMap<>(found);
    retained.keySet().retainAll(wanted.keySet());
    return retained;
  }

  private static Optional<Map<String, Object>> patch(
      ObjectMeta before,
      ObjectMeta found,
      Map<String, String> wantedLabels,
      Map<String, String> wantedAnnotations) {
    String labelKeys =
        before.getAnnotations().getOrDefault(ClusterKeys.LABELS_FROM_SPEC.name(), "");
    String annotationKeys =
        before.getAnnotations().getOrDefault(ClusterKeys.ANNOTATIONS_FROM_SPEC.name(), "");
    Map<String, String> labels = changes(found.getLabels(), labelKeys, wantedLabels);
    Map<String, String> annotations =
        changes(
            found.getAnnotations(),
            String.join(
                ",",
                annotationKeys,
                ClusterKeys.LABELS_FROM_SPEC.name(),
                ClusterKeys.ANNOTATIONS_FROM_SPEC.name()),
            wantedAnnotations);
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

  private Map<String, String> withKeyLists() {
    Map<String, String> all = new LinkedHashMap<>(annotations);
    if (!annotations.isEmpty()) {
      all.put(
          ClusterKeys.ANNOTATIONS_FROM_SPEC.name(),
          ClusterKeys.ANNOTATIONS_FROM_SPEC.encode(List.copyOf(annotations.keySet())));
    }
    if (!labels.isEmpty()) {
      all.put(
          ClusterKeys.LABELS_FROM_SPEC.name(),
          ClusterKeys.LABELS_FROM_SPEC.encode(List.copyOf(labels.keySet())));
    }
    return all;
  }
}
