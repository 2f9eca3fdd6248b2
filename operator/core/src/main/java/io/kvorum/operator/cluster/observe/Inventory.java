package io.kvorum.operator.cluster.observe;

import io.kvorum.operator.crd.Api;
import java.time.Instant;
import java.util.List;

/**
 * What is known about the cluster's data without its status, which a restored or re-created object
 * does not have.
 *
 * @param volumes the members' PVCs that carry the cluster's label and are not being deleted
 * @param recordedClusterId the cluster id in the annotation of the KvorumCluster, or 0
 * @param orphaned whether the KvorumCluster is being deleted with {@code --cascade=orphan}
 */
public record Inventory(List<Volume> volumes, long recordedClusterId, boolean orphaned) {
  /** The inventory of a runtime whose data cannot outlive its status. */
  public static final Inventory NONE = new Inventory(List.of(), 0, false);

  public Inventory {
    volumes = List.copyOf(volumes);
  }

  /**
   * A PVC with what its name, labels and annotations say about it.
   *
   * @param member the member whose data it holds
   * @param clusterId the cluster that the data belongs to, or 0 if that was never recorded
   * @param creator the start of the uid of the KvorumCluster that created the PVC
   * @param otherPeerUrl the member's recorded peer URL if it would have another one here, or empty
   */
  public record Volume(
      String name,
      String member,
      State state,
      long clusterId,
      String creator,
      BootstrapMatch bootstrap,
      String otherPeerUrl,
      Instant createdAt) {
    /** PVCs with the same origin hold the data of the same cluster. */
    public String origin() {
      return clusterId == 0 ? creator : Api.id(clusterId);
    }
  }

  /** What the operator last did with a PVC. */
  public enum State {
    /** A member was using it. */
    LIVE,
    /** It was kept when its cluster was deleted. */
    RETAINED,
    /** It was kept for another reason, or by a release that did not record the reason. */
    FORMER
  }

  /** How {@code spec.bootstrap} compares with that of the cluster which used the PVC. */
  public enum BootstrapMatch {
    SAME,
    DIFFERENT,
    UNKNOWN
  }
}
