package io.kvorum.mvcc.segment;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.files.FailPoint;
import io.kvorum.mvcc.MvccOptions;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.RangeQuery;
import io.kvorum.mvcc.ReadView;
import io.kvorum.mvcc.SnapshotFiles;
import io.kvorum.mvcc.WriteTxn;
import io.kvorum.mvcc.store.Transfers;
import io.kvorum.mvcc.store.VersionedStore;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A store whose data takes half of the heap, as the memory quota allows, in a JVM of its own. */
@Tag("exhaustive")
class HalfFullHeapTest {
  private static final MvccOptions OPTIONS = new MvccOptions(0, true, FailPoint.NONE);
  private static final byte[] EVERYTHING = {0};
  private static final int PUTS_PER_TXN = 100;

  enum Data {
    DISTINCT_KEYS(i -> ByteBuffer.allocate(1_000).putInt(i).array(), 0),
    LEASED_KEYS(i -> ByteBuffer.allocate(4_004).putInt(4_000, i).array(), 7);

    private final IntFunction<byte[]> key;
    private final long lease;

    Data(IntFunction<byte[]> key, long lease) {
      this.key = key;
      this.lease = lease;
    }
  }

  @ParameterizedTest
  @EnumSource(Data.class)
  void itIsCompactedReplacedByASnapshotAndReopened(Data data, @TempDir Path directory)
      throws Exception {
    List<String> flags =
        List.of(
            "-Xmx64m",
            "-XX:+UseSerialGC",
            "-XX:+ExitOnOutOfMemoryError",
            "-XX:TieredStopAtLevel=1");
    try (ChildJvm child = new ChildJvm(flags, Child.class, data.name(), directory.toString())) {
      child.await("reopened");
      assertThat(child.awaitExit()).isZero();
    }
  }

  static final class Child {
    /** Stands for the leases, which hold their keys until after an install. */
    private final List<byte[]> leasedKeys = new ArrayList<>();

    private final Data data;
    private int puts;

    private Child(Data data) {
      this.data = data;
    }

    public static void main(String[] arguments) throws Exception {
      Child child = new Child(Data.valueOf(arguments[0]));
      Path directory = Path.of(arguments[1]);
      long keys = child.fillCompactAndInstall(directory);
      child.leasedKeys.clear();
      try (MvccStore store = VersionedStore.open(directory.resolve("store"), OPTIONS)) {
        assertThat(count(store)).isEqualTo(keys);
        child.attachLeasedKeys(store);
      }
      System.out.println("reopened");
    }

    private long fillCompactAndInstall(Path directory) throws Exception {
      try (MvccStore store = VersionedStore.open(directory.resolve("store"), OPTIONS)) {
        while (store.heapBytes() < Runtime.getRuntime().maxMemory() / 2) {
          put(store, puts, 1);
          puts += PUTS_PER_TXN;
        }
        compactEveryLeaf(store);
        long keys = count(store);
        store.checkpoint(1, 1, new byte[0]);
        Path received = directory.resolve("received");
        try (SnapshotFiles snapshot = store.snapshot()) {
          Transfers.complete(snapshot, store.receive(snapshot.entries()), received);
        }
        CompletableFuture<Long> readMeanwhile = new CompletableFuture<>();
        store.install(
            received,
            _ -> {
              assertThat(store.isReplacingIndex()).isTrue();
              readMeanwhile.completeAsync(() -> count(store));
            });
        assertThat(store.isReplacingIndex()).isFalse();
        assertThat(readMeanwhile.get()).isEqualTo(keys);
        attachLeasedKeys(store);
        return keys;
      }
    }

    /** Leaves nearly all of the index, so that a copy of it would not fit. */
    private void compactEveryLeaf(MvccStore store) throws Exception {
      int stride = 5;
      for (int first = 0; first + stride * PUTS_PER_TXN <= puts; first += stride * PUTS_PER_TXN) {
        put(store, first, stride);
      }
      store.compact(store.revision());
      store.publish();
      store.physicalCompaction().get();
    }

    private void put(MvccStore store, int first, int stride) throws Exception {
      WriteTxn txn = store.begin();
      for (int i = first; i < first + stride * PUTS_PER_TXN; i += stride) {
        byte[] key = data.key.apply(i);
        txn.put(key, new byte[0], data.lease);
        if (data.lease != 0 && i >= puts) {
          leasedKeys.add(key);
        }
      }
      txn.end();
      store.publish();
      if (store.wantsCheckpoint()) {
        store.checkpoint(1, 1, new byte[0]);
      }
    }

    private void attachLeasedKeys(MvccStore store) {
      leasedKeys.clear();
      store.forEachLeased((key, _) -> leasedKeys.add(key));
      assertThat(leasedKeys.size()).isEqualTo(data.lease == 0 ? 0 : puts);
    }

    private static long count(MvccStore store) {
      try (ReadView view = store.view()) {
        return view.range(new RangeQuery(EVERYTHING, EVERYTHING, 0, 0, true)).count();
      }
    }
  }
}
