package io.kvorum.mvcc.store;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import io.kvorum.mvcc.MvccOptions;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.RangeQuery;
import io.kvorum.mvcc.ReadView;
import io.kvorum.mvcc.WriteTxn;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Transactions that take several steps, during which the published view gets newer indexes. */
class LargeTransactionTest {
  private static final int KEYS = 5_000;
  private static final byte[] ALL = {0};
  private static final MvccOptions OPTIONS =
      new MvccOptions(0, false, MvccOptions.DEFAULT.failPoint());

  @TempDir Path temp;

  private static String name(int number) {
    return "key/" + (100_000 + number);
  }

  private static void fill(MvccStore store, long lease) {
    WriteTxn txn = store.begin();
    for (int i = 0; i < KEYS; i++) {
      txn.put(name(i).getBytes(UTF_8), new byte[1], lease);
    }
    txn.end();
    store.publish();
  }

  private static void assertLiveKeys(MvccStore store, int expected) {
    try (ReadView view = store.view()) {
      assertThat(view.range(new RangeQuery(ALL, ALL, 0, 0, true)).count()).isEqualTo(expected);
      assertThat(view.range(new RangeQuery(ALL, ALL, 0, 0, false)).records()).hasSize(expected);
      assertThat(view.scan(ALL, ALL, 0)).toIterable().hasSize(expected);
      assertThat(view.get(name(0).getBytes(UTF_8)) != null).isEqualTo(expected > 0);
    }
  }

  @Test
  void readersSeeNothingOfALargeDeleteUntilItIsPublished() throws IOException {
    try (MvccStore store = VersionedStore.open(temp, OPTIONS)) {
      fill(store, 0);
      List<String> deleted = new ArrayList<>();
      WriteTxn txn =
          store.begin(change -> {
            assertThat(change.sub()).isEqualTo(deleted.size());
            deleted.add(new String(change.key(), UTF_8));
            if (change.sub() % 700 == 0) {
              assertLiveKeys(store, KEYS);
            }
          });
      assertThat(txn.deleteRange(ALL, ALL)).isEqualTo(KEYS);
      assertThat(txn.end()).isEmpty();
      assertThat(deleted)
          .isEqualTo(IntStream.range(0, KEYS).mapToObj(LargeTransactionTest::name).toList());
      assertLiveKeys(store, KEYS);
      store.publish();
      assertLiveKeys(store, 0);
    }
  }

  @Test
  void aDeleteThatFillsSeveralSegmentsStoresTheSameHistoryAsSingleDeletes() throws IOException {
    MvccOptions comparing = new MvccOptions(0, true, OPTIONS.failPoint());
    ReadView.HashResult oneByOne;
    try (MvccStore store = VersionedStore.open(temp.resolve("one-by-one"), comparing)) {
      fill(store, 7);
      WriteTxn txn = store.begin();
      IntStream.range(0, KEYS).forEach(i -> txn.deleteRange(name(i).getBytes(UTF_8), null));
      txn.end();
      store.publish();
      try (ReadView view = store.view()) {
        oneByOne = view.hash(0);
      }
    }
    try (MvccStore store = VersionedStore.open(temp.resolve("range"), comparing)) {
      fill(store, 7);
      WriteTxn txn = store.begin();
      txn.deleteRange(ALL, name(1_024).getBytes(UTF_8));
      txn.deleteRange(ALL, ALL);
      assertThat(txn.end()).hasSize(KEYS).allMatch(change -> change.previousLease() == 7);
      store.publish();
      store.checkpoint(1, 1, new byte[0]);
    }
    try (MvccStore store = VersionedStore.open(temp.resolve("range"), comparing);
        ReadView view = store.view()) {
      assertLiveKeys(store, 0);
      assertThat(view.hash(0)).isEqualTo(oneByOne);
    }
  }

  @Test
  void theHeapEstimateSurvivesARestartAndFallsWithACompaction() throws IOException {
    long filled;
    try (MvccStore store = VersionedStore.open(temp, OPTIONS)) {
      fill(store, 7);
      fill(store, 8);
      filled = store.heapBytes();
      assertThat(filled).isBetween(80L * KEYS, 120L * KEYS);
      store.checkpoint(1, 1, new byte[0]);
    }
    try (MvccStore store = VersionedStore.open(temp, OPTIONS)) {
      assertThat(store.heapBytes()).isCloseTo(filled, withinPercentage(10));
      WriteTxn txn = store.begin();
      txn.deleteRange(ALL, ALL);
      txn.end();
      assertThat(store.heapBytes()).isBetween(10L * KEYS, 40L * KEYS);
      WriteTxn later = store.begin();
      later.put(new byte[] {1}, new byte[1], 0);
      later.end();
      store.compact(later.revision());
      store.publish();
      store.physicalCompaction().join();
      assertThat(store.heapBytes()).isBetween(1L, 1_000L);
    }
  }
}
