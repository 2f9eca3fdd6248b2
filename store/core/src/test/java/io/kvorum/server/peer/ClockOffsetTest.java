package io.kvorum.server.peer;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ClockOffsetTest {
  private final ClockOffset offset = new ClockOffset();

  @Test
  void aLinkThatIsSlowInOneDirectionIsNoOffset() {
    offset.measured(10_000, 10_001, 14_000, 0);
    assertThat(offset.takeWarning(0)).isEmpty();
    offset.measured(10_000, 13_999, 14_000, 0);
    assertThat(offset.takeWarning(0)).isEmpty();
  }

  @Test
  void anOffsetInEitherDirectionIsReportedAtALimitedRate() {
    offset.measured(10_000, 12_100, 10_100, 0);
    assertThat(offset.takeWarning(0)).hasValue(2_000);
    offset.measured(10_000, 7_000, 10_100, 0);
    assertThat(offset.takeWarning(ClockOffset.QUIET_NANOS - 1)).isEmpty();
    assertThat(offset.takeWarning(ClockOffset.QUIET_NANOS)).hasValue(-3_000);
  }

  private static long stamp(long ownMillis, long... peerMillis) {
    List<ClockOffset> peers = new ArrayList<>();
    for (long millis : peerMillis) {
      peers.add(new ClockOffset());
      if (millis != 0) {
        peers.getLast().measured(50_000, millis, 50_000, 0);
      }
    }
    return ClockOffset.majorityMillis(peers, ownMillis, TimeUnit.SECONDS.toNanos(1));
  }

  @Test
  void onlyAMajorityOverrulesTheOwnClock() {
    assertThat(stamp(51_000, 20_000, 20_010)).as("it is ahead").isEqualTo(21_010);
    assertThat(stamp(51_000, 80_000, 80_010)).as("it is behind").isEqualTo(81_000);
    assertThat(stamp(21_000, 20_000, 20_010))
        .as("it was corrected after the probe")
        .isEqualTo(21_000);
    assertThat(stamp(99_000, 50_000, 50_000)).as("it has jumped after the probe").isEqualTo(51_000);
    assertThat(stamp(51_000, 20_000, 50_000)).as("one peer is wrong").isEqualTo(51_000);
    assertThat(stamp(51_000, 20_000, 0)).as("one peer has not responded").isEqualTo(51_000);
    assertThat(stamp(51_000, 20_000)).as("there are two members").isEqualTo(51_000);
  }

  @Test
  void aClockThatStepsBackDuringTheProbeProvesNothing() {
    offset.measured(90_000, 10_000, 10_100, 0);
    assertThat(offset.takeWarning(0)).isEmpty();
  }
}
