package io.kvorum.server.watch;

import static io.kvorum.server.watch.CoreRig.on;
import static io.kvorum.server.watch.CoreRig.raw;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.mvcc.Change;
import io.kvorum.mvcc.KeyValueCodec;
import io.kvorum.mvcc.MvccOptions;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.WriteTxn;
import io.kvorum.mvcc.store.VersionedStore;
import io.kvorum.protocol.etcdserverpb.WatchResponse;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Watches of a real store, whose history is written with and without holes. */
class RevisionHolesTest {
  private static final WatchBounds BOUNDS = WatchBounds.standard(1 << 20);

  private final FakeSink sink = new FakeSink();
  private MvccStore store;
  private CoreRig rig;

  @BeforeEach
  void open(@TempDir Path directory) throws IOException {
    store = VersionedStore.open(directory, MvccOptions.DEFAULT);
    rig = new CoreRig(BOUNDS, 600 * CoreRig.SECOND, _ -> store);
  }

  @AfterEach
  void close() {
    store.close();
  }

  @Test
  void aWatchGetsTheEventsBeforeAHoleAndIsThenCancelledAsCompacted() {
    write(6, List.of(put(2, 0), put(3, 0), put(6, 0)));
    assertThat(replayFrom(1)).containsExactly("2", "3", "compacted at 6");
    assertThat(replayFrom(5)).containsExactly("compacted at 6");
    assertThat(replayFrom(6)).containsExactly("6");
  }

  @Test
  void aHoleAtTheEndOfTheHistoryCancelsToo() {
    write(4, List.of(put(2, 0)));
    assertThat(replayFrom(2)).containsExactly("2", "compacted at 5");
  }

  @Test
  void noPartOfARevisionWithAHoleIsSent() {
    write(5, List.of(put(2, 0), put(3, 0), put(3, 2), put(4, 1), put(5, 0)));
    assertThat(replayFrom(2)).containsExactly("2", "compacted at 4");
    assertThat(replayFrom(4)).containsExactly("compacted at 5");
  }

  @Test
  void aHoleLateInALargeRevisionIsFoundBeforeItsFirstEventIsSent() {
    int records = BOUNDS.revisionRecords() + 10;
    write(
        2,
        IntStream.rangeClosed(0, records)
            .filter(sub -> sub != records - 1)
            .mapToObj(sub -> put(2, sub))
            .toList());
    assertThat(replayFrom(2)).containsExactly("compacted at 3");
  }

  @Test
  void aSyncedWatcherDoesNotSkipAHoleInABatch() {
    rig.core.create(rig.stream(sink), on("a", "z").build(), null, store::revision, 0, 0);
    List<Change> batch = List.of(put(2, 0), put(4, 0));
    write(4, batch);
    rig.core.published(1, 4, batch);
    assertThat(received()).containsExactly("2", "compacted at 4");
  }

  @Test
  void aBumpOfTheRevisionIsNoHole() {
    Change marker = new Change(false, new byte[0], 1_000_002, 0, new byte[0], 0, 0, 0, 0);
    write(1_000_003, List.of(put(2, 0), marker, put(1_000_003, 0)));
    assertThat(replayFrom(2)).containsExactly("2", "1000003");
    assertThat(replayFrom(500)).containsExactly("1000003");
  }

  @Test
  void whatACompactionHasRemovedFromItsOwnRevisionIsNoHole() {
    write(9, List.of(put(3, 0), put(7, 1), put(9, 0)));
    store.compact(8);
    store.publish();
    assertThat(replayFrom(8)).containsExactly("9");
  }

  private static Change put(long main, int sub) {
    byte[] key = raw("k" + main + "." + sub);
    byte[] encoded = KeyValueCodec.put(key, main, main, 1, raw("v"), 0);
    return new Change(false, key, main, sub, encoded, main, 1, 0, 0);
  }

  private void write(long revision, List<Change> changes) {
    WriteTxn txn = store.begin();
    changes.forEach(txn::copy);
    txn.advance(revision);
    txn.end();
    store.publish();
  }

  private List<String> replayFrom(long revision) {
    var request = on("a", "z").setStartRevision(revision).build();
    rig.core.create(rig.stream(sink), request, null, store::revision, 0, 0);
    return received();
  }

  private List<String> received() {
    rig.catchUp();
    List<String> seen = new ArrayList<>();
    for (WatchResponse response : sink.take()) {
      response.getEventsList().forEach(event -> seen.add("" + event.getKv().getModRevision()));
      if (response.getCanceled()) {
        assertThat(response.getCancelReason()).contains("history lacks records");
        seen.add("compacted at " + response.getCompactRevision());
      }
    }
    return seen;
  }
}
