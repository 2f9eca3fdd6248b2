package io.kvorum.operator.shared.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.operator.shared.store.StoreState.Capacity;
import io.kvorum.protocol.v1.DataSizes;
import io.kvorum.protocol.v1.DescribeResponse;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class CapacityReaderTest {
  private static final DataSizes DISK =
      DataSizes.newBuilder().setDiskTotal(1 << 30).setDiskFree(1 << 29).build();

  private static Optional<Capacity> of(DataSizes sizes) {
    return CapacityReader.of(DescribeResponse.newBuilder().setSizes(sizes).build());
  }

  @Test
  void sizesThatAMemberDoesNotReportProveNothing() {
    assertThat(of(DISK).orElseThrow().heapFull()).isFalse();
    assertThat(of(DataSizes.getDefaultInstance())).isEmpty();
  }

  @Test
  void aMemberReportsItsReserveAndItsHeap() {
    Capacity capacity =
        of(DISK.toBuilder().setDiskReserve(72 << 20).setHeapData(100).setHeapQuota(100).build())
            .orElseThrow();
    assertThat(capacity.reserveBytes()).isEqualTo(72L << 20);
    assertThat(capacity.heapFull()).isTrue();
  }

  @Test
  void aMemberReportsThatItsSpaceIsExhausted() {
    DataSizes.Builder sizes = DISK.toBuilder();
    assertThat(of(sizes.build()).orElseThrow().exhausted()).isFalse();
    assertThat(of(sizes.setSpaceExhausted(true).build()).orElseThrow().exhausted()).isTrue();
  }
}
