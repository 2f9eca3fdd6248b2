package io.kvorum.server.base;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ProcessLimitsTest {
  private static ProcessLimits withDefaultHeap(long mebibytes, int processors) {
    return new ProcessLimits(mebibytes << 20, mebibytes << 19, processors);
  }

  @Test
  void heapRuntimeThreadsAndBuffersFitEveryLimitFromTheMinimum() {
    for (long mebibytes = 256; mebibytes <= 65_536; mebibytes += mebibytes / 8) {
      for (int processors : new int[] {1, 2, 3, 8, 64, 512}) {
        ProcessLimits limits = withDefaultHeap(mebibytes, processors);
        long fixed = limits.heapBytes() + ProcessLimits.RUNTIME_BYTES;
        assertThat(fixed + limits.cores() * ProcessLimits.CORE_BYTES + limits.bufferBytes())
            .as("%s", limits)
            .isLessThanOrEqualTo(limits.memoryBytes());
        assertThat(limits.cores()).isBetween(Math.min(2, processors), processors);
      }
    }
  }

  @Test
  void responsesLeaveRoomForRequestsAndThePageCache() {
    assertThat(withDefaultHeap(384, 64).bufferBytes()).isEqualTo(32L << 20);
  }

  @Test
  void onlyATightLimitReducesTheCores() {
    assertThat(withDefaultHeap(256, 64).cores()).isEqualTo(2);
    assertThat(withDefaultHeap(4_096, 64).cores()).isEqualTo(64);
    assertThat(new ProcessLimits(64L << 30, 64L << 20, 64).cores()).isEqualTo(64);
  }

  @Test
  void aHeapAboveTheLimitStillLeavesThreadsAndBuffers() {
    ProcessLimits limits = new ProcessLimits(256L << 20, 1L << 30, 64);
    assertThat(limits.cores()).isEqualTo(2);
    assertThat(limits.bufferBytes()).isEqualTo(16L << 20);
  }
}
