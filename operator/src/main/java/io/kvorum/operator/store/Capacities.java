package io.kvorum.operator.store;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;
import io.kvorum.operator.observe.StoreState.Capacity;
import io.kvorum.protocol.v1.DataSizes;
import io.kvorum.protocol.v1.DescribeResponse;
import java.util.Optional;

/** Reads from a member's description how much room it has. */
final class Capacities {
  /** The fixed reserve of the releases that do not report theirs. */
  private static final long FORMER_RESERVE_BYTES = 192L << 20;

  private static final int DISK_RESERVE = 8;
  private static final int HEAP_DATA = 9;
  private static final int HEAP_QUOTA = 10;

  private Capacities() {}

  static Optional<Capacity> of(DescribeResponse member) {
    DataSizes sizes = member.getSizes();
    if (sizes.getDiskTotal() <= 0) {
      return Optional.empty();
    }
    long reserve = field(sizes, DISK_RESERVE);
    long heapQuota = field(sizes, HEAP_QUOTA);
    return Optional.of(
        new Capacity(
            sizes.getDiskTotal(),
            sizes.getDiskFree(),
            reserve == 0 ? FORMER_RESERVE_BYTES : reserve,
            member.getCompactRevision() >= member.getHeader().getRevision(),
            heapQuota > 0 && field(sizes, HEAP_DATA) >= heapQuota));
  }

  /** Returns a field by its number in admin.proto, or 0 if the member did not send it. */
  private static long field(DataSizes sizes, int number) {
    try {
      return UnknownFieldSet.parseFrom(sizes.toByteString())
          .getField(number)
          .getVarintList()
          .stream()
          .findFirst()
          .orElse(0L);
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException(e);
    }
  }
}
