package io.kvorum.mvcc.store;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.files.FailPoint;
import io.kvorum.mvcc.MvccOptions;
import io.kvorum.mvcc.ReadView;
import io.kvorum.mvcc.RevisionLog;
import io.kvorum.mvcc.WriteTxn;
import io.kvorum.mvcc.index.RevisionCursor;
import io.kvorum.mvcc.segment.SegmentedRevisionLog;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** How much a compaction leaves in real segment files, and how much work it does for that. */
@Timeout(120)
class CompactionSpaceTest {
  private static final double SIZE_PER_USED_MAX = 1.3;
  private static final MvccOptions OPTIONS = new MvccOptions(0, false, FailPoint.NONE);

  @TempDir Path directory;

  private final Set<String> live = new HashSet<>();
  private final AtomicLong recordsExamined = new AtomicLong();
  private VersionedStore store;
  private long appliedIndex;

  static LongStream seeds() {
    long first = Long.getLong("kvorum.seed", 1);
    return LongStream.range(first, first + Long.getLong("kvorum.tries", 4));
  }

  @BeforeEach
  void open() throws IOException {
    RevisionLog log = SegmentedRevisionLog.open(directory, OPTIONS);
    store = VersionedStore.open(counting(RevisionLog.class, log), directory);
  }

  @AfterEach
  void close() {
    store.close();
  }

  @Test
  void keysThatComeAndGoBesideStableOnesLeaveNothingBehind() throws Exception {
    putAll("stable/", 2_000, 1_000);
    put("stable/0", 1_000);
    checkpoint();
    for (int round = 0; round < 12; round++) {
      putAll("event/" + round + "/", 3_000, 100);
      deletePrefix("event/");
      compact();
      assertWithinBound("round " + round);
      checkpoint();
    }
    restartAndCompare("the end");
  }

  /** Only the first tombstone of a key has to stay for its old put. */
  @Test
  @Tag("exhaustive")
  void keysThatReturnAgainAndAgainKeepOneTombstoneEach() throws Exception {
    for (int i = 0; i < 2_000; i++) {
      put((i % 20 == 0 ? "flapping/" : "stable/") + "x".repeat(200) + i, 0);
    }
    checkpoint();
    for (int round = 0; round < 12; round++) {
      for (int i = 0; i < 2_000; i += 20) {
        put("flapping/" + "x".repeat(200) + i, 3_000);
      }
      deletePrefix("flapping/");
      compact();
      assertWithinBound("round " + round);
      checkpoint();
    }
    restartAndCompare("the end");
  }

  @ParameterizedTest(name = "-Dkvorum.seed={0}")
  @MethodSource("seeds")
  @Tag("exhaustive")
  void anyMixOfKeysStaysWithinTheBoundAndNoDeletedKeyReturns(long seed) throws Exception {
    Random random = new Random(seed * 0x9e3779b97f4a7c15L);
    String padding = "k".repeat(random.nextBoolean() ? 0 : random.nextInt(300));
    int valueBytesMax = 1 << random.nextInt(11);
    int keys = 1_000 + random.nextInt(3_000);
    for (int i = 0; i < keys; i++) {
      put("stable/" + i + padding, random.nextInt(valueBytesMax));
    }
    for (int round = 0; round < 16; round++) {
      String when = "seed " + seed + ", round " + round;
      for (int burst = random.nextInt(3); burst >= 0; burst--) {
        int kind = random.nextInt(5);
        int range = 1 + random.nextInt(keys);
        for (int n = random.nextInt(keys / 4); n > 0; n--) {
          String key = (kind < 3 ? "stable/" : "event/") + random.nextInt(range) + padding;
          if (kind == 0 || (kind % 2 == 1 && random.nextBoolean())) {
            delete(key);
          } else {
            put(key, random.nextInt(valueBytesMax));
          }
        }
        if (random.nextInt(3) == 0) {
          deletePrefix("event/");
        }
        if (random.nextBoolean()) {
          checkpoint();
        }
      }
      put("marker", 1);
      compactAndCompareHash(store.revision() - (random.nextInt(4) == 0 ? random.nextInt(9) : 0));
      assertWithinBound(when);
      if (random.nextInt(4) == 0) {
        restartAndCompare(when);
      }
    }
    restartAndCompare("seed " + seed);
  }

  @Test
  void aCompactionExaminesWhatItRemovesAndNotTheWholeStore() throws Exception {
    putAll("stable/", 20_000, 100);
    checkpoint();
    for (int round = 0; round < 5; round++) {
      for (int i = 0; i < 10; i++) {
        put("stable/" + (round + i * 2_000), 100);
      }
      putAll("event/" + round + "/", 100, 100);
      deletePrefix("event/");
      recordsExamined.set(0);
      compact();
    }
    assertThat(recordsExamined.get()).as("for 210 removed records").isLessThan(2_000);
  }

