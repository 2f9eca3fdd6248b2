package io.kvorum.server.front;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.server.share.Ledger;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ClientConnectionTest {
  private int reads;
  private int deliveredBytes;

  private static EmbeddedChannel connect(boolean fair, ChannelHandler... handlers) {
    EmbeddedChannel channel = new EmbeddedChannel();
    new ConnectionShares(new Ledger(), 100, new ConnectionSharesTest.Fixed(fair), _ -> "")
        .opened(channel);
    channel.pipeline().addLast(handlers);
    return channel;
  }

  /** Reads once on a connection that needs more than its turn, and then asks for more. */
  private EmbeddedChannel readSlowly(boolean takesTurns, ByteBuf bytes) {
    EmbeddedChannel channel =
        connect(
            takesTurns,
            new ChannelOutboundHandlerAdapter() {
              @Override
              public void read(ChannelHandlerContext context) {
                reads++;
              }
            },
            new ClientConnection(),
            new ChannelInboundHandlerAdapter() {
              @Override
              public void channelRead(ChannelHandlerContext context, Object message) {
                deliveredBytes += ((ByteBuf) message).readableBytes();
                ((ByteBuf) message).release();
                long began = System.nanoTime();
                long turn =
                    takesTurns ? ClientConnection.TURN_NANOS : ClientConnection.LONG_TURN_NANOS;
                while (System.nanoTime() - began <= turn) {
                  Thread.onSpinWait();
                }
              }
            });
    channel.freezeTime();
    reads = 0;
    channel.pipeline().fireChannelRead(bytes);
    channel.read();
    return channel;
  }

  @Test
  void aConnectionThatHasUsedItsTurnReadsAgainOnlyAfterAScheduledTask() {
    EmbeddedChannel channel = readSlowly(true, slices(1));
    assertThat(channel.config().isAutoRead()).isFalse();
    assertThat(reads).isZero();

    channel.advanceTimeBy(1, TimeUnit.MICROSECONDS);
    channel.runScheduledPendingTasks();
    assertThat(channel.config().isAutoRead()).isTrue();
    assertThat(reads).isEqualTo(1);
  }

  @Test
  void aConnectionThatHasWrittenItsTurnIsWritableAgainOnlyAfterAScheduledTask() {
    EmbeddedChannel channel = connect(true, new ClientConnection());
    channel.freezeTime();
    channel.writeOutbound(Unpooled.wrappedBuffer(new byte[ClientConnection.TURN_BYTES]));
    assertThat(channel.isWritable()).isFalse();

    channel.advanceTimeBy(1, TimeUnit.MICROSECONDS);
    channel.runScheduledPendingTasks();
    assertThat(channel.isWritable()).isTrue();
  }

  @Test
  void aHandlerThatReadsOnDemandGetsOneReadAfterThePause() {
    EmbeddedChannel channel = readSlowly(true, slices(1));
    ClientConnection.setAutoRead(channel, false);
    channel.read();
    assertThat(reads).isZero();

    channel.advanceTimeBy(1, TimeUnit.MICROSECONDS);
    channel.runScheduledPendingTasks();
    assertThat(reads).isEqualTo(1);
    assertThat(channel.config().isAutoRead()).isFalse();
  }

  @Test
  void readsThatCannotBeStoppedDoNotPileUpDuringAPause() {
    EmbeddedChannel channel = readSlowly(true, slices(1));
    for (int i = 1; i < 20; i++) {
      channel.pipeline().fireChannelRead(slices(1));
    }
    assertThat(deliveredBytes)
        .isEqualTo((20 - ClientConnection.UNREAD_MAX) * ClientConnection.SLICE_BYTES);
  }

  private static ByteBuf slices(int count) {
    return Unpooled.wrappedBuffer(new byte[count * ClientConnection.SLICE_BYTES]);
  }

  @Test
  void aLargeReadIsDeliveredOverSeveralTurnsAndItsRestIsReleasedAtTheEnd() {
    ByteBuf bytes = slices(3);
    EmbeddedChannel channel = readSlowly(true, bytes);
    assertThat(deliveredBytes).isEqualTo(ClientConnection.SLICE_BYTES);

    channel.advanceTimeBy(1, TimeUnit.MICROSECONDS);
    channel.runScheduledPendingTasks();
    assertThat(deliveredBytes).isEqualTo(2 * ClientConnection.SLICE_BYTES);
    assertThat(reads).isZero();

    channel.finish();
    assertThat(bytes.refCnt()).isZero();
  }

  @Test
  void withoutFairSharesAReadIsWholeUntilOneHasTakenALongTurn() {
    EmbeddedChannel channel = readSlowly(false, slices(3));
    assertThat(deliveredBytes).isEqualTo(3 * ClientConnection.SLICE_BYTES);
    assertThat(channel.config().isAutoRead()).isFalse();

    channel.advanceTimeBy(1, TimeUnit.MICROSECONDS);
    channel.runScheduledPendingTasks();
    channel.pipeline().fireChannelRead(slices(3));
    assertThat(deliveredBytes).isEqualTo(4 * ClientConnection.SLICE_BYTES);
  }
}
