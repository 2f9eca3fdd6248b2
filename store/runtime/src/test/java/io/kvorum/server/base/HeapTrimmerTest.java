package io.kvorum.server.base;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class HeapTrimmerTest {
  private static final long MIB = 1 << 20;

  private long heap = 100 * MIB;
  private long clock;
  private long pauseMillis = 10;
  private long busyLimitMillis = Long.MAX_VALUE;
  private long idleLimitMillis = Long.MAX_VALUE;
  private int collections;

  private final HeapTrimmer keeper =
      new HeapTrimmer(
          64 * MIB,
          () -> heap,
          () -> clock,
          this::collect,
          idle -> idle ? idleLimitMillis : busyLimitMillis);

  private void collect() {
    collections++;
    clock += TimeUnit.MILLISECONDS.toNanos(pauseMillis);
    heap = 100 * MIB;
  }

  private void grow(long mebibytes) {
    heap += mebibytes * MIB;
    keeper.check();
  }

  private void look(int times) {
    for (int i = 0; i < times; i++) {
      keeper.check();
    }
  }

  @Test
  void a_heap_that_has_doubled_is_collected() {
    grow(99);
    assertThat(collections).isZero();
    grow(1);
    assertThat(collections).isOne();
    grow(99);
    assertThat(collections).isOne();
  }

  @Test
  void a_collection_that_could_exceed_the_pause_limit_waits_until_the_limit_allows_it() {
    busyLimitMillis = 800;
    idleLimitMillis = 800;
    pauseMillis = 400;
    grow(100);
    assertThat(collections).isOne();
    grow(400);
    look(HeapTrimmer.IDLE_CHECKS);
    assertThat(collections).as("500 MiB could take 2 s").isOne();
    idleLimitMillis = Long.MAX_VALUE;
    look(1);
    assertThat(collections).isEqualTo(2);
  }

  @Test
  void after_a_long_pause_it_may_grow_by_more() {
    pauseMillis = 350;
    grow(100);
    grow(299);
    assertThat(collections).isOne();
    grow(1);
    assertThat(collections).isEqualTo(2);
  }

  @Test
  void once_the_load_is_over_memory_is_given_back_once() {
    grow(16);
    look(HeapTrimmer.IDLE_CHECKS - 1);
    assertThat(collections).isZero();
    look(1);
    assertThat(collections).isOne();
    look(10 * HeapTrimmer.IDLE_CHECKS);
    assertThat(collections).isOne();
  }

  /** What was live during the collection can be garbage when the load is over. */
  @Test
  void a_collection_under_load_does_not_replace_the_one_after_it() {
    grow(100);
    assertThat(collections).isOne();
    look(10 * HeapTrimmer.IDLE_CHECKS);
    assertThat(collections).isEqualTo(2);
  }

  @Test
  void growth_counts_even_if_the_runtime_has_collected_since() {
    grow(20);
    grow(-30);
    look(10 * HeapTrimmer.IDLE_CHECKS);
    assertThat(collections).isOne();
  }

  @Test
  void a_heap_that_has_hardly_grown_is_left_alone() {
    grow(15);
    look(10 * HeapTrimmer.IDLE_CHECKS);
    assertThat(collections).isZero();
  }
}
