package io.kvorum.server.propose;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class WalBacklogTest {
  private boolean overdue;
  private long millis;
  private final WalBacklog backlog =
      new WalBacklog(() -> overdue, () -> TimeUnit.MILLISECONDS.toNanos(millis));

  private boolean freesSpaceAt(long atMillis, boolean checkpointOverdue) {
    millis = atMillis;
    overdue = checkpointOverdue;
    return backlog.freesSpaceSoon();
  }

  @Test
  void theAlarmWaitsForAnOverdueCheckpointAndItsDeletions() {
    assertThat(freesSpaceAt(0, false)).isFalse();
    assertThat(freesSpaceAt(100, true)).isTrue();
    assertThat(freesSpaceAt(900, false)).isTrue();
    assertThat(freesSpaceAt(1_200, false)).isFalse();
  }

  @Test
  void eachShortageWaitsForTenSecondsAtMost() {
    assertThat(freesSpaceAt(0, true)).isTrue();
    assertThat(freesSpaceAt(10_000, true)).isFalse();
    backlog.spaceFreed();
    assertThat(freesSpaceAt(10_001, true)).isTrue();
  }
}
