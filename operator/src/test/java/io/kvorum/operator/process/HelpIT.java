package io.kvorum.operator.process;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class HelpIT {
  @Test
  void askingForHelpStartsNoOperator() throws Exception {
    var command = new ProcessBuilder("target/kvorum-operator/bin/kvorum-operator", "--help");
    // An operator that starts nevertheless must reach no API server.
    command.environment().put("KUBERNETES_MASTER", "https://127.0.0.1:1");
    Process process = command.redirectErrorStream(true).start();
    try {
      assertThat(process.inputReader().readAllAsString()).contains("Usage: kvorum-operator");
      assertThat(process.waitFor()).isZero();
    } finally {
      process.destroyForcibly();
    }
  }
}
