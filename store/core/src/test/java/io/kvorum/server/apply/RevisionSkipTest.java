package io.kvorum.server.apply;

import static io.kvorum.server.apply.RevisionSkip.MARGIN;
import static io.kvorum.server.apply.RevisionSkip.target;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import org.junit.jupiter.api.Test;

class RevisionSkipTest {
  private static final long NOW = Instant.parse("2027-01-01T00:00:00Z").toEpochMilli();
  private static final long CLOCK = 3_153_600_000_000L;

  @Test
  void oldAndRecentDataContinueAtTheSameRevision() {
    assertThat(target(5, MARGIN, NOW)).isEqualTo(CLOCK);
    assertThat(target(CLOCK - 1, MARGIN, NOW)).isEqualTo(CLOCK);
    assertThat(target(5, MARGIN, NOW + 1_000)).isEqualTo(CLOCK + 100_000);
  }

  @Test
  void aClockThatIsBehindTheDataStillSkipsTheBump() {
    assertThat(target(CLOCK, MARGIN, NOW)).isEqualTo(CLOCK + MARGIN);
    assertThat(target(5, MARGIN, 0)).isEqualTo(5 + MARGIN);
    assertThat(target(5, 7, 0)).isEqualTo(12);
  }

  @Test
  void aRaisedBumpCountsWhereTheClockHasNotPassedIt() {
    assertThat(target(5, MARGIN + CLOCK - 6, NOW)).isEqualTo(CLOCK);
    assertThat(target(5, MARGIN + CLOCK - 5, NOW)).isEqualTo(CLOCK + MARGIN);
  }
}
