package io.kvorum.raft.node;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ProposalQueueTest {
  private static final int MIB = 1 << 20;

  @ParameterizedTest
  @ValueSource(ints = {-1, 0, 1})
  void writesOf256MebibytesMayWaitForTheWal(int more) {
    ProposalQueue queue = new ProposalQueue(DriverOptions.of(100, 1_000), TimeSource.SYSTEM);
    byte[] request = new byte[MIB];
    for (int i = 0; i < 255; i++) {
      assertThat(queue.offer(request)).isTrue();
    }

    assertThat(queue.offer(new byte[MIB + more])).isEqualTo(more <= 0);

    // A refused write takes no room.
    assertThat(queue.offer(new byte[1])).isEqualTo(more != 0);
  }
}
