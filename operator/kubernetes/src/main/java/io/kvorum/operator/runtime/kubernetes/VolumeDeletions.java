package io.kvorum.operator.runtime.kubernetes;

import io.fabric8.kubernetes.api.model.PersistentVolume;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.kvorum.operator.crd.Api;
import java.net.HttpURLConnection;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BooleanSupplier;

/** Finds deleted PVs, and deleted PVCs of users. It polls, because the operator watches neither. */
final class VolumeDeletions {
  private static final Duration POLL = Duration.ofSeconds(30);

  private record Reading(Instant at, boolean deleting) {}

  private final KubernetesClient client;
  private final Clock clock;

  /** By the name of the PV or PVC. An entry is dropped when it is older than {@link #POLL}. */
  private final Map<String, Reading> readings = new HashMap<>();

  VolumeDeletions(KubernetesClient client, Clock clock) {
    this.client = client;
    this.clock = clock;
  }

  /** Whether the PV of this PVC was being deleted when it was last read. */
  boolean isDeleting(PersistentVolumeClaim claim) {
    String name = volumeOf(claim);
    return !name.isEmpty() && poll(name, () -> read(name));
  }

  /** Whether this PVC was gone or being deleted when it was last read. */
  boolean isLost(String namespace, String name) {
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

  /** Makes the next question about this PVC read its PV again. */
  void forget(PersistentVolumeClaim claim) {
    readings.remove(volumeOf(claim));
  }

  private static String volumeOf(PersistentVolumeClaim claim) {
    return Api.orEmpty(claim.getSpec().getVolumeName());
  }

  private boolean read(String name) {
    try {
      PersistentVolume volume = client.persistentVolumes().withName(name).get();
      return volume != null && volume.isMarkedForDeletion();
    } catch (KubernetesClientException e) {
      if (e.getCode() != HttpURLConnection.HTTP_FORBIDDEN) {
        throw e;
      }
      return false;
    }
  }
}
