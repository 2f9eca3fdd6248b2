package io.kvorum.server.watch;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import io.kvorum.server.base.MemoryShares;
import io.kvorum.server.share.HeapBudget;
import io.kvorum.server.share.Ledger;
import org.junit.jupiter.api.Test;

class WatchMemoryTest {
  private static final int KEY_BYTES = 47;

  private final MemoryShares shares = new MemoryShares(256 << 20);
  private final Ledger ledger = new Ledger(new HeapBudget(shares.combinedBytes()));
  private final WatchMemory memory = new WatchMemory(ledger, shares, () -> 0);

  private Status roomFor(int keyBytes) {
    return memory.roomForWatcher(ledger.nobody(), keyBytes);
  }

  @Test
  void aHeapOf256MebibytesHoldsAbout75000Watchers() {
    WatchStream stream = new WatchStream(new FakeSink(), WatchBounds.standard(1 << 20), memory);
    var options = new Watcher.Options(false, false, false, false, false);
    Watcher watcher = new Watcher(stream, 0, new byte[KEY_BYTES], null, 0, options);
    int watchers = 0;
    for (; roomFor(KEY_BYTES).isOk(); watchers++) {
      memory.added(watcher);
    }
    assertThat(watchers).isEqualTo(75_065);

    memory.removed(watcher);
    int keyBytesMax = (32 << 20) - (watchers - 1) * (400 + KEY_BYTES) - 400;
    assertThat(roomFor(keyBytesMax - 1).isOk()).isTrue();
    assertThat(roomFor(keyBytesMax).isOk()).isTrue();
    assertThat(roomFor(keyBytesMax + 1).getDescription()).contains("too many watchers");
  }
}
