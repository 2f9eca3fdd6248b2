package io.kvorum.operator.cluster.observe;

/**
 * What takes the place of a member that serves, once the operator has stopped it.
 *
 * @param member the member that is stopped
 */
public record Successor(String member, Kind kind) {
  /** What has to be created. */
  public enum Kind {
    /** A pod on the member's own PVC. */
    POD,
    /** A pod and a PVC, after the member's PVC has been deleted. */
    MEMBER,
    /** A pod and a PVC, while the member's PVC still counts against quotas. */
    MEMBER_BESIDE_KEPT_VOLUME
  }
}
