package io.kvorum.server.front;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ClientConnectionTest {
  private int reads;

  /** Reads once on a connection that needs more than its turn, and then asks for more. */
  private EmbeddedChannel readSlowly(boolean takesTurns) {
    EmbeddedChannel channel =
        new EmbeddedChannel(
            new ChannelOutboundHandlerAdapter() {
              @Override
              public void read(ChannelHandlerContext context) {
                reads++;
              }
            },
            new ClientConnection(() -> takesTurns),
            new ChannelInboundHandlerAdapter() {
              @Override
              public void channelRead(ChannelHandlerContext context, Object message) {
                long began = System.nanoTime();
                while (System.nanoTime() - began <= ClientConnection.TURN_NANOS) {
                  Thread.onSpinWait();
                }
              }
            });
    channel.freezeTime();
    reads = 0;
    channel.pipeline().fireChannelRead("bytes");
    channel.read();
    return channel;
  }

  @Test
  void aConnectionThatHasUsedItsTurnReadsAgainOnlyAfterAScheduledTask() {
    EmbeddedChannel channel = readSlowly(true);
    assertThat(channel.config().isAutoRead()).isFalse();
    assertThat(reads).isZero();

    channel.advanceTimeBy(1, TimeUnit.MICROSECONDS);
    channel.runScheduledPendingTasks();
    assertThat(channel.config().isAutoRead()).isTrue();
    assertThat(reads).isEqualTo(1);
  }

  @Test
  void aConnectionThatHasWrittenItsTurnIsWritableAgainOnlyAfterAScheduledTask() {
    EmbeddedChannel channel = new EmbeddedChannel(new ClientConnection(() -> true));
    channel.freezeTime();
    channel.writeOutbound(Unpooled.wrappedBuffer(new byte[ClientConnection.TURN_BYTES]));
    assertThat(channel.isWritable()).isFalse();

    channel.advanceTimeBy(1, TimeUnit.MICROSECONDS);
    channel.runScheduledPendingTasks();
    assertThat(channel.isWritable()).isTrue();
  }

  @Test
  void withoutTurnsAConnectionNeverPauses() {
    assertThat(readSlowly(false).config().isAutoRead()).isTrue();
    assertThat(reads).isEqualTo(1);
  }
}
