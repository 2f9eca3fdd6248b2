package io.kvorum.server.front;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.server.share.Account;
import io.kvorum.server.share.Client;
import io.kvorum.server.share.Ledger;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http.DefaultFullHttpRequest;
import io.netty.handler.codec.http.DefaultHttpRequest;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ConnectionSharesTest {
  record Fixed(boolean hasFairShares) implements ConnectionShares.Scheduling {
    @Override
    public boolean mustYield(Client client) {
      return hasFairShares;
    }

    @Override
    public long refusalDelayNanos(Client client, long requestBytes) {
      return requestBytes;
    }
  }

  private final Ledger ledger = new Ledger();
  private final ConnectionShares shares =
      new ConnectionShares(ledger, 160, new Fixed(true), token -> token);
  private final List<EmbeddedChannel> all = new ArrayList<>();

  ConnectionSharesTest() {
    ledger.enforceWhen(() -> true, _ -> false);
  }

  private ConnectionShares.Owner connect() {
    EmbeddedChannel channel = new EmbeddedChannel(new ChannelInboundHandlerAdapter());
    channel.freezeTime();
    shares.opened(channel);
    all.add(channel);
    all.forEach(EmbeddedChannel::runPendingTasks);
    return ConnectionShares.ownerOf(channel);
  }

  private long openAfter(long seconds) {
    all.forEach(channel -> channel.advanceTimeBy(seconds, TimeUnit.SECONDS));
    all.forEach(EmbeddedChannel::runPendingTasks);
    return all.stream().filter(EmbeddedChannel::isOpen).count();
  }

  @Test
  void aUserLogsInFromAnAddressThatLeaksSilentConnections() {
    IntStream.range(0, 200).forEach(_ -> connect());
    ConnectionShares.Owner shop = connect();
    shop.loginBegins();
    IntStream.range(0, 200).forEach(_ -> connect());

    assertThat(openAfter(0)).isEqualTo(98 + 20);
    assertThat(shop.identify(ledger.account(Client.ofUser("shop"))).isOk()).isTrue();
    assertThat(openAfter(ConnectionShares.PROVISIONAL_SECONDS)).isEqualTo(98 + 1);
    assertThat(all.get(200).isOpen()).isTrue();
  }

  @Test
  void aUserAtItsLimitIsToldSoAndHasRoomAgainAfterClosing() {
    Account buggy = ledger.account(Client.ofUser("buggy"));
    IntStream.range(0, 98).forEach(_ -> assertThat(connect().identify(buggy).isOk()).isTrue());
    ConnectionShares.Owner surplus = connect();

    assertThat(surplus.identify(buggy).getDescription())
        .contains("\"buggy\" may hold at most 98 connections");
    all.getFirst().finish();
    assertThat(surplus.identify(buggy).isOk()).isTrue();
    assertThat(openAfter(ConnectionShares.PROVISIONAL_SECONDS)).isEqualTo(98);
    all.forEach(EmbeddedChannel::finish);
    assertThat(ledger.holdings()).allMatch(holding -> holding.getHeld() == 0);
  }

  private FullHttpResponse refusalOfHttpRequest(String token) {
    connect();
    EmbeddedChannel channel = all.getLast();
    channel.pipeline().addLast(new BodyLimits(new InboundBudget(1, () -> 0), Integer.MAX_VALUE));
    var request = new DefaultFullHttpRequest(HttpVersion.HTTP_1_1, HttpMethod.POST, "/v3/kv/range");
    request.headers().set("Authorization", token);
    channel.writeInbound(request);
    return channel.readOutbound();
  }

  @Test
  void aGatewayConnectionCountsForTheUserOfItsToken() {
    IntStream.range(0, 98).forEach(_ -> assertThat(refusalOfHttpRequest("buggy")).isNull());

    FullHttpResponse refusal = refusalOfHttpRequest("Bearer buggy");
    assertThat(refusal.status().code()).isEqualTo(429);
    assertThat(refusal.content().toString(StandardCharsets.UTF_8))
        .startsWith("{\"code\":8,")
        .contains("the user \\\"buggy\\\" may hold at most 98 connections");
    assertThat(refusalOfHttpRequest("shop")).isNull();
    assertThat(openAfter(ConnectionShares.PROVISIONAL_SECONDS)).isEqualTo(98 + 1);
  }

  @Test
  void sharesThatAreTurnedOnDuringALeakRefuseOnlyTheLeak() {
    ledger.enforceWhen(() -> false, _ -> false);
    Account buggy = ledger.account(Client.ofUser("buggy"));
    IntStream.range(0, 200).forEach(_ -> assertThat(connect().identify(buggy).isOk()).isTrue());
    ledger.enforceWhen(() -> true, _ -> false);
    assertThat(connect().identify(buggy).isOk()).isFalse();
    assertThat(connect().identify(ledger.account(Client.ofUser("shop"))).isOk()).isTrue();
  }

  @Test
  void aLargeBodyThatCouldNotWaitIsRefusedUnreadAndLate() {
    int large = InboundBudget.LARGE_BYTES;
    InboundBudget memory = new InboundBudget(ledger, 8L * large, () -> 0);
    for (int bytes : new int[] {large, large, large - 1, large}) {
      connect();
      EmbeddedChannel channel = all.getLast();
      channel.pipeline().addLast(new BodyLimits(memory.forConnection(channel), Integer.MAX_VALUE));
      var request = new DefaultHttpRequest(HttpVersion.HTTP_1_1, HttpMethod.POST, "/v3/kv/put");
      request.headers().set("Authorization", "buggy").setInt("Content-Length", bytes);
      channel.writeInbound(request, LastHttpContent.EMPTY_LAST_CONTENT);
    }
    assertThat(memory.heldBytes()).isEqualTo(3L * large - 1);
    assertThat(all.getLast().outboundMessages()).isEmpty();
    assertThat(openAfter(0)).isEqualTo(4);
    assertThat(openAfter(1)).isEqualTo(3);
    FullHttpResponse refusal = all.getLast().readOutbound();
    assertThat(refusal.content().toString(StandardCharsets.UTF_8))
        .contains("buggy", "at most 131072 bytes of request memory");
  }

  @Test
  void withoutEnforcementNoConnectionIsClosed() {
    ledger.enforceWhen(() -> false, _ -> false);
    IntStream.range(0, 200).forEach(_ -> connect());
    assertThat(openAfter(ConnectionShares.PROVISIONAL_SECONDS)).isEqualTo(200);
  }
}
