package io.kvorum.server.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.mvcc.MvccOptions;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.WriteTxn;
import io.kvorum.mvcc.store.VersionedStore;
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
    MvccStore store = VersionedStore.open(directory, MvccOptions.DEFAULT);
    Scrubber scrubber = new Scrubber(store);
    try (store) {
      write(store, 3);
      for (int step = 0; step < 2; step++) {
        assertThat(scrubber.step()).contains(Scrubber.STEP_PAUSE);
        assertThat(store.openViews()).isZero();
        write(store, 2);
      }
      assertThat(scrubber.step()).contains(Scrubber.PASS_PAUSE);
      assertThat(scrubber.step()).contains(Scrubber.STEP_PAUSE);
    }
    assertThat(scrubber.step()).isEmpty();
  }
}
