package io.kvorum.operator.runtime.local;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Test;

class UpOptionsTest {
  private static UpOptions.Console console(String... arguments) {
    return UpOptions.parse(List.of(arguments)).console();
  }

  @Test
  void theConsoleIsBesideTheFirstMemberUnlessItIsPutElsewhere() {
    assertThat(console()).isEqualTo(new UpOptions.Console(true, 2382, false));
    assertThat(console("--base-port=5000").port()).isEqualTo(5003);
    assertThat(console("--console", "8000", "--console-actions"))
        .isEqualTo(new UpOptions.Console(true, 8000, true));
    assertThat(console("--console=off").on()).isFalse();
    assertThatThrownBy(() -> console("--console=yes"))
        .hasMessage("--console must be a number from 1 to 65535, not yes");
  }
}
