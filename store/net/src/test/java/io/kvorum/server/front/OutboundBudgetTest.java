package io.kvorum.server.front;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.server.base.MemoryShares;
import io.kvorum.server.share.Ledger;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the limits for slow clients of a member with a heap of 256 MiB. */
class OutboundBudgetTest {
  private static final long MIB = 1 << 20;
  private static final MemoryShares SHARES = new MemoryShares(256 * MIB);

  private long nanos;
  private final OutboundBudget budget =
      new OutboundBudget(
          new Ledger(),
          SHARES.unreadBytes(2 * OutboundBudget.CONNECTION_BYTES),
          SHARES.networkBufferBytes(),
          Long.MAX_VALUE,
          () -> nanos);
  private final EmbeddedChannel slowChannel =
      new EmbeddedChannel(new ChannelInboundHandlerAdapter());
  private final OutboundBudget.Connection slow = budget.connect(slowChannel);
  private final OutboundBudget.Connection other = budget.connect(new EmbeddedChannel());

  @ParameterizedTest
  @ValueSource(ints = {-1, 0, 1})
  void unreadResponsesMayTakeAQuarterOfTheHeap(int more) {
    assertThat(slow.tryHold(63 * MIB)).isNotNull();
    assertThat(other.tryHold(MIB + more) != null).isEqualTo(more <= 0);
  }

  @ParameterizedTest
  @ValueSource(ints = {-1, 0, 1})
  void responsesOfUpTo64KibibytesHaveRoomBeyondThat(int more) {
    assertThat(slow.tryHold(64 * MIB)).isNotNull();
    assertThat(other.tryHold((64 << 10) + more) != null).isEqualTo(more <= 0);
  }

  @ParameterizedTest
  @ValueSource(ints = {-1, 0, 1})
  void theCallsOfAConnectionWaitAbove32Mebibytes(int more) {
    assertThat(slow.tryHold(32 * MIB + more)).isNotNull();
    assertThat(slow.admits(true, () -> {})).isEqualTo(more <= 0);
    assertThat(slow.admits(false, () -> {})).isTrue();
  }

  @ParameterizedTest
  @ValueSource(ints = {-1, 0, 1})
  void aReaderHasTenSecondsAndOneForEachMebibyte(int moreNanos) {
    assertThat(slow.tryHold(64 * MIB)).isNotNull();
    nanos += TimeUnit.SECONDS.toNanos(10 + 64) + moreNanos;

    assertThat(other.tryHold(MIB)).isNull();

    slowChannel.runPendingTasks();
    assertThat(slowChannel.isOpen()).isEqualTo(moreNanos <= 0);
  }
}
