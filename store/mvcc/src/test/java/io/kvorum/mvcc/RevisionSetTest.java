package io.kvorum.mvcc;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Random;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

class RevisionSetTest {
  private static final long AFTER_RESTORE = 3_000_000_000_000L;

  @Test
  void itStaysExactAcrossTheRevisionsThatARestoreSkips() {
    var set = new RevisionSet();
    set.add(7);
    set.add(AFTER_RESTORE + 9);

    assertThat(set.next(0)).isEqualTo(7);
    assertThat(set.next(8)).isEqualTo(AFTER_RESTORE + 9);
    assertThat(set.next(AFTER_RESTORE + 10)).isEqualTo(Long.MAX_VALUE);
  }

  @Test
  void aFullSetLosesNoRevisionAndFewOthersJoinIt() {
    var random = new Random(Long.getLong("kvorum.seed", 1));
    var set = new RevisionSet();
    var added = new TreeSet<Long>();
    for (int i = 0; i < 10_000; i++) {
      long main = random.nextLong(100_000_000) + (random.nextBoolean() ? AFTER_RESTORE : 0);
      set.add(main);
      added.add(main);
    }

    long from = 0;
    for (long main : added) {
      assertThat(set.next(main)).isEqualTo(main);
      assertThat(set.next(Math.min(from, main))).isBetween(main - 64, main);
      from = main + 64;
    }
  }
}
