package io.kvorum.mvcc.store;

import static io.kvorum.mvcc.store.StoreSnapshotTest.ship;
import static io.kvorum.mvcc.store.StoreSnapshotTest.write;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.files.FailPoint;
import io.kvorum.mvcc.MvccOptions;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.ReadView;
import io.kvorum.mvcc.SnapshotFiles;
import io.kvorum.mvcc.WriteTxn;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The store's background threads against the thread that applies entries. */
class BackgroundWorkTest {
  private static final MvccOptions OPTIONS = new MvccOptions(0, false, FailPoint.NONE);

  @TempDir Path directory;

  @Test
  void noCallbackRunsOnTheSealThread() throws Exception {
    CompletableFuture<Void> registered = new CompletableFuture<>();
    FailPoint failingSeal =
        name -> {
          if (name.equals("mvcc.seal.before-force")) {
            registered.join();
            throw new IllegalStateException("the disk failed");
          }
        };
    try (MvccStore store = VersionedStore.open(directory, new MvccOptions(0, false, failingSeal))) {
      write(store, 1, 10);
      CompletableFuture<String> thread =
          store.defragment().handle((done, failure) -> Thread.currentThread().getName());
      registered.complete(null);
      assertThat(thread.join()).isNotEqualTo("kvorum-segment-seal");
    }
  }

  @Test
  void aCheckpointHoldsItsOwnStateWhateverIsWrittenAndCompactedMeanwhile() throws Exception {
    CompletableFuture<Void> released =
        new CompletableFuture<Void>().orTimeout(30, TimeUnit.SECONDS);
    ReadView.HashResult expected;
    try (MvccStore store = VersionedStore.open(directory, OPTIONS)) {
      write(store, 1, 200);
      try (ReadView view = store.view()) {
        expected = view.hash(0);
      }
      CompletableFuture<Void> durable = store.beginCheckpoint(7, 1, new byte[0], released::join);
      write(store, 2, 200);
      store.compact(store.revision());
      store.publish();
      CompletableFuture<Void> rewritten = store.defragment();
      while (store.sizeInUseBytes() == store.sizeBytes() && !released.isDone()) {
        Thread.onSpinWait();
      }
      assertThat(store.checkpointIndex()).isZero();
      released.complete(null);
      durable.join();
      rewritten.join();
      assertThat(store.checkpointIndex()).isEqualTo(7);
    }
    try (MvccStore store = VersionedStore.open(directory, OPTIONS);
        ReadView view = store.view()) {
      assertThat(view.hash(0)).isEqualTo(expected);
      write(store, 2, 200);
    }
  }

  @Test
  void askingForADefragmentationDoesNotWaitForATransaction() throws Exception {
    try (MvccStore store = VersionedStore.open(directory, OPTIONS)) {
      CompletableFuture<Void> defragmented;
      WriteTxn txn = store.begin();
      try {
        defragmented = CompletableFuture.supplyAsync(store::defragment).get(10, TimeUnit.SECONDS);
      } finally {
        txn.end();
      }
      defragmented.join();
    }
  }

  @Test
  @Tag("randomized")
  void writesCheckpointsCompactionsAndInstallsOverlapWithoutHangingOrLosingRecords()
      throws Exception {
    long seed = Long.getLong("kvorum.seed", 1);
    int rounds = Integer.getInteger("kvorum.tries", Boolean.getBoolean("kvorum.quick") ? 20 : 150);
    Random random = new Random(seed);
    try (MvccStore leader = VersionedStore.open(directory.resolve("leader"), OPTIONS);
        MvccStore follower = VersionedStore.open(directory.resolve("follower"), OPTIONS)) {
      for (int round = 1; round <= rounds; round++) {
        List<CompletableFuture<Void>> background = new ArrayList<>();
        work(leader, random, round, background);
        leader.checkpoint(round, 1, new byte[0]);
        Path sent = directory.resolve("sent" + round);
        try (SnapshotFiles snapshot = leader.snapshot()) {
          ship(snapshot, sent);
        }
        work(follower, random, round, background);
        LockSupport.parkNanos(random.nextInt(3_000_000)); // Varies what the install meets.
        follower.install(sent);
        background.add(follower.defragment());
        background.forEach(CompletableFuture::join);
        try (ReadView expected = leader.view();
            ReadView actual = follower.view()) {
          assertThat(actual.hash(0))
              .as("seed %d, round %d", seed, round)
              .isEqualTo(expected.hash(0));
        }
        assertThat(follower.sizeInUseBytes())
            .as("seed %d, round %d", seed, round)
            .isEqualTo(leader.sizeInUseBytes());
      }
    }
  }

  private static void work(
      MvccStore store, Random random, int index, List<CompletableFuture<Void>> background)
      throws IOException {
    for (int step = 0; step < 4; step++) {
      write(store, random.nextLong(), 20);
      switch (random.nextInt(4)) {
        case 0 -> background.add(store.beginCheckpoint(index, 1, new byte[0], () -> {}));
        case 1 -> background.add(store.defragment());
        default -> {
          store.compact(store.revision());
          store.publish();
          background.add(store.physicalCompaction());
        }
      }
    }
  }
}
