package io.kvorum.mvcc.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.mvcc.MvccOptions;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.StoreObserver;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** etcd's alert on slow commits must not fire because a checkpoint has much data to seal. */
class CommitDurationTest implements StoreObserver {
  private volatile long sealedNanos;
  private volatile long sinceSealedNanos;
  private volatile long reportedNanos;

  @Override
  public void checkpointed(long nanos) {
    sinceSealedNanos = System.nanoTime() - sealedNanos;
    reportedNanos = nanos;
  }

  @Override
  public void compacted(long removed, long nanos) {}

  @Test
  void aCommitBeginsAfterTheSegmentsAreSealed(@TempDir Path directory) throws Exception {
    try (MvccStore store = VersionedStore.open(directory, MvccOptions.DEFAULT)) {
      store.observe(this);
      store.beginCheckpoint(1, 1, new byte[0], () -> sealedNanos = System.nanoTime()).get();
    }

    assertThat(reportedNanos).isBetween(1L, sinceSealedNanos);
  }
}
