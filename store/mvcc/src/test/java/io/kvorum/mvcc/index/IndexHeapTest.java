package io.kvorum.mvcc.index;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Objects;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Counts what the index holds on the heap, by walking its objects as a garbage collector does. */
class IndexHeapTest {
  private static final int KEYS = 100_000;

  /** So many writes pass between two young collections. */
  private static final int WRITES = 1_000;

  private final KeyIndex index = new KeyIndex();
  private long main = 1;

  /** Returns a key of 32 bytes. Consecutive numbers are far apart in the index. */
  private static byte[] key(int number) {
    return "%016x/a-key-of-a-test".formatted(number * 0x9E3779B97F4A7C15L).getBytes(UTF_8);
  }

  private void write(int number, boolean tombstone) {
    index.seek(key(number), new RevisionCursor());
    index.add(++main, 0, tombstone, 100);
  }

  private void fill() {
    for (int i = 0; i < KEYS; i++) {
      write(i, false);
    }
  }

  /** Returns the bytes for each write that were reachable before the writes, and are not after. */
  private long oldGarbagePerWrite(IntConsumer write) {
    IdentityHashMap<Object, Long> old = reachable(index);
    for (int i = 0; i < WRITES; i++) {
      write.accept(i);
    }
    reachable(index).keySet().forEach(old::remove);
    return bytes(old) / WRITES;
  }

  @Test
  void anUpdateLeavesNoGarbageInTheOldGeneration() {
    fill();
    assertThat(oldGarbagePerWrite(i -> write(i, false))).isLessThan(8);
  }

  @Test
  void aDeleteLeavesNoGarbageInTheOldGeneration() {
    fill();
    assertThat(oldGarbagePerWrite(i -> write(i, true))).isLessThan(8);
  }

  @Test
  void aNewKeyLeavesOnlyItsShareOfASplitInTheOldGeneration() {
    fill();
    assertThat(oldGarbagePerWrite(i -> write(KEYS + i, false))).isLessThan(64);
  }

  @Test
  void anUpdateDoesNotCopyItsLeaf() {
    fill();
    List<byte[]> keys = IntStream.range(0, WRITES).mapToObj(IndexHeapTest::key).toList();
    assertThat(allocatedByWriting(keys) / WRITES).isLessThan(1_000);
  }

  @Test
  void aSplitCopiesNoLongSeparators() {
    int keyBytes = 200_000;
    List<byte[]> keys = new ArrayList<>();
    for (int i = 0; i < 60; i++) {
      byte[] key = new byte[keyBytes];
      key[keyBytes - 2 * Leaf.MAX_BYTES] = (byte) i;
      keys.add(key);
    }
    assertThat(allocatedByWriting(keys) / keys.size()).isLessThan(12L * keyBytes);
    assertThat(TreeInvariants.check(index.current())).isEqualTo(keys.size());
  }

  private long allocatedByWriting(List<byte[]> keys) {
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    RevisionCursor cursor = new RevisionCursor();
    long before = threads.getCurrentThreadAllocatedBytes();
    for (byte[] key : keys) {
      index.seek(key, cursor);
      index.add(++main, 0, false, 100);
    }
    return threads.getCurrentThreadAllocatedBytes() - before;
  }

  @Test
  void nearlyAllOfTheIndexIsInLargeArrays() {
    fill();
    IdentityHashMap<Object, Long> objects = reachable(index);
    long all = bytes(objects);
    objects.values().removeIf(size -> size >= 128 << 10);
    assertThat(bytes(objects)).isLessThan(all / 10);
    assertThat(objects.size()).isLessThan(KEYS / 30);
  }

  @Test
  void theEstimateIsWhatTheIndexHolds() {
    fill();
    assertThat(index.heapBytes()).isCloseTo(bytes(reachable(index)), withinPercentage(7));
    assertThat(index.heapBytes() / KEYS).isLessThanOrEqualTo(47);
  }

  @ParameterizedTest
  @ValueSource(ints = {80, 100, 120, 125, 160, 250, 400})
  void longKeysLeaveLessThanAThirdOfTheirSlotsEmpty(int keyBytes) {
    int keys = 2_000;
    for (int i = 0; i < keys; i++) {
      index.seek(ByteBuffer.allocate(keyBytes).putShort((short) i).array(), new RevisionCursor());
      index.add(++main, 0, false, 100);
    }
    assertThat(index.heapBytes() / keys).isLessThan((keyBytes + 10) * 3 / 2);
  }

  @ParameterizedTest
  @ValueSource(strings = {"a", "z"})
  void aShortKeyDoesNotExpandALeafOfLongKeys(String shortKey) {
    int keyBytes = 100_000;
    allocatedByWriting(IntStream.range(0, 40).mapToObj(i -> prefixed('p', keyBytes, i)).toList());
    long before = index.heapBytes();
    assertThat(allocatedByWriting(List.of(shortKey.getBytes(UTF_8)))).isLessThan(3L * keyBytes);
    assertThat(index.heapBytes()).isLessThan(before + 1_000);
    assertThat(TreeInvariants.check(index.current())).isEqualTo(41);
  }

