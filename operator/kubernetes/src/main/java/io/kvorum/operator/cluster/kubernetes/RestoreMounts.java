package io.kvorum.operator.cluster.kubernetes;

import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.api.model.Volume;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.kvorum.operator.shared.kubernetes.RefusalTracker;
import io.kvorum.operator.shared.runtime.RefusedException;
import io.kvorum.operator.shared.status.EventReason;
import io.kvorum.operator.shared.status.Refusal;
import java.util.Optional;

/**
 * Checks that what a restore in place mounts to read its backup exists. Its pod would otherwise
 * wait until the deadline, and its status would not say for which Secret.
 */
final class RestoreMounts {
  private RestoreMounts() {}

  /** Throws a {@link RefusedException} that names what is missing. */
  static void check(KubernetesClient client, Pod pod) {
    for (Volume volume : pod.getSpec().getVolumes()) {
      Optional<String> missing =
          volume.getName().startsWith("backup")
              ? missing(client, pod.getMetadata().getNamespace(), volume)
              : Optional.empty();
      if (missing.isPresent()) {
        throw new RefusedException(
            new Refusal(
                RefusalTracker.name(pod),
                true,
                EventReason.OBJECT_REFUSED,
                "the backup cannot be read without "
                    + missing.get()
                    + "; create that again, or choose another backup"));
      }
    }
  }

  private static Optional<String> missing(
      KubernetesClient client, String namespace, Volume volume) {
    if (volume.getPersistentVolumeClaim() != null) {
      String name = volume.getPersistentVolumeClaim().getClaimName();
      PersistentVolumeClaim claim =
          client.persistentVolumeClaims().inNamespace(namespace).withName(name).get();
      return Optional.of("the PVC " + name)
          .filter(_ -> claim == null || claim.isMarkedForDeletion());
    }
    String name = volume.getSecret().getSecretName();
    Secret secret = client.secrets().inNamespace(namespace).withName(name).get();
    return volume.getSecret().getItems().stream()
        .filter(item -> secret == null || !secret.getData().containsKey(item.getKey()))
        .findFirst()
        .map(item -> "the Secret " + name + " with data." + item.getKey());
  }
}
