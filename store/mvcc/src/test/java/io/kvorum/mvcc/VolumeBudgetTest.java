package io.kvorum.mvcc;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class VolumeBudgetTest {
  @ParameterizedTest
  @CsvSource({"0, 3", "1000000000, 3", "3107296256, 500", "9223372036854775807, 2000"})
  void onlyAmpleSpaceIsMeasuredRarely(long freeBytes, long millis) {
    assertThat(VolumeBudget.measurementNanos(freeBytes, 3_000_000)).isEqualTo(millis * 1_000_000);
  }

  /** No member refuses a smaller volume, but the files and the reserve shrink no further. */
  @ParameterizedTest
  @ValueSource(ints = {-1, 0, 1})
  void theSmallestVolumeHasFilesOfOneMebibyteAndAReserveOf12(int more) {
    VolumeBudget volume = new VolumeBudget((64 << 20) + more);
    assertThat(volume.fileBytes()).isEqualTo(1 << 20);
    assertThat(volume.reserveBytes()).isEqualTo(12 << 20);
  }
}
