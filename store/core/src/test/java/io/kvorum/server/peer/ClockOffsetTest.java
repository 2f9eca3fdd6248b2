package io.kvorum.server.peer;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ClockOffsetTest {
  private final ClockOffset offset = new ClockOffset();

  @Test
  void aLinkThatIsSlowInOneDirectionIsNoOffset() {
    offset.measured(10_000, 10_001, 14_000);
    assertThat(offset.takeWarning(0)).isEmpty();
    offset.measured(10_000, 13_999, 14_000);
    assertThat(offset.takeWarning(0)).isEmpty();
  }

  @Test
  void anOffsetInEitherDirectionIsReportedAtALimitedRate() {
    offset.measured(10_000, 12_100, 10_100);
    assertThat(offset.takeWarning(0)).hasValue(2_000);
    offset.measured(10_000, 7_000, 10_100);
    assertThat(offset.takeWarning(ClockOffset.QUIET_NANOS - 1)).isEmpty();
    assertThat(offset.takeWarning(ClockOffset.QUIET_NANOS)).hasValue(-3_000);
  }

  @Test
  void anEarlierReleaseAndAClockThatStepsBackDuringTheProbeProveNothing() {
    offset.measured(10_000, 0, 10_100);
    assertThat(offset.takeWarning(0)).isEmpty();
    offset.measured(90_000, 10_000, 10_100);
    assertThat(offset.takeWarning(0)).isEmpty();
  }
}
