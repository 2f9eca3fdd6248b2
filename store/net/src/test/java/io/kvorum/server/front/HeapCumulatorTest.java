package io.kvorum.server.front;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.FixedLengthFrameDecoder;
import java.io.ByteArrayOutputStream;
import java.util.Random;
import org.junit.jupiter.api.Test;

class HeapCumulatorTest {
  private static final int RECORD_BYTES = 3_000;

  @Test
  void recordsStayIntactHoweverTheyAreSplitAndWheneverTheyAreReleased() {
    Random random = new Random(1);
    byte[] sent = new byte[2_000 * RECORD_BYTES];
    random.nextBytes(sent);
    var decoder = new FixedLengthFrameDecoder(RECORD_BYTES);
    decoder.setCumulator(new HeapCumulator());
    EmbeddedChannel channel = new EmbeddedChannel(decoder);
    var received = new ByteArrayOutputStream();
    int onHeap = 0;
    for (int at = 0; at < sent.length; ) {
      int any = Math.min(sent.length - at, 1 + random.nextInt(2 * HeapCumulator.BYTES));
      int size = random.nextBoolean() ? any : RECORD_BYTES - at % RECORD_BYTES;
      channel.writeInbound(Unpooled.directBuffer(size).writeBytes(sent, at, size));
      at += size;
      boolean releases = random.nextBoolean() || at == sent.length;
      while (releases && !channel.inboundMessages().isEmpty()) {
        ByteBuf record = channel.readInbound();
        onHeap += record.hasArray() ? 1 : 0;
        received.writeBytes(ByteBufUtil.getBytes(record));
        record.release();
      }
    }
    assertThat(received.toByteArray()).isEqualTo(sent);
    assertThat(onHeap).isGreaterThan(100);
  }
}
