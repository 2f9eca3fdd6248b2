package io.kvorum.operator.cluster.status;

import io.kvorum.operator.crd.Condition;
import io.kvorum.operator.crd.KvorumCluster;
import io.kvorum.operator.crd.KvorumClusterStatus;
import io.kvorum.operator.crd.KvorumClusterStatusBuilder;
import io.kvorum.operator.crd.StatusMigration;
import io.kvorum.operator.shared.status.TransitionTime;
import java.time.Instant;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The operator process that wrote a status, as the condition {@value #CONDITION} names it. A reader
 * compares it with the leader election Lease to tell whether the status is kept current, so an idle
 * operator needs no heartbeat of its own.
 *
 * @param identity the holder of the Lease, which is unique to one process
 * @param leaseNamespace the namespace of the Lease, or empty for an operator without one
 * @param publicLease whether the installation lets every user read the Lease
 */
public record StatusAuthor(String identity, String leaseNamespace, boolean publicLease) {
  public static final String CONDITION = "Managed";

  private static final String PUBLIC = "PublicLease";
  private static final String PRIVATE = "PrivateLease";

  /** Returns the author that a status names. */
  public static Optional<StatusAuthor> of(KvorumClusterStatus status) {
    boolean isPublic = PUBLIC.equals(status.reason(CONDITION));
    return Optional.ofNullable(status.operator())
        .or(() -> StatusMigration.operator(status))
        .map(found -> new StatusAuthor(found.identity(), found.leaseNamespace(), isPublic));
  }

  /** Returns the status with this author. */
  public KvorumClusterStatus sign(KvorumClusterStatus status, KvorumCluster stored, Instant now) {
    String message =
        "this status is current while the operator "
            + identity
            + (leaseNamespace.isEmpty()
                ? " runs"
                : " holds its Lease in the namespace " + leaseNamespace);
    Condition managed =
        new Condition(
            CONDITION,
            Condition.Status.TRUE,
            publicLease ? PUBLIC : PRIVATE,
            message,
            TransitionTime.of(stored.known().condition(CONDITION), Condition.Status.TRUE, now),
            stored.getMetadata().getGeneration());
    return KvorumClusterStatusBuilder.builder(status)
        .operator(new KvorumClusterStatus.Operator(identity, leaseNamespace))
        .conditions(Stream.concat(status.conditions().stream(), Stream.of(managed)).toList())
        .build();
  }
}
