package io.kvorum.operator.cluster.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.operator.shared.grpc.StoreAdmin.StoreException.Reason;
import java.time.Instant;
import org.junit.jupiter.api.Test;

class ExpectedWaitTest {
  private final ExpectedWait wait = new ExpectedWait();

  @Test
  void aClusterThatStaysUnreadyIsReportedAfterHalfAMinute() {
    assertThat(wait.covers(Reason.NOT_READY, Instant.ofEpochSecond(100))).isTrue();
    assertThat(wait.covers(Reason.NOT_READY, Instant.ofEpochSecond(129))).isTrue();
    assertThat(wait.covers(Reason.NOT_READY, Instant.ofEpochSecond(130))).isFalse();
    wait.end();
    assertThat(wait.covers(Reason.NOT_READY, Instant.ofEpochSecond(131))).isTrue();
  }

  @Test
  void otherFailuresAreReportedAtOnce() {
    assertThat(wait.covers(Reason.UNAVAILABLE, Instant.EPOCH)).isFalse();
    assertThat(wait.covers(Reason.REFUSED, Instant.EPOCH)).isFalse();
  }
}
