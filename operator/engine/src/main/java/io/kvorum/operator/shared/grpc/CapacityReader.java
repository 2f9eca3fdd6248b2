package io.kvorum.operator.shared.grpc;

import io.kvorum.operator.shared.store.StoreState.Capacity;
import io.kvorum.protocol.v1.DataSizes;
import io.kvorum.protocol.v1.DescribeResponse;
import java.util.Optional;

/** Extracts a member's disk and heap capacity from its Describe response. */
final class CapacityReader {
  private CapacityReader() {}

  static Optional<Capacity> of(DescribeResponse member) {
    DataSizes sizes = member.getSizes();
    if (sizes.getDiskTotal() <= 0) {
      return Optional.empty();
    }
    long heapQuota = sizes.getHeapQuota();
    return Optional.of(
        new Capacity(
            sizes.getDiskTotal(),
            sizes.getDiskFree(),
            sizes.getDiskReserve(),
            member.getCompactRevision() >= member.getHeader().getRevision(),
            heapQuota > 0 && sizes.getHeapData() >= heapQuota,
            sizes.getSpaceExhausted(),
            member.getCompactRevision()));
  }
}
