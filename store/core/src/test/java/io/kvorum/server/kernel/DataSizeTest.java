package io.kvorum.server.kernel;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class DataSizeTest {
  @Test
  void nothing_that_tools_divide_by_is_zero() {
    assertThat(DataSize.of(0, 0)).isEqualTo(new DataSize(4_096, 4_096));
    assertThat(DataSize.of(100, 80)).isEqualTo(new DataSize(4_096, 4_096));
    assertThat(DataSize.of(10_000, 80)).isEqualTo(new DataSize(10_000, 4_096));
    assertThat(DataSize.of(10_000, 8_000)).isEqualTo(new DataSize(10_000, 8_000));
  }

  @Test
  void what_is_in_use_is_never_more_than_all() {
    assertThat(DataSize.of(10_000, 12_000)).isEqualTo(new DataSize(10_000, 10_000));
    assertThat(DataSize.of(0, 12_000)).isEqualTo(new DataSize(4_096, 4_096));
  }
}
