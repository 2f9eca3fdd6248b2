package io.kvorum.operator.users.identity;

import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.kvorum.operator.shared.keys.InjectionKeys;
import io.kvorum.operator.shared.objects.ClusterRef;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * What a pod, or the template of its owner, asks a cluster for by its label and annotations.
 *
 * @param namespace of the pod
 * @param cluster that it asks
 * @param prefixes of keys that it wants to read and write
 * @param service name under which it registers, empty for none
 */
public record Declaration(
    String namespace, ClusterRef cluster, Set<String> prefixes, String service) {
  public Declaration {
    prefixes = Set.copyOf(prefixes);
  }

  /**
   * Of a pod in this namespace, or of a template that makes pods there; empty without the label.
   */
  public static Optional<Declaration> of(ObjectMeta about, String namespace) {
    String cluster =
        texts(about == null ? null : about.getLabels())
            .getOrDefault(InjectionKeys.INJECT.name(), "");
    if (cluster.isEmpty()) {
      return Optional.empty();
    }
    Map<String, String> annotations = texts(about.getAnnotations());
    String in = annotations.getOrDefault(InjectionKeys.INJECT_NAMESPACE.name(), "").strip();
    Set<String> prefixes =
        new TreeSet<>(
            InjectionKeys.PREFIXES
                .decode(annotations.getOrDefault(InjectionKeys.PREFIXES.name(), ""))
                .orElseThrow());
    return Optional.of(
        new Declaration(
            namespace,
            new ClusterRef(in.isEmpty() ? namespace : in, cluster),
            prefixes,
            annotations.getOrDefault(InjectionKeys.REGISTER.name(), "").strip()));
  }

  private static Map<String, String> texts(Map<String, String> map) {
    return map == null ? Map.of() : map;
  }
}