  @Test
  void aCompactionDoesNotMergeLeavesWithDifferentLongPrefixes() {
    int keyBytes = 100_000;
    for (char letter = 'a'; letter <= 'b'; letter++) {
      for (int i = 0; i < 64; i++) {
        index.seek(prefixed(letter, keyBytes, i), new RevisionCursor());
        index.add(++main, 0, i >= 20, 100);
      }
    }
    index.compact(null, main + 1, DropSink.NONE);
    assertThat(index.heapBytes()).isLessThan(3L * keyBytes);
    assertThat(TreeInvariants.check(index.current())).isEqualTo(40);
  }

  @Test
  void deletesAddAFewBytesToEachKeyWhateverItsRevisions() {
    int keys = 200;
    for (int revisions = 1; revisions <= 66; revisions++) {
      KeyIndex deleted = new KeyIndex();
      for (int i = 0; i < keys * revisions; i++) {
        deleted.seek(prefixed('p', 9_000, i % keys), new RevisionCursor());
        deleted.add(++main, 0, false, 100);
      }
      long before = deleted.heapBytes();
      for (int i = 0; i < keys; i++) {
        deleted.seek(prefixed('p', 9_000, i), new RevisionCursor());
        deleted.add(++main, 0, true, 10);
      }
      assertThat(deleted.heapBytes() - before).as("%s revisions", revisions).isLessThan(8L * keys);
    }
  }

  @Test
  void millionsOfRevisionsOfOneKeyAreNeverCopiedAtOnce() {
    int revisions = 1_000_000;
    byte[] key = key(0);
    RevisionCursor at = new RevisionCursor();
    for (int i = 0; i < revisions; i++) {
      index.seek(key, at);
      index.add(++main, i % 3, false, i);
    }
    IndexView before = index.current();
    long floor = 100_001;
    index.compact(null, floor, DropSink.NONE);

    assertThat(bytes(reachable(List.of(index, before)))).isLessThan(17L * revisions);
    assertThat(index.heapBytes()).isCloseTo(bytes(reachable(index)), withinPercentage(3));
    assertThat(index.current().find(key, floor - 1, at)).isFalse();
    for (long revision = floor; revision <= main; revision += 101) {
      index.current().find(key, revision, at);
      assertThat(new long[] {at.main(), at.sub(), at.length()})
          .isEqualTo(new long[] {revision, (revision - 2) % 3, revision - 2});
    }
  }

  private static byte[] prefixed(char letter, int prefixBytes, int number) {
    byte[] key = new byte[prefixBytes + Integer.BYTES];
    Arrays.fill(key, (byte) letter);
    return ByteBuffer.wrap(key).putInt(prefixBytes, number).array();
  }

  @Test
  void eachSliceOfACompactionReturnsItsHeap() {
    fill();
    for (int i = 0; i < KEYS; i++) {
      if (i % 10 != 0) {
        write(i, true);
      }
    }
    long before = index.heapBytes();
    byte[] next = null;
    do {
      next = index.compact(next, main + 1, DropSink.NONE);
      assertThat(bytes(reachable(index))).isLessThan(index.heapBytes() + (600 << 10));
    } while (next != null);
    assertThat(index.heapBytes()).isLessThan(before / 8);
    assertThat(TreeInvariants.check(index.current())).isEqualTo(KEYS / 10);
  }

  static long bytes(IdentityHashMap<Object, Long> objects) {
    return objects.values().stream().mapToLong(Long::longValue).sum();
  }

  /** Returns the objects that a root holds, with their sizes under compressed references. */
  static IdentityHashMap<Object, Long> reachable(Object root) {
    IdentityHashMap<Object, Long> sizes = new IdentityHashMap<>();
    Deque<Object> open = new ArrayDeque<>(List.of(root));
    while (!open.isEmpty()) {
      Object object = open.pop();
      if (!sizes.containsKey(object)) {
        List<Object> held = new ArrayList<>();
        sizes.put(object, (size(object, held) + 7) / 8 * 8);
        held.stream().filter(Objects::nonNull).forEach(open::push);
      }
    }
    return sizes;
  }

  private static long size(Object object, List<Object> held) {
    Class<?> type = object.getClass();
    if (type.isArray()) {
      if (object instanceof Object[] elements) {
        held.addAll(Arrays.asList(elements));
      }
      return 16 + width(type.getComponentType()) * Array.getLength(object);
    }
    if (object instanceof Collection<?> elements) {
      held.addAll(elements);
      return 40 + 4L * elements.size();
    }
    long size = 12;
    for (; type.getPackage().equals(KeyIndex.class.getPackage()); type = type.getSuperclass()) {
      for (Field field : type.getDeclaredFields()) {
        if (!Modifier.isStatic(field.getModifiers())) {
          size += width(field.getType());
          held.add(field.getType().isPrimitive() ? null : valueOf(field, object));
        }
      }
    }
    return size;
  }

  private static Object valueOf(Field field, Object object) {
    try {
      field.setAccessible(true);
      return field.get(object);
    } catch (IllegalAccessException e) {
      throw new LinkageError(field.toString(), e);
    }
  }

  private static long width(Class<?> type) {
    return switch (type.getName()) {
      case "byte", "boolean" -> 1;
      case "char" -> 2;
      case "long" -> 8;
      default -> 4;
    };
  }
}
