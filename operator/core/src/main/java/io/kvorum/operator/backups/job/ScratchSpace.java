package io.kvorum.operator.backups.job;

import io.fabric8.kubernetes.api.model.Quantity;
import io.fabric8.kubernetes.api.model.ResourceRequirements;
import io.fabric8.kubernetes.api.model.ResourceRequirementsBuilder;
import io.fabric8.kubernetes.api.model.Volume;
import io.fabric8.kubernetes.api.model.VolumeBuilder;
import io.kvorum.operator.crd.KvorumClusterSpec;

/**
 * The disk space into which a Job restores a backup to verify it.
 *
 * @param backupBytes the size of the backup's chain before compression
 */
record ScratchSpace(KvorumClusterSpec spec, long backupBytes) {
  static final String VOLUME = "scratch";

  private static final String EPHEMERAL_STORAGE = "ephemeral-storage";

  /** A data directory is a little larger than its backup. */
  private static final long TYPICAL_PERCENT = 125;

  /** Very small values need twice the space, and so does a restore of a version before 0.4.0. */
  private static final long WORST_FACTOR = 3;

  /** The WAL, the preallocated files and the store's reserve need this much in addition. */
  private static final long BASE_MEBIBYTES = 1024;

  static Volume emptyDir(Quantity limit) {
    return new VolumeBuilder()
        .withName(VOLUME)
        .withNewEmptyDir()
        .withSizeLimit(limit)
        .endEmptyDir()
        .build();
  }

  /** Kubernetes creates the PVC of an ephemeral volume, and deletes it with the pod. */
  Volume volume() {
    long most = WORST_FACTOR * mebibytes(backupBytes) + BASE_MEBIBYTES;
    if (storageClass().isEmpty()) {
      return emptyDir(quantity(Math.max(most, 2 * mebibytes(spec.storage().bytes()))));
    }
    return new VolumeBuilder()
        .withName(VOLUME)
        .withNewEphemeral()
        .withNewVolumeClaimTemplate()
        .withNewSpec()
        .withAccessModes("ReadWriteOnce")
        .withStorageClassName(storageClass())
        .withNewResources()
        .addToRequests("storage", quantity(most))
        .endResources()
        .endSpec()
        .endVolumeClaimTemplate()
        .endEphemeral()
        .build();
  }

  /**
   * Requests the node's disk, so that the scheduler picks a node with room. The user's limit is
   * meant for a member, which keeps its data elsewhere, so it is raised too.
   */
  ResourceRequirements addTo(ResourceRequirements member) {
    if (!storageClass().isEmpty()) {
      return member;
    }
    ResourceRequirementsBuilder resources = new ResourceRequirementsBuilder(member);
    resources.addToRequests(
        EPHEMERAL_STORAGE,
        plus(
            member.getRequests().get(EPHEMERAL_STORAGE),
            mebibytes(backupBytes) * TYPICAL_PERCENT / 100));
    Quantity limit = member.getLimits().get(EPHEMERAL_STORAGE);
    if (limit != null) {
      resources.addToLimits(
          EPHEMERAL_STORAGE, plus(limit, WORST_FACTOR * mebibytes(backupBytes) + BASE_MEBIBYTES));
    }
    return resources.build();
  }

  private String storageClass() {
    return spec.backup() == null ? "" : spec.backup().scratchStorageClassName();
  }

  private static Quantity plus(Quantity given, long mebibytes) {
    return quantity(
        mebibytes + (given == null ? 0 : mebibytes(given.getNumericalAmount().longValue())));
  }

  private static long mebibytes(long bytes) {
    return Math.ceilDiv(bytes, 1L << 20);
  }

  private static Quantity quantity(long mebibytes) {
    return new Quantity(mebibytes + "Mi");
  }
}
