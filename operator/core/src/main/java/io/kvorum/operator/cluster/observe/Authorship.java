package io.kvorum.operator.cluster.observe;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.ManagedFieldsEntry;
import java.util.Objects;
import java.util.stream.Stream;

/** Tells from its field managers what kind of client has written a resource. */
public final class Authorship {
  private static final String LAST_APPLIED = "kubectl.kubernetes.io/last-applied-configuration";

  private Authorship() {}

  /** Whether the resource was applied from a manifest, which may be applied again at any time. */
  public static boolean isApplied(HasMetadata resource) {
    return isDeployed(resource)
        || resource.getMetadata().getAnnotations().containsKey(LAST_APPLIED)
        || managers(resource).anyMatch(Authorship::applies);
  }

  /** Whether a tool such as Flux, Argo CD or Helm has applied it, rather than a script. */
  public static boolean isDeployed(HasMetadata resource) {
    return resource.getMetadata().getAnnotations().containsKey("meta.helm.sh/release-name")
        || managers(resource)
            .anyMatch(entry ->
                name(entry).matches("helm.*|argocd.*")
                    || (applies(entry) && !name(entry).matches("kubectl.*|fabric8.*")));
  }

  private static Stream<ManagedFieldsEntry> managers(HasMetadata resource) {
    return resource.getMetadata().getManagedFields().stream()
        .filter(entry -> entry.getSubresource() == null);
  }

  private static boolean applies(ManagedFieldsEntry entry) {
    return "Apply".equals(entry.getOperation());
  }

  private static String name(ManagedFieldsEntry entry) {
    return Objects.requireNonNullElse(entry.getManager(), "");
  }
}
