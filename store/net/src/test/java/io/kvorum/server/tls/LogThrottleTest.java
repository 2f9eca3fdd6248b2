package io.kvorum.server.tls;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class LogThrottleTest {
  private final AtomicLong clock = new AtomicLong();
  private final LogThrottle throttle = new LogThrottle(clock::get);

  @Test
  void a_cause_is_told_once_and_again_after_a_while_with_what_was_left_out() {
    assertThat(throttle.record("a")).isZero();
    assertThat(throttle.record("b")).isZero();
    assertThat(throttle.record("a")).isEqualTo(-1);
    clock.addAndGet(LogThrottle.QUIET_NANOS - 1);
    assertThat(throttle.record("a")).isEqualTo(-1);
    clock.incrementAndGet();
    assertThat(throttle.record("a")).isEqualTo(2);
    assertThat(throttle.record("a")).isEqualTo(-1);
  }

  @Test
  void the_oldest_causes_are_forgotten() {
    throttle.record("first");
    for (int i = 0; i < LogThrottle.CAUSES_MAX; i++) {
      throttle.record("cause" + i);
    }
    assertThat(throttle.record("cause1")).isEqualTo(-1);
    assertThat(throttle.record("first")).isZero();
  }
}
