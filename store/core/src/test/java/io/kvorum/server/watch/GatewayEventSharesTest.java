package io.kvorum.server.watch;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.server.base.MemoryShares;
import io.kvorum.server.share.Account;
import io.kvorum.server.share.Client;
import io.kvorum.server.share.Ledger;
import io.kvorum.server.share.Resource;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class GatewayEventSharesTest {
  private final Ledger ledger = new Ledger();
  private final Account buggy = ledger.account(Client.ofUser("buggy"));
  private final Account shop = ledger.account(Client.ofUser("shop"));
  private long nanos;
  private final WatchMemory memory =
      new WatchMemory(ledger, new MemoryShares(128 << 20), () -> nanos);

  @ParameterizedTest
  @CsvSource({"true, 256, 12", "true, 8192, 1", "false, 256, 16", "false, 8192, 1"})
  void unreadEventsDelayAnotherUserOnlyWithoutShares(boolean shares, long kibibytes, int fitting) {
    ledger.enforceWhen(() -> shares, _ -> false);
    assertThat(
            IntStream.range(0, 100)
                .filter(sink -> memory.reserveLocal(sink, buggy, kibibytes << 10)))
        .hasSize(fitting);
    assertThat(memory.reserveLocal("first", shop, 256 << 10)).isEqualTo(shares);

    memory.releaseLocal("first");
    nanos += TimeUnit.SECONDS.toNanos(5);
    assertThat(memory.reserveLocal("second", shop, 1)).isTrue();
    assertThat(buggy.held(Resource.GATEWAY_EVENTS)).isZero();
    assertThat(shop.held(Resource.GATEWAY_EVENTS)).isOne();
  }
}
