package io.kvorum.server.lease;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class LeaseTableTest {
  private final LeaseTable table = new LeaseTable(1);

  private Lease add(long id) {
    Lease lease = new Lease(id, 10, 0);
    table.add(lease);
    return lease;
  }

  @ParameterizedTest
  @ValueSource(ints = {3, 40, 2_000})
  void behavesLikeAMapWhileItGrowsAndShrinks(int ids) {
    Random random = new Random(ids);
    Map<Long, Lease> model = new LinkedHashMap<>();
    for (int step = 0; step < 100_000; step++) {
      long id = random.nextInt(ids) - 1L;
      assertThat(table.get(id)).isSameAs(model.get(id));
      int addPercent = step / 10_000 % 2 == 0 ? 90 : 2;
      if (random.nextInt(100) < addPercent) {
        model.computeIfAbsent(id, this::add);
      } else {
        assertThat(table.remove(id)).isSameAs(model.remove(id));
      }
      assertThat(table.size()).isEqualTo(model.size());
      if (step % 5_000 == 0) {
        assertThat(table.stream()).containsExactlyElementsOf(model.values());
      }
    }
  }

  @Test
  void itsMemoryFollowsTheNumberOfLeases() {
    LongStream.range(0, 100_000).forEach(this::add);
    assertThat(table.positions()).isLessThanOrEqualTo(3 * table.size());

    LongStream.range(100, 100_000).forEach(table::remove);
    assertThat(table.positions()).isLessThanOrEqualTo(8 * table.size());

    LongStream.range(100_000, 500_000).forEach(id -> table.remove(add(id).id()));
    assertThat(table.size()).isEqualTo(100);
    assertThat(table.positions()).isLessThanOrEqualTo(8 * table.size());
  }

  /** A hash that ignored these bits would need minutes for the probes. */
  @ParameterizedTest
  @ValueSource(longs = {1, 1L << 20, 1L << 32, (1L << 32) + 1, 1L << 45})
  void idsWithAPatternDoNotCollide(long stride) {
    LongStream.range(0, 400_000).forEach(i -> add(i * stride));

    assertThat(LongStream.range(0, 400_000).allMatch(i -> table.get(i * stride) != null)).isTrue();
  }

  /** A slot for each grant would need minutes for the probes. */
  @Test
  void anIdThatIsGrantedAgainAndAgainStaysCheap() {
    LongStream.rangeClosed(1, 600_000).forEach(this::add);

    for (int i = 0; i < 1_000_000; i++) {
      assertThat(table.remove(add(-1).id())).isNotNull();
    }
  }

  /** A lookup that missed a live lease would tell its client that the lease has expired. */
  @Test
  void aReaderFindsEveryLastingLeaseWhileOthersComeAndGo() {
    List<Lease> lasting = LongStream.range(0, 50).mapToObj(this::add).toList();
    AtomicBoolean done = new AtomicBoolean();
    CompletableFuture<Void> writer =
        CompletableFuture.runAsync(() -> {
          for (long first = 100; !done.get(); first += 500) {
            LongStream.range(first, first + 500).forEach(this::add);
            LongStream.range(first, first + 500).forEach(table::remove);
          }
        });
    try {
      for (int round = 0; round < 20_000; round++) {
        assertThat(lasting.stream().filter(lease -> table.get(lease.id()) == null)).isEmpty();
        assertThat(table.stream().filter(lease -> lease.id() < 100).count()).isEqualTo(50);
      }
    } finally {
      done.set(true);
    }
    writer.join();
  }
}
