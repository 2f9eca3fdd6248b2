package io.kvorum.server.tls;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class LogThrottleTest {
  private final AtomicLong clock = new AtomicLong();
  private final LogThrottle repeats = new LogThrottle(clock::get);

  @Test
  void a_cause_is_told_once_and_again_after_a_while_with_what_was_left_out() {
    assertThat(repeats.record("a")).isZero();
    assertThat(repeats.record("b")).isZero();
    assertThat(repeats.record("a")).isEqualTo(-1);
    clock.addAndGet(LogThrottle.QUIET_NANOS - 1);
    assertThat(repeats.record("a")).isEqualTo(-1);
    clock.incrementAndGet();
    assertThat(repeats.record("a")).isEqualTo(2);
    assertThat(repeats.record("a")).isEqualTo(-1);
  }

  @Test
  void the_oldest_causes_are_forgotten() {
    repeats.record("first");
    for (int i = 0; i < LogThrottle.CAUSES_MAX; i++) {
      repeats.record("cause" + i);
    }
    assertThat(repeats.record("cause1")).isEqualTo(-1);
    assertThat(repeats.record("first")).isZero();
  }
}
