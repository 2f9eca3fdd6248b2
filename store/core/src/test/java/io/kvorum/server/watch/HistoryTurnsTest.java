package io.kvorum.server.watch;

import static io.kvorum.server.watch.CoreRig.on;
import static io.kvorum.server.watch.CoreRig.put;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.protocol.v1.LaggingWatcher;
import io.kvorum.protocol.v1.LoadClient;
import io.kvorum.server.share.Client;
import org.junit.jupiter.api.Test;

/** The rig's clock stands still, so only the bytes that were sent use up a client's share. */
class HistoryTurnsTest {
  private static final int REVISIONS = 300;

  private final CoreRig rig = new CoreRig();

  private static final class User implements WatchClient {
    private final String name;
    private long sentBytes;

    User(String name) {
      this.name = name;
    }

    @Override
    public Client identity() {
      return Client.ofUser(name);
    }

    @Override
    public LoadClient describe() {
      return LoadClient.newBuilder().setUser(name).build();
    }

    @Override
    public void sent(byte[] key, long bytes) {
      sentBytes += bytes;
    }

    @Override
    public int sharePercent() {
      return 1;
    }
  }

  private User watch(String name, long revision, int watchers) {
    User user = new User(name);
    WatchStream stream = new WatchStream(new FakeSink(), rig.bounds, rig.memory, user);
    rig.core.open(stream);
    for (int i = 0; i < watchers; i++) {
      rig.create(stream, on("k").setStartRevision(revision));
    }
    return user;
  }

  private void writeHistory() {
    for (int i = 0; i < REVISIONS; i++) {
      rig.write(put("k", "v".repeat(10_000)));
    }
  }

  @Test
  void aQuietClientCatchesUpWhileAFloodFromOlderRevisionsRests() {
    writeHistory();
    User flood = watch("flood", 1, 20);
    User quiet = watch("quiet", REVISIONS - 5, 1);
    for (int turn = 0; turn < 1_000; turn++) {
      rig.core.catchUpInTurns();
    }

    assertThat(quiet.sentBytes).isBetween(70_000L, 72_000L);
    assertThat(LaggingWatchers.of(rig.core, "quiet", 100)).isEmpty();
    assertThat(flood.sentBytes).isBetween(10_000_000L, 11_000_000L);
    assertThat(rig.core.catchUpInTurns()).isFalse();
    assertThat(rig.core.nanosUntilTurn()).isBetween(1L, CoreRig.SECOND);
  }

  @Test
  void aUserSeesOnlyItsOwnLaggingWatchersAndRootTheFurthestBehindFirst() {
    writeHistory();
    watch("alice", REVISIONS, 1);
    watch("bob", 2, 1);

    assertThat(LaggingWatchers.of(rig.core, "alice", 10))
        .extracting(LaggingWatcher::getLagRevisions)
        .containsExactly(2L);
    assertThat(LaggingWatchers.of(rig.core, "", 10))
        .extracting(watcher -> watcher.getClient().getUser())
        .containsExactly("bob", "alice");
  }
}
