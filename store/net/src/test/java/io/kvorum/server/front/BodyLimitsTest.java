package io.kvorum.server.front;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.server.base.MemoryShares;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.DefaultHttpRequest;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BodyLimitsTest {
  private static final int MIB = 1 << 20;

  private static EmbeddedChannel connect(InboundBudget budget, int bodyBytesMax) {
    EmbeddedChannel channel = new EmbeddedChannel(new BodyLimits(budget, bodyBytesMax));
    channel.freezeTime();
    return channel;
  }

  private static HttpRequest put() {
    return new DefaultHttpRequest(HttpVersion.HTTP_1_1, HttpMethod.POST, "/v3/kv/put");
  }

  private static boolean admits(InboundBudget budget, long bodyBytes) {
    HttpRequest request = put();
    HttpUtil.setContentLength(request, bodyBytes);
    return connect(budget, Integer.MAX_VALUE).writeInbound(request);
  }

  @Test
  void anOversizedBodyThatNeverEndsLosesItsConnectionAndItsMemory() {
    InboundBudget budget = new InboundBudget(MIB, () -> 0);
    EmbeddedChannel channel = connect(budget, 100);
    HttpRequest request = put();
    HttpUtil.setTransferEncodingChunked(request, true);
    channel.writeInbound(request, new DefaultHttpContent(Unpooled.wrappedBuffer(new byte[100])));

    for (int second = 0; second < 30; second++) {
      assertThat(channel.isOpen()).as("after %d s", second).isTrue();
      channel.writeInbound(new DefaultHttpContent(Unpooled.wrappedBuffer(new byte[1])));
      channel.advanceTimeBy(1, TimeUnit.SECONDS);
      channel.runPendingTasks();
    }

    HttpResponse response = channel.readOutbound();
    assertThat(response.status()).isEqualTo(HttpResponseStatus.TOO_MANY_REQUESTS);
    assertThat(channel.isOpen()).isFalse();
    assertThat(budget.heldBytes()).isZero();
  }

  @ParameterizedTest
  @CsvSource({"128, 32", "512, 64"})
  void requestsAbove4KibibytesShareAnEighthOfTheHeap(long heapMebibytes, long limitMebibytes) {
    long totalBytes = new MemoryShares(heapMebibytes * MIB).requestBytes();
    for (int more = -1; more <= 1; more++) {
      InboundBudget budget = new InboundBudget(totalBytes, () -> 0);
      assertThat(admits(budget, MIB)).isTrue();
      assertThat(admits(budget, (limitMebibytes - 1) * MIB + more)).isEqualTo(more <= 0);
    }

    InboundBudget full = new InboundBudget(totalBytes, () -> 0);
    assertThat(admits(full, totalBytes)).isTrue();
    for (int more = -1; more <= 1; more++) {
      assertThat(admits(full, 4_096 + more)).isEqualTo(more <= 0);
    }
  }
}
