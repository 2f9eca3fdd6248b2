package io.kvorum.operator.backups.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StandInTest {
  @ParameterizedTest
  @CsvSource({"0.1.0-SNAPSHOT, 0.9.1", "0.8.0, 0.9.1", "0.9.0, 0.9.1", "0.10.0, 0.10.0"})
  void aJobHasTheOperatorsVersionUnlessALaterOneTookTheBackup(String taken, String expected) {
    assertThat(StandIn.later("0.9.1", taken)).isEqualTo(expected);
  }
}
