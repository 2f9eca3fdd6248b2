package io.kvorum.server.apply;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.kvorum.server.base.MemoryShares;
import io.kvorum.server.propose.HeapQuota;
import io.kvorum.server.share.HeapBudget;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ResponseBudgetTest {
  private static final long MIB = 1 << 20;

  private final HeapBudget heap = new HeapBudget(80 * MIB);
  private final AtomicLong data = new AtomicLong();
  private final AtomicLong load = new AtomicLong();
  private final ResponseBudget reads = new ResponseBudget(32 * MIB, heap);
  private final ResponseBudget writes = ResponseBudget.forWrites(heap);

  @BeforeEach
  void count() {
    heap.count(data::get);
    heap.countLoad(load::get);
  }

  @Test
  void aSingleResponseGetsOnlyWhatTheDataLeaves() {
    assertThat(reserve(reads, 32 * MIB)).isEqualTo(32 * MIB);
    data.set(64 * MIB);
    assertThat(reserve(reads, 16 * MIB)).isEqualTo(16 * MIB);
    assertThat(refusal(reads, 17 * MIB)).contains("response is too large", "16 MiB");
  }

  @Test
  void otherLoadPostponesALargeReadButNeitherOneValueNorAWrite() {
    data.set(64 * MIB);
    load.set(16 * MIB);
    assertThat(refusal(reads, 5 * MIB)).isEqualTo("etcdserver: too many requests");
    assertThat(reserve(reads, 4 * MIB)).isEqualTo(4 * MIB);
    assertThat(reserve(writes, reads.writeBytesMax())).isEqualTo(8 * MIB);
    assertThat(refusal(writes, 9 * MIB)).contains("response is too large");
  }

  @Test
  void readsGiveWayToTheResponseOfAWrite() {
    data.set(64 * MIB);
    try (ResponseBudget.Reservation write = writes.open()) {
      write.add(8 * MIB);
      assertThat(refusal(reads, 9 * MIB)).isEqualTo("etcdserver: too many requests");
    }
  }

  @Test
  void aHeapOf256MebibytesListsAbout520000Leases() {
    int leasesMax = 527_283;
    MemoryShares shares = new MemoryShares(256 * MIB);
    HeapBudget whole = new HeapBudget(shares.combinedBytes());
    whole.count(data::get);
    ResponseBudget budget = new ResponseBudget(shares.responseHeapBytes(), whole);
    for (int leases = leasesMax - 1; leases <= leasesMax; leases++) {
      data.set(HeapQuota.usedBytes(0, leases));
      assertThat(reserve(budget, 100L * leases)).isEqualTo(100L * leases);
    }
    data.set(HeapQuota.usedBytes(0, leasesMax + 1));
    assertThat(refusal(budget, 100L * (leasesMax + 1))).contains("response is too large");
  }

  private static long reserve(ResponseBudget budget, long bytes) {
    try (ResponseBudget.Reservation reservation = budget.open()) {
      reservation.add(bytes);
      return reservation.bytes();
    }
  }

  private static String refusal(ResponseBudget budget, long bytes) {
    return catchThrowableOfType(ResponseTooLargeException.class, () -> reserve(budget, bytes))
        .status()
        .getDescription();
  }
}
