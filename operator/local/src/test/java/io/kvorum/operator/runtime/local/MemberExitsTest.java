package io.kvorum.operator.runtime.local;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class MemberExitsTest {
  private static final String INFO = "{\"level\":\"info\",\"msg\":\"ready\"}\n";
  private static final String FATAL =
      "{\"level\":\"fatal\",\"msg\":\"failed to start\",\"error\":\"address\\nin use\"}\n";

  @Test
  void theReasonIsWhatTheProcessWroteLast() {
    assertThat(MemberExits.reason(INFO + FATAL)).isEqualTo("failed to start: address in use");
    assertThat(MemberExits.reason(FATAL + "Terminating due to OutOfMemoryError\n"))
        .isEqualTo("Terminating due to OutOfMemoryError");
    assertThat(MemberExits.reason(FATAL + INFO)).contains("probably killed");
    assertThat(MemberExits.reason("")).contains("probably killed");
    assertThat(MemberExits.reason("x".repeat(10_000))).hasSizeLessThan(700);
  }
}
