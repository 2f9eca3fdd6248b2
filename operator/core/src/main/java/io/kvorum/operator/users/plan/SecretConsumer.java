package io.kvorum.operator.users.plan;

import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.ContainerStatus;
import io.fabric8.kubernetes.api.model.EnvVar;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Volume;
import io.fabric8.kubernetes.api.model.VolumeMount;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A running container that read credentials from a Secret when it started and cannot see newer
 * ones: the kubelet updates neither environment variables nor subPath mounts.
 */
public record SecretConsumer(String pod, Instant podCreatedAt, Instant startedAt) {
  /** The kubelet reads a Secret a moment before it starts the container. */
  private static final Duration START_DELAY = Duration.ofSeconds(10);

  /**
   * The consumers in a pod.
   *
   * @param keys the keys of the Secret that a rotation changes
   */
  public static List<SecretConsumer> in(Pod pod, String secret, Set<String> keys) {
    if (pod.getStatus() == null) {
      return List.of();
    }
    Set<String> volumes =
        pod.getSpec().getVolumes().stream()
            .filter(volume -> hasSecret(volume, secret))
            .map(Volume::getName)
            .collect(Collectors.toSet());
    Set<String> containers =
        Stream.concat(
                pod.getSpec().getInitContainers().stream(), pod.getSpec().getContainers().stream())
            .filter(container ->
                hasInEnvironment(container, secret, keys)
                    || container.getVolumeMounts().stream()
                        .anyMatch(one -> volumes.contains(one.getName()) && isSubPath(one)))
            .map(Container::getName)
            .collect(Collectors.toSet());
    return Stream.concat(
            pod.getStatus().getInitContainerStatuses().stream(),
            pod.getStatus().getContainerStatuses().stream())
        .filter(status -> containers.contains(status.getName()))
        .map(ContainerStatus::getState)
        .filter(state -> state != null && state.getRunning() != null)
        .map(state -> state.getRunning().getStartedAt())
        .filter(Objects::nonNull)
        .map(started ->
            new SecretConsumer(
                pod.getMetadata().getName(),
                Instant.parse(pod.getMetadata().getCreationTimestamp()),
                Instant.parse(started)))
        .toList();
  }

  /** Whether it may have read the Secret between these two moments. */
  boolean mayHaveRead(Instant from, Instant until) {
    // Kubernetes' timestamps have whole seconds.
    return podCreatedAt.isBefore(until.truncatedTo(ChronoUnit.SECONDS))
        && startedAt.isBefore(until.plus(START_DELAY))
        && !startedAt.isBefore(from.truncatedTo(ChronoUnit.SECONDS));
  }

  private static boolean hasInEnvironment(Container container, String secret, Set<String> keys) {
    return container.getEnvFrom().stream()
            .anyMatch(
                from -> from.getSecretRef() != null && secret.equals(from.getSecretRef().getName()))
        || container.getEnv().stream()
            .map(EnvVar::getValueFrom)
            .filter(from -> from != null && from.getSecretKeyRef() != null)
            .map(from -> from.getSecretKeyRef())
            .anyMatch(key -> secret.equals(key.getName()) && keys.contains(key.getKey()));
  }

  private static boolean hasSecret(Volume volume, String secret) {
    if (volume.getProjected() != null) {
      return volume.getProjected().getSources().stream()
          .anyMatch(one -> one.getSecret() != null && secret.equals(one.getSecret().getName()));
    }
    return volume.getSecret() != null && secret.equals(volume.getSecret().getSecretName());
  }

  private static boolean isSubPath(VolumeMount mount) {
    return Stream.of(mount.getSubPath(), mount.getSubPathExpr())
        .anyMatch(path -> path != null && !path.isEmpty());
  }
}
