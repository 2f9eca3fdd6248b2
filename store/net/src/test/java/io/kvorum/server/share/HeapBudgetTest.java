package io.kvorum.server.share;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.server.base.MemoryShares;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class HeapBudgetTest {
  private static final long MIB = 1 << 20;

  private final MemoryShares shares = new MemoryShares(256 * MIB);
  private final Ledger ledger = new Ledger(new HeapBudget(shares.combinedBytes()));
  private final Pool requests = ledger.pool(Resource.REQUEST_MEMORY, shares.requestBytes());

  private long fill(Pool pool) {
    assertThat(pool.tryTake(ledger.nobody(), pool.limit(ledger.nobody()))).isTrue();
    assertThat(pool.tryTake(ledger.nobody(), 1)).isFalse();
    assertThat(pool.total()).isPositive();
    return pool.total();
  }

  @Test
  void aFullIndexAndAllKindsOfLoadFitTheHeapTogether() {
    ledger.heap().count(shares::dataBytes);

    long load =
        4 * fill(requests)
            + 16_384 * fill(ledger.pool(Resource.CONNECTIONS, shares.connections()))
            + 4_096 * fill(ledger.pool(Resource.STREAMS, shares.openCalls()))
            + fill(ledger.pool(Resource.WATCHERS, shares.watcherBytes()))
            + fill(ledger.pool(Resource.WATCH_BACKLOG, shares.watchQueueBytes()));

    assertThat(shares.dataBytes() + load).isLessThan(192 * MIB);
  }

  @Test
  void aKindGetsItsWholeLimitAgainWhenTheOthersReleaseTheirs() {
    AtomicLong data = new AtomicLong(shares.heapBytes());
    ledger.heap().count(data::get);
    assertThat(requests.capacity()).isEqualTo(2 * MIB);

    data.set(0);

    assertThat(fill(requests)).isEqualTo(32 * MIB);
  }
}
