package io.kvorum.mvcc.store;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.files.FailPoint;
import io.kvorum.mvcc.MvccOptions;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.ReadView;
import io.kvorum.mvcc.ReadView.HashResult;
import io.kvorum.mvcc.RevisionLog;
import io.kvorum.mvcc.SnapshotFiles;
import io.kvorum.mvcc.WriteTxn;
import io.kvorum.mvcc.segment.SegmentedRevisionLog;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class IncrementalHashTest {
  private static final MvccOptions OPTIONS = new MvccOptions(0, false, FailPoint.NONE);

  @TempDir Path temp;
  @AutoClose private MvccStore store;
  private IncrementalHash hashes;
  private final AtomicLong rowsRead = new AtomicLong();

  private record Waiting(IncrementalHash.Pinned state, HashResult expected) {}

  @BeforeEach
  void open() throws IOException {
    RevisionLog log = SegmentedRevisionLog.open(temp.resolve("store"), OPTIONS);
    store = VersionedStore.open(wrap(RevisionLog.class, log, UnaryOperator.identity()), temp);
    hashes = new IncrementalHash(store);
  }

  /** Returns a proxy whose views count the rows that their visitors see. */
  private <T> T wrap(Class<T> type, T target, UnaryOperator<Object> onArgument) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (_, method, arguments) -> {
              for (int i = 0; arguments != null && i < arguments.length; i++) {
                arguments[i] = onArgument.apply(arguments[i]);
              }
              Object result = method.invoke(target, arguments);
              return result instanceof RevisionLog.View view
                  ? wrap(RevisionLog.View.class, view, this::counting)
                  : result;
            }));
  }

  private Object counting(Object argument) {
    if (argument instanceof RevisionLog.Visitor visitor) {
      return (RevisionLog.Visitor)
          record -> {
            rowsRead.incrementAndGet();
            return visitor.visit(record);
          };
    }
    return argument;
  }

  private static byte[] key(int number) {
    return ("k" + number).getBytes(UTF_8);
  }

  private static void put(MvccStore into, int from, int to, String value) {
    for (int i = from; i < to; i++) {
      WriteTxn txn = into.begin();
      txn.put(key(i), value.getBytes(UTF_8), 0);
      txn.end();
    }
    into.publish();
  }

  private void compact() {
    store.compact(store.revision());
    store.publish();
    store.physicalCompaction().join();
  }

  private HashResult expected() {
    try (ReadView view = store.view()) {
      return view.hash(0);
    }
  }

  /** Checks the hash of the newest state, and returns how many rows were read for it. */
  private long rowsForHash(boolean readAll) {
    HashResult expected = expected();
    try (IncrementalHash.Pinned state = hashes.pin()) {
      rowsRead.set(0);
      assertThat(state.hash(readAll)).isEqualTo(expected);
      return rowsRead.get();
    }
  }

  @Test
  void aHashReadsOnlyTheChangedRowsAndTheirNeighbours() {
    put(store, 0, 5_000, "first");
    assertThat(rowsForHash(false)).isGreaterThanOrEqualTo(5_000);
    put(store, 100, 110, "second");
    assertThat(rowsForHash(false)).isLessThan(20);
    compact();
    assertThat(rowsForHash(false)).isLessThan(100);
    put(store, 2_000, 2_001, "above the floor");
    assertThat(rowsForHash(false)).isLessThan(100);
    put(store, 3_000, 3_001, "compacted before any hash saw it");
    compact();
    assertThat(rowsForHash(false)).isLessThan(100);
    assertThat(rowsForHash(true)).isGreaterThanOrEqualTo(5_000);
  }

  @Test
  void aReceivedSnapshotDiscardsTheChecksums() throws IOException {
    put(store, 0, 100, "diverged");
    rowsForHash(false);
    Path received = Files.createDirectory(temp.resolve("received"));
    try (MvccStore leader = VersionedStore.open(temp.resolve("leader"), OPTIONS)) {
      put(leader, 0, 101, "right");
      leader.checkpoint(1, 1, new byte[0]);
      try (SnapshotFiles files = leader.snapshot()) {
        for (SnapshotFiles.Entry file : files.entries()) {
          ByteBuffer bytes = ByteBuffer.allocate((int) file.length());
          files.read(file.name(), 0, bytes);
          Files.write(received.resolve(file.name()), bytes.array());
        }
      }
    }
    store.install(received);
    rowsForHash(false);
  }

  /** Few keys reach the exceptions of etcd's hash. States are hashed late and out of order. */
  @ParameterizedTest
  @CsvSource({"1, 2", "2, 5", "3, 40", "4, 300", "5, 300", "6, 2000"})
  void everyHashEqualsOneThatReadsEverything(long seed, int keys) {
    Random random = new Random(Long.getLong("kvorum.seed", 0) + seed);
    List<Waiting> waiting = new ArrayList<>();
    for (int step = 0; step < 3_000; step++) {
      WriteTxn txn = store.begin();
      for (int i = random.nextInt(4); i >= 0; i--) {
        byte[] key = key(random.nextInt(keys));
        if (random.nextInt(3) == 0) {
          txn.deleteRange(key, null);
        } else {
          txn.put(key, new byte[random.nextInt(50) == 0 ? 40_000 : random.nextInt(20)], 0);
        }
      }
      txn.end();
      store.publish();
      long floor = store.revision() - (random.nextBoolean() ? 0 : random.nextInt(100));
      if (random.nextInt(25) == 0 && floor > Math.max(0, store.compactRevision())) {
        store.compact(floor);
        store.publish();
      }
      if (random.nextInt(10) == 0) {
        waiting.add(new Waiting(hashes.pin(), expected()));
      }
      if (!waiting.isEmpty() && random.nextInt(8) == 0) {
        Waiting next = random.nextInt(10) == 0 ? waiting.removeLast() : waiting.removeFirst();
        try (IncrementalHash.Pinned state = next.state()) {
          assertThat(state.hash(false)).as("step %d", step).isEqualTo(next.expected());
        }
      }
    }
    waiting.forEach(rest -> rest.state().close());
  }
}
