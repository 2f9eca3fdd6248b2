package io.kvorum.server.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.files.WriteGuard;
import io.kvorum.mvcc.MvccOptions;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.WriteTxn;
import io.kvorum.mvcc.store.VersionedStore;
import io.kvorum.server.metrics.MetricsText;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ScrubberTest {
  private static void write(MvccStore store, int steps) {
    for (int i = 0; i < steps; i++) {
      WriteTxn txn = store.begin();
      txn.put(new byte[] {1}, new byte[(int) Scrubber.STEP_BYTES], 0);
      txn.end();
    }
    store.publish();
  }

  @Test
  void aPassEndsAlthoughWritesOutrunItAndHoldsNoViewBetweenSteps(@TempDir Path directory)
      throws IOException {
    MvccStore store = VersionedStore.open(directory.resolve("store"), MvccOptions.DEFAULT);
    Scrubber scrubber =
        new Scrubber(store, new DutyProgress(directory.resolve("duties"), WriteGuard.NONE));
    try (store) {
      write(store, 3);
      for (int step = 0; step < 2; step++) {
        assertThat(scrubber.step()).isEqualTo(Scrubber.STEP_PAUSE);
        assertThat(store.openViews()).isZero();
        write(store, 2);
      }
      assertThat(scrubber.step()).isEqualTo(Scrubber.PASS_PAUSE);
      assertThat(scrubber.step()).isEqualTo(Scrubber.STEP_PAUSE);
    }
  }

  @Test
  void aPassEndsAlthoughTheMemberRestartsAfterEachStep(@TempDir Path directory) throws IOException {
    try (MvccStore store = VersionedStore.open(directory.resolve("store"), MvccOptions.DEFAULT)) {
      write(store, 3);
      MetricsText metrics = new MetricsText();
      for (int start = 0; start < 4; start++) {
        DutyProgress progress = new DutyProgress(directory.resolve("duties"), WriteGuard.NONE);
        Scrubber scrubber = new Scrubber(store, progress);
        assertThat(scrubber.step()).isEqualTo(Scrubber.STEP_PAUSE);
        progress.save();
        scrubber.collect(metrics);
      }
      assertThat(metrics.toString()).containsOnlyOnce("kvorum_scrubs_total 1");
    }
  }
}
