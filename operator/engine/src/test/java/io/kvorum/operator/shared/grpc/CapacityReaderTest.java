package io.kvorum.operator.shared.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.operator.shared.store.StoreState.Capacity;
import io.kvorum.protocol.v1.DataSizes;
import io.kvorum.protocol.v1.DescribeResponse;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class CapacityReaderTest {
  private static final DataSizes RELEASED =
      DataSizes.newBuilder().setDiskTotal(1 << 30).setDiskFree(1 << 29).build();

  private static Optional<Capacity> of(DataSizes sizes, String... errors) {
    return CapacityReader.of(
        DescribeResponse.newBuilder().setSizes(sizes).build(), List.of(errors));
  }

  @Test
  void aReleasedMemberHasTheFixedReserve() {
    assertThat(of(RELEASED).orElseThrow().reserveBytes()).isEqualTo(192L << 20);
    assertThat(of(RELEASED).orElseThrow().heapFull()).isFalse();
    assertThat(of(DataSizes.getDefaultInstance())).isEmpty();
  }

  @Test
  void aMemberReportsItsReserveAndItsHeap() {
    Capacity capacity =
        of(RELEASED.toBuilder().setDiskReserve(72 << 20).setHeapData(100).setHeapQuota(100).build())
            .orElseThrow();
    assertThat(capacity.reserveBytes()).isEqualTo(72L << 20);
    assertThat(capacity.heapFull()).isTrue();
  }

  @Test
  void onlyAnOlderMembersWordsSayThatItsSpaceIsExhausted() {
    String words = "kvorum: this member has stopped replicating, because it has no disk space";
    DataSizes.Builder sizes = DataSizes.newBuilder().setDiskTotal(1);
    assertThat(of(sizes.build(), words).orElseThrow().exhausted()).isTrue();
    assertThat(of(sizes.setSpaceExhausted(false).build(), words).orElseThrow().exhausted())
        .isFalse();
    assertThat(of(sizes.setSpaceExhausted(true).build()).orElseThrow().exhausted()).isTrue();
  }
}
