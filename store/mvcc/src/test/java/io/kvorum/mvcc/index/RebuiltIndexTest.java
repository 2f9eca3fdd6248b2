package io.kvorum.mvcc.index;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Compares a running index with the one that a restart builds, for random shapes of keys. */
@Tag("randomized")
class RebuiltIndexTest {
  private static final long SEED = Long.getLong("kvorum.seed", 1);
  private static final int TRIES =
      Integer.getInteger("kvorum.tries", Boolean.getBoolean("kvorum.quick") ? 12 : 80);
  private static final int KEYS_MAX = 6_000;
  private static final int KEY_BYTES_MAX = 8 << 20;
  private static final int[] GROUP_SIZES = {1, 2, 5, 20, 48, 56, 57, 64, 65, 128, 1_000};

  @Test
  void aRebuiltIndexIsNeverMuchLargerThanTheRunningOneAndBothAreCountedAsTheyAre() {
    for (long seed = SEED; seed < SEED + TRIES; seed++) {
      Random random = new Random(seed);
      KeyIndex running = new KeyIndex();
      IndexModel model = new IndexModel();
      long floor = write(random, keys(random), running, model);
      compareWithRebuilt(running, model, floor, "seed " + seed);
    }
  }

  @ParameterizedTest
  @CsvSource({"4000, 0, 3000", "10, 150, 57", "10, 100, 64", "1930, 208, 57", "1352, 18, 128"})
  void groupsWithALongPrefixStayTogether(int common, int groupPrefix, int groupSize) {
    KeyIndex running = new KeyIndex();
    IndexModel model = new IndexModel();
    for (int i = 0; i < 3_000; i++) {
      ByteBuffer key = ByteBuffer.allocate(common + groupPrefix + 8).putInt(common, i / groupSize);
      change(running, model, key.putInt(key.limit() - 4, i % groupSize).array(), i + 2, false);
    }
    compareWithRebuilt(running, model, -1, "groups of " + groupSize);
  }

  private static void compareWithRebuilt(
      KeyIndex running, IndexModel model, long floor, String name) {
    IndexBuilder builder = new IndexBuilder(floor, DropSink.NONE);
    model.keys.forEach((key, versions) ->
        versions.forEach(v -> builder.add(key, v.main(), v.sub(), v.tombstone(), 100)));
    KeyIndex rebuilt = builder.build();

    assertThat(rebuilt.heapBytes())
        .as(name)
        .isLessThan(running.heapBytes() * 4 / 3 + Slots.PAGE_BYTES);
    model.compact(floor);
    assertSound(running, model, "the running index, " + name);
    assertSound(rebuilt, model, "the rebuilt index, " + name);
  }

  private static void assertSound(KeyIndex index, IndexModel model, String name) {
    Scan scan = index.current().scan(null, null);
    RevisionCursor at = new RevisionCursor();
    for (byte[] key : model.keys.keySet()) {
      boolean found = scan.next(Long.MAX_VALUE, at) && Arrays.equals(scan.key(), key);
      assertThat(found && at.main() == model.keys.get(key).getLast().main()).as(name).isTrue();
    }
    assertThat(scan.next(Long.MAX_VALUE, at)).as(name).isFalse();
    // No leaf counts the unused rest of the slabs, and of one page for each size of slot.
    long unusedBytes = 3 * 16 * Slots.PAGE_BYTES;
    long real = IndexHeapTest.bytes(IndexHeapTest.reachable(index));
    assertThat(real)
        .as(name)
        .isBetween(index.heapBytes() * 9 / 10, index.heapBytes() * 11 / 10 + unusedBytes);
  }

  /** Returns ascending keys in groups: a common prefix, one for each group, and an own suffix. */
  private static List<byte[]> keys(Random random) {
    int common = length(random);
    int groupPrefix = length(random);
    int suffix = random.nextBoolean() ? 0 : length(random);
    int groupSize = GROUP_SIZES[random.nextInt(GROUP_SIZES.length)];
    boolean irregular = random.nextBoolean();
    boolean shortKeysBetween = random.nextBoolean();
    List<byte[]> keys = new ArrayList<>();
    long bytes = 0;
    for (int group = 0; keys.size() < KEYS_MAX && bytes < KEY_BYTES_MAX; group++) {
      byte[] start = ByteBuffer.allocate(common + 4).putInt(common, group).array();
      if (shortKeysBetween) {
        keys.add(start);
      }
      int shared = start.length + (irregular ? random.nextInt(groupPrefix + 1) : groupPrefix);
      int size = irregular ? 1 + random.nextInt(groupSize) : groupSize;
      for (int i = 0; i < size && bytes < KEY_BYTES_MAX; i++) {
        int own = irregular && random.nextInt(10) > 0 ? 0 : suffix;
        keys.add(ByteBuffer.allocate(shared + 4 + own).put(start).putInt(shared, i).array());
        bytes += keys.getLast().length;
      }
    }
    return keys;
  }

  /** Each power of two up to 32 KiB is equally likely. */
  private static int length(Random random) {
    return (int) Math.pow(2, random.nextDouble(15));
  }

  /** Puts the keys, perhaps changes and compacts some, and returns the compacted revision. */
  private static long write(Random random, List<byte[]> keys, KeyIndex index, IndexModel model) {
    switch (random.nextInt(3)) {
      case 0 -> Collections.shuffle(keys, random);
      case 1 -> Collections.reverse(keys);
      default -> {}
    }
    long main = 1;
    for (byte[] key : keys) {
      change(index, model, key, ++main, false);
    }
    int hotKeys = 1 + random.nextInt(Math.min(keys.size(), 100));
    for (int puts = random.nextInt(3) == 0 ? 5_000 : 0; puts > 0; puts--) {
      change(index, model, keys.get(random.nextInt(hotKeys)), ++main, false);
    }
    double deleted = random.nextBoolean() ? 0 : random.nextDouble();
    for (byte[] key : keys) {
      if (random.nextDouble() < deleted) {
        change(index, model, key, ++main, true);
      }
    }
    long floor = random.nextBoolean() ? -1 : main - random.nextLong(main / 2);
    byte[] next = null;
    do {
      next = index.compact(next, floor, DropSink.NONE);
    } while (next != null);
    return floor;
  }

  private static void change(
      KeyIndex index, IndexModel model, byte[] key, long main, boolean tombstone) {
    index.seek(key, new RevisionCursor());
    index.add(main, 0, tombstone, 100);
    model.add(key, main, 0, tombstone);
  }
}
