package io.kvorum.server.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;

/** The scenario store-chart-lost shows the wait itself, with a real name server. */
class NameWaitTest {
  @Test
  void aNameWithAnAddressEndsTheWait() throws Exception {
    assertThat(CommandRun.of(Map.of(), "await-name", "localhost").output()).isEmpty();
  }

  @Test
  void aMissingNameIsAUsageError() throws Exception {
    assertThat(CommandRun.of(Map.of(), "await-name").error(2)).contains("await-name NAME");
  }
}