  /** An earlier release left such files: a floor, and tombstones far below it. */
  @Test
  void deadRecordsThatARestartFindsAreRemovedWithoutAnotherCompaction() throws Exception {
    putAll("stable/", 1_000, 1_000);
    put("stable/0", 1_000);
    checkpoint();
    putAll("event/", 10_000, 10);
    deletePrefix("event/");
    put("marker", 1);
    store.compact(store.revision()); // The compaction is never published, so no pass begins.
    checkpoint();
    close();
    open();
    store.physicalCompaction().get();
    assertWithinBound("after the restart");
    restartAndCompare("the end");
  }

  @Test
  @Tag("exhaustive")
  void filesDoNotAccumulate() throws Exception {
    for (int round = 0; round < 40; round++) {
      put("stable/" + round, 100);
      putAll("event/", 200, 100);
      deletePrefix("event/");
      compact();
      checkpoint();
    }
    restartAndCompare("the end");
    try (Stream<Path> files = Files.list(directory)) {
      assertThat(files.filter(file -> file.toString().endsWith(".side"))).hasSizeLessThan(12);
    }
  }

  private void assertWithinBound(String when) {
    assertThat((double) store.sizeBytes())
        .as(when)
        .isLessThanOrEqualTo(Math.max(4 << 10, SIZE_PER_USED_MAX * store.sizeInUseBytes()));
  }

  private void restartAndCompare(String when) throws Exception {
    long inUse = store.sizeInUseBytes();
    checkpoint();
    close();
    open();
    StoreView view = store.pin();
    try {
      assertThat(view.index().count(null, null, view.revision())).as(when).isEqualTo(live.size());
      RevisionCursor at = new RevisionCursor();
      assertThat(live)
          .allMatch(key -> view.index().find(bytes(key), view.revision(), at) && !at.tombstone());
    } finally {
      view.release();
    }
    assertThat(store.sizeInUseBytes()).as(when).isEqualTo(inUse);
    store.physicalCompaction().get();
  }

  /** Compares the hash that the compaction keeps with one that reads every row. */
  private void compactAndCompareHash(long floor) throws Exception {
    long earlier = store.compactRevision();
    if (floor <= earlier) {
      return;
    }
    StoreView before = store.pin();
    Hasher hasher = new Hasher(before);
    before
        .log()
        .forEach(
            0,
            floor,
            record -> {
              if (record.main() > earlier || hasher.isNewest(record, floor)) {
                hasher.feed(record);
              }
              return true;
            });
    before.release();
    compact(floor);
    int expected = Hasher.bucketSum().then(hasher.takeSum()).crc();
    assertThat(store.compactionHash(floor))
        .contains(new ReadView.HashResult(expected, earlier, floor));
  }

  private void compact() throws Exception {
    put("marker", 1);
    compact(store.revision());
  }

  private void compact(long floor) throws Exception {
    store.compact(floor);
    store.publish();
    store.physicalCompaction().get();
  }

  private void checkpoint() throws IOException {
    store.checkpoint(++appliedIndex, 1, new byte[0]);
  }

  private void putAll(String prefix, int keys, int valueBytes) {
    for (int i = 0; i < keys; i++) {
      put(prefix + i, valueBytes);
    }
  }

  private void put(String key, int valueBytes) {
    WriteTxn txn = store.begin();
    txn.put(bytes(key), new byte[valueBytes], 0);
    txn.end();
    store.publish();
    live.add(key);
  }

  private void delete(String key) {
    deleteRange(key, key + "\0");
    live.remove(key);
  }

  private void deletePrefix(String prefix) {
    deleteRange(prefix, prefix + "~");
    live.removeIf(key -> key.startsWith(prefix));
  }

  private void deleteRange(String from, String to) {
    WriteTxn txn = store.begin();
    txn.deleteRange(bytes(from), bytes(to));
    txn.end();
    store.publish();
  }

  private static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }

  /** Counts each record that is visited through the log, and each that a rewrite asks about. */
  private <T> T counting(Class<T> type, T target) {
    Object proxy =
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (self, method, arguments) -> {
              if (method.getName().equals("visit") || method.getName().equals("isLive")) {
                recordsExamined.incrementAndGet();
              }
              for (int i = 0; arguments != null && i < arguments.length; i++) {
                arguments[i] = counted(arguments[i]);
              }
              try {
                return counted(method.invoke(target, arguments));
              } catch (InvocationTargetException e) {
                throw e.getCause();
              }
            });
    return type.cast(proxy);
  }

  private Object counted(Object value) {
    return switch (value) {
      case RevisionLog.View view -> counting(RevisionLog.View.class, view);
      case RevisionLog.Visitor visitor -> counting(RevisionLog.Visitor.class, visitor);
      case RevisionLog.Liveness liveness -> counting(RevisionLog.Liveness.class, liveness);
      case null, default -> value;
    };
  }
}
