package io.kvorum.server.front;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class FlushFilterTest {
  private static final String ACK = "000008060100000000" + "0204101009000e07";
  private static final String OTHER_ACK = "000008060100000000" + "0000000000000001";
  private static final String DATA_HEADER = "000011000000000001";
  private static final String RESPONSE = "000001000100000001" + "ff";

  private long nanos;
  private int flushes;
  private final EmbeddedChannel channel =
      new EmbeddedChannel(
          new ChannelOutboundHandlerAdapter() {
            @Override
            public void flush(ChannelHandlerContext context) {
              flushes++;
              context.flush();
            }
          },
          new FlushFilter(() -> nanos));

  @BeforeEach
  void freeze() {
    channel.freezeTime();
  }

  private ChannelFuture send(String... frames) {
    ChannelFuture last = null;
    for (String frame : frames) {
      last = channel.write(Unpooled.wrappedBuffer(HexFormat.of().parseHex(frame)));
    }
    channel.flush();
    return last;
  }

  private List<String> sent() {
    List<String> frames = new ArrayList<>();
    for (ByteBuf frame = channel.readOutbound(); frame != null; frame = channel.readOutbound()) {
      frames.add(ByteBufUtil.hexDump(frame));
    }
    return frames;
  }

  private void pass(long millis) {
    nanos += MILLISECONDS.toNanos(millis);
    channel.advanceTimeBy(millis, MILLISECONDS);
    channel.runScheduledPendingTasks();
  }

  private void becomeBusy() {
    var _ = send(RESPONSE);
    var _ = send(RESPONSE);
    assertThat(sent()).hasSize(2);
  }

  @Test
  void aFlushWithoutAWriteEndsHere() {
    channel.flush();
    var _ = send(RESPONSE);
    channel.flush();
    assertThat(flushes).isOne();
    assertThat(sent()).containsExactly(RESPONSE);
  }

  @Test
  void aQuietConnectionAcknowledgesAtOnce() {
    for (int i = 0; i < 3; i++) {
      var _ = send(RESPONSE);
      pass(1);
      var _ = send(ACK);
      assertThat(sent()).containsExactly(RESPONSE, ACK);
      pass(FlushFilter.ACK_DELAY_MILLIS);
    }
    becomeBusy();
    pass(FlushFilter.ACK_DELAY_MILLIS);
    var _ = send(ACK);
    assertThat(sent()).containsExactly(ACK);
  }

  @Test
  void aBusyConnectionAcknowledgesAfterItsNextResponse() {
    becomeBusy();
    ChannelFuture written = send(ACK);
    assertThat(sent()).isEmpty();

    var _ = send(RESPONSE);
    assertThat(sent()).containsExactly(RESPONSE, ACK);
    assertThat(written.isSuccess()).isTrue();
    pass(FlushFilter.ACK_DELAY_MILLIS);
    assertThat(sent()).isEmpty();
  }

  @Test
  void anAcknowledgementWaitsOnlyForItsLimit() {
    for (int i = 0; i < 2; i++) {
      becomeBusy();
      var _ = send(ACK);
      pass(FlushFilter.ACK_DELAY_MILLIS - 1);
      assertThat(sent()).isEmpty();
      pass(1);
      assertThat(sent()).containsExactly(ACK);
    }
  }

  @Test
  void onlyOneAcknowledgementWaits() {
    becomeBusy();
    var _ = send(ACK, OTHER_ACK);
    assertThat(sent()).containsExactly(ACK, OTHER_ACK);
  }

  @Test
  void dataThatLooksLikeAnAcknowledgementKeepsItsPlace() {
    becomeBusy();
    var _ = send(DATA_HEADER, ACK, RESPONSE);
    assertThat(sent()).containsExactly(DATA_HEADER, ACK, RESPONSE);
  }

  @Test
  void aWaitingAcknowledgementFailsAfterTheConnectionHasClosed() {
    becomeBusy();
    ChannelFuture written = send(ACK);
    // Unlike a real event loop, EmbeddedChannel.close would cancel the timer.
    channel.unsafe().close(channel.voidPromise());
    pass(FlushFilter.ACK_DELAY_MILLIS);
    assertThat(written.cause()).isNotNull();
  }
}
