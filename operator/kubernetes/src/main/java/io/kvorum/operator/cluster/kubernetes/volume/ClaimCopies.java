package io.kvorum.operator.cluster.kubernetes.volume;

import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.storage.StorageClass;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.kvorum.operator.cluster.desired.Storage;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.shared.keys.ClusterKeys;
import io.kvorum.operator.shared.kubernetes.Ownership;
import io.kvorum.operator.shared.kubernetes.RefusalTracker;
import io.kvorum.operator.shared.kubernetes.Writes;
import io.kvorum.operator.shared.objects.Names;
import java.net.HttpURLConnection;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;

/**
 * Copies of claims, which only a CSI driver that binds at once can make before the original changes. Elsewhere the claim is marked as one that cannot be copied, and
 * the recovery, whose user has acknowledged the loss of data, goes on without. No object tells whether a driver can clone: one that reports a failure, or is not done
 * in time, is not waited for.
 */
public final class ClaimCopies {
  private final KubernetesClient client;
  /** How long a copy may take. */
  public static final Duration PATIENCE = Duration.ofMinutes(5);

  /** After a failure was reported: some go away by themselves. */
  public static final Duration AFTER_FAILURE = Duration.ofSeconds(30);

  private final Writes writes;
  private final Clock clock;

  public ClaimCopies(KubernetesClient client, Writes writes, Clock clock) {
    this.client = client;
    this.writes = writes;
    this.clock = clock;
  }

  public static boolean isCopy(PersistentVolumeClaim claim) {
    return claim.getMetadata().getName().endsWith(Names.copyOf(""));
  }

  public void copy(KvorumCluster cluster, String member, PersistentVolumeClaim original, String memberId) {
    PersistentVolumeClaim copy =
        client.persistentVolumeClaims().inNamespace(original.getMetadata().getNamespace()).withName(Names.copyOf(original.getMetadata().getName())).get();
    if (copy != null && Ownership.of(copy, Storage.copy(cluster, member, original, memberId)) != Ownership.Owner.OURS) {
      writes.annotate(original, Map.of(ClusterKeys.NO_COPY.name(), RefusalTracker.name(copy) + ": " + Ownership.describeOwner(copy)));
    } else if (copy != null) {
      giveUp(copy).ifPresent(why -> {
        writes.noting(copy, () -> Writes.deleted(client, copy));
        writes.annotate(original, Map.of(ClusterKeys.NO_COPY.name(), why));
      });
    } else if (canCopy(original.getSpec().getStorageClassName())) {
      writes.create(Storage.copy(cluster, member, original, memberId));
    } else {
      writes.annotate(original, Map.of(ClusterKeys.NO_COPY.name(), "the storage class cannot clone volumes at once"));
    }
  }

  /** Why this copy is waited for no longer. */
  private Optional<String> giveUp(PersistentVolumeClaim copy) {
    if (copy.getStatus() != null && "Bound".equals(copy.getStatus().getPhase())) {
      return Optional.empty();
    }
    Duration age = Duration.between(Instant.parse(copy.getMetadata().getCreationTimestamp()), clock.instant());
    if (age.compareTo(PATIENCE) >= 0) {
      return Optional.of("the volume was not copied within " + PATIENCE.toMinutes() + " minutes");
    }
    return age.compareTo(AFTER_FAILURE) >= 0 ? failure(copy) : Optional.empty();
  }

  private Optional<String> failure(PersistentVolumeClaim copy) {
    try {
      return client.events().v1().events().inNamespace(copy.getMetadata().getNamespace()).withField("reason", "ProvisioningFailed").list().getItems().stream()
          .filter(event -> event.getRegarding() != null && copy.getMetadata().getUid().equals(event.getRegarding().getUid()))
          .findFirst()
          .map(event -> "the volume could not be copied: " + event.getNote());
    } catch (KubernetesClientException e) {
      if (e.getCode() == HttpURLConnection.HTTP_FORBIDDEN) {
        return Optional.empty(); // an installation whose rights are older: the whole patience it is
      }
      throw e;
    }
  }

  private boolean canCopy(String name) {
    StorageClass storage = name == null || name.isEmpty() ? null : client.storage().v1().storageClasses().withName(name).get();
    return storage != null
        && !"WaitForFirstConsumer".equals(storage.getVolumeBindingMode())
        && client.storage().v1().csiDrivers().withName(storage.getProvisioner()).get() != null;
  }
}
