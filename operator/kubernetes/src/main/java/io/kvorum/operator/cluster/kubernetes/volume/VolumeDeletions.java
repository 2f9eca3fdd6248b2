package io.kvorum.operator.cluster.kubernetes.volume;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.kvorum.operator.crd.Api;
import io.kvorum.operator.shared.kubernetes.Caches;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BooleanSupplier;

/** Finds deleted PVs, and deleted PVCs of users. It polls those that no informer has. */
public final class VolumeDeletions {
  private static final Duration POLL = Duration.ofSeconds(30);

  private record Reading(Instant at, boolean deleting) {}

  private final KubernetesClient client;
  private final Clock clock;
  private final Caches caches;

  /** By the name of the PV or PVC. An entry is dropped when it is older than {@link #POLL}. */
  private final Map<String, Reading> readings = new HashMap<>();

  public VolumeDeletions(KubernetesClient client, Caches caches, Clock clock) {
    this.caches = caches;
    this.client = client;
    this.clock = clock;
  }

  /** Whether the PV of this PVC was being deleted when it was last read. */
  public boolean isDeleting(PersistentVolumeClaim claim) {
    String name = volumeOf(claim);
    // A PV that was just read may be newer than the cached one, and a deletion is never undone.
    return !name.isEmpty()
        && caches
            .isVolumeDeleting(name)
            .map(cached -> cached || poll(name, () -> false))
            .orElseGet(() -> poll(name, () -> read(name)));
  }

  /** Whether this PVC was gone or being deleted when it was last read. */
  public boolean isLost(String namespace, String name) {
    return poll(
        namespace + "/" + name,
        () -> {
          var claim = client.persistentVolumeClaims().inNamespace(namespace).withName(name).get();
          return claim == null || claim.isMarkedForDeletion();
        });
  }

  private boolean poll(String key, BooleanSupplier read) {
    Instant now = clock.instant();
    readings.values().removeIf(reading -> !now.isBefore(reading.at().plus(POLL)));
    return readings.computeIfAbsent(key, _ -> new Reading(now, read.getAsBoolean())).deleting();
  }

  /** Reads the PV of this PVC from the API server. */
  public void refresh(PersistentVolumeClaim claim) {
    String name = volumeOf(claim);
    readings.put(name, new Reading(clock.instant(), !name.isEmpty() && read(name)));
  }

  private static String volumeOf(PersistentVolumeClaim claim) {
    return Api.orEmpty(claim.getSpec().getVolumeName());
  }

  private boolean read(String name) {
    return LocalVolumes.read(client, name).filter(HasMetadata::isMarkedForDeletion).isPresent();
  }
}
