package io.kvorum.operator.shared.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.operator.shared.store.RepairReport.Damage;
import org.junit.jupiter.api.Test;

class ProgressClientTest {
  @Test
  void aReportHasDamageOnlyIfTheMemberNamesIt() {
    assertThat(ProgressClient.parse("{\"workBytes\":0}").orElseThrow().unrepaired()).isEmpty();
    String body =
        "{\"workBytes\":0,\"unrepaired\":{\"file\":\"1.wal\",\"waitingReason\":\"two\\nlines\"}}";
    assertThat(ProgressClient.parse(body).orElseThrow().unrepaired())
        .contains(new Damage("1.wal", "two?lines"));
  }
}
