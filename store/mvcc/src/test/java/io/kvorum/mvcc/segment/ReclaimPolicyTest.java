package io.kvorum.mvcc.segment;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.mvcc.segment.ReclaimPolicy.Usage;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ReclaimPolicyTest {
  private static final long LIVE_BYTES = 1_000_000;

  /** A rewrite begins at 1.28, so that the documented ratio of 1.3 is never left standing. */
  @ParameterizedTest
  @CsvSource({
    "1279999, false",
    "1280000, false",
    "1280001, true",
    "1299999, true",
    "1300000, true",
    "1300001, true"
  })
  void aSegmentIsRewrittenBeforeItTakes13TenthsOfItsLiveBytes(long bytes, boolean rewritten) {
    Usage usage = new Usage(bytes, bytes - LIVE_BYTES, 0, 0);
    assertThat(ReclaimPolicy.overBudget(List.of(usage)).get(0)).isEqualTo(rewritten);
    assertThat(ReclaimPolicy.worthRewriting(usage, LIVE_BYTES)).isTrue();
  }
}
