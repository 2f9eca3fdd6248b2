package io.kvorum.operator.shared.objects;

import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumResource;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Says why the operator must not act on a resource of a later release, or on a version that is too
 * old. An unknown value reads as the default, which may be Delete, and an unknown field may be
 * meant to prevent a deletion.
 */
public final class Unsupported {
  private Unsupported() {}

  /** Describes a version that is too old. */
  public static String version(String version) {
    return "version %s is too old, because this operator needs %s or later"
        .formatted(version, MinorVersion.OLDEST_SUPPORTED);
  }

  /** Returns why the cluster's image must not run as an agent or a Job. */
  public static Optional<String> image(KvorumCluster cluster) {
    String advice =
        "; upgrade KvorumCluster %s as its condition SpecAccepted says"
            .formatted(cluster.getMetadata().getName());
    return Optional.of(cluster.acceptedVersion())
        .filter(MinorVersion::isTooOld)
        .map(old -> version(old) + advice);
  }

  /** Describes the unknown fields of the spec, and all unknown values. */
  public static Optional<String> in(KvorumResource<?, ?> resource) {
    return in(resource, ".*");
  }

  /** Describes those unknown fields that match the pattern, and all unknown values. */
  public static Optional<String> in(KvorumResource<?, ?> resource, String pattern) {
    // These parts of a cluster's status are only shown, and each reconcile computes them again.
    String shown = resource instanceof KvorumCluster ? "status.(phase|members.*)" : "";
    List<String> paths =
        Stream.concat(
                resource.unknownFields().stream().filter(path -> path.matches(pattern)),
                resource.unknownValues().stream().filter(path -> !path.matches(shown)))
            .toList();
    String text = "%s %s needs a later operator for %s; upgrade the operator, or remove that";
    return paths.isEmpty()
        ? Optional.empty()
        : Optional.of(
            text.formatted(
                resource.getKind(), resource.getMetadata().getName(), String.join(", ", paths)));
  }
}
