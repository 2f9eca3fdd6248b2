package io.kvorum.operator.shared.grpc;

import io.kvorum.operator.shared.store.StoreState.Capacity;
import io.kvorum.protocol.v1.DataSizes;
import io.kvorum.protocol.v1.DescribeResponse;
import java.util.List;
import java.util.Optional;

/** Extracts a member's disk and heap capacity from its Describe response. */
final class CapacityReader {
  /** The fixed reserve of the releases that do not report theirs. */
  private static final long FORMER_RESERVE_BYTES = 192L << 20;

  /** Release 0.5.0 reports a full volume only in these words. */
  private static final String FORMER_SHORTAGE = "it has no disk space";

  private CapacityReader() {}

  static Optional<Capacity> of(DescribeResponse member, List<String> errors) {
    DataSizes sizes = member.getSizes();
    if (sizes.getDiskTotal() <= 0) {
      return Optional.empty();
    }
    long reserve = sizes.getDiskReserve();
    long heapQuota = sizes.getHeapQuota();
    return Optional.of(
        new Capacity(
            sizes.getDiskTotal(),
            sizes.getDiskFree(),
            reserve == 0 ? FORMER_RESERVE_BYTES : reserve,
            member.getCompactRevision() >= member.getHeader().getRevision(),
            heapQuota > 0 && sizes.getHeapData() >= heapQuota,
            sizes.hasSpaceExhausted()
                ? sizes.getSpaceExhausted()
                : errors.stream().anyMatch(error -> error.contains(FORMER_SHORTAGE)),
            member.getCompactRevision()));
  }
}
