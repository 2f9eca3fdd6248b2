package io.kvorum.server.maintenance;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import io.kvorum.mvcc.MvccOptions;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.WriteTxn;
import io.kvorum.mvcc.store.VersionedStore;
import io.kvorum.protocol.etcdserverpb.HashKVResponse;
import io.kvorum.raft.Membership;
import io.kvorum.raft.RaftStatus;
import io.kvorum.raft.Role;
import io.kvorum.server.base.Completion;
import io.kvorum.server.base.Limits;
import io.kvorum.server.kernel.Kernel;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The voters are 1, 2 and 3. A voter responds only when the test says so. */
final class ConversionHashCheckTest {
  private static final HashKVResponse EMPTY_STORE =
      HashKVResponse.newBuilder()
          .setHashRevision(1)
          .setCompactRevision(-1)
          .setHash(1084519789)
          .build();

  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private final Map<Long, BlockingQueue<Completion<HashKVResponse>>> calls =
      Map.of(
          1L,
          new LinkedBlockingQueue<>(),
          2L,
          new LinkedBlockingQueue<>(),
          3L,
          new LinkedBlockingQueue<>());
  private MvccStore store;

  @BeforeEach
  void open(@TempDir Path directory) throws IOException {
    store =
        VersionedStore.open(directory, new MvccOptions(0, true, MvccOptions.DEFAULT.failPoint()));
  }

  @AfterEach
  void close() {
    threads.shutdownNow();
    store.close();
  }

  private CompletableFuture<Optional<String>> start(long self, Duration patience) {
    Membership membership =
        new Membership(new TreeSet<>(calls.keySet()), new TreeSet<>(Set.of(4L)));
    RaftStatus status = new RaftStatus(self, Role.FOLLOWER, 1, 2, 1, 1, 1, membership, 0, Map.of());
    Limits limits = new Limits(1 << 20, 128, 100, 1000, 0, 1000);
    Kernel kernel = new Kernel(9, self, store, () -> status, null, read -> read.done(null), limits);
    PeerHashes peers = (member, revision, completion) -> calls.get(member).add(completion);
    return new ConversionHashCheck(
            kernel, membership, new ContentHash(kernel, Runnable::run), peers, patience)
        .start(threads);
  }

  private Completion<HashKVResponse> callTo(long voter) throws InterruptedException {
    return calls.get(voter).take();
  }

  @Test
  void oneAgreeingVoterIsEnoughAndIsAskedUntilItHasCaughtUp() throws Exception {
    var outcome = start(1, Duration.ofHours(1));
    callTo(2).failed(Status.UNAVAILABLE.asRuntimeException());
    callTo(2).done(EMPTY_STORE.toBuilder().setHashRevision(0).build());
    Completion<HashKVResponse> third = callTo(2);
    assertThat(outcome).isNotDone();
    third.done(EMPTY_STORE);
    assertThat(outcome.get()).isEmpty();
  }

  @Test
  void oneDifferentVoterIsOutvoted() throws Exception {
    var outcome = start(1, Duration.ofHours(1));
    callTo(2).done(EMPTY_STORE.toBuilder().setHash(7).build());
    callTo(3).done(EMPTY_STORE);
    assertThat(outcome.get()).isEmpty();
  }

  @Test
  void anotherHashOrARevisionThatNeverArrivesIsADifference() throws Exception {
    var outcome = start(1, Duration.ofHours(1));
    callTo(2).done(EMPTY_STORE.toBuilder().setHash(7).build());
    callTo(3).done(EMPTY_STORE.toBuilder().setHashRevision(5).build());
    assertThat(outcome.get())
        .contains(
            "member 2: its hash at revision 1 is 7 instead of 1084519789; member 3: its revision is"
                + " 5 instead of 1");
  }

  @Test
  void aMajorityThatStaysBehindIsADifference() throws Exception {
    var outcome = start(1, Duration.ZERO);
    callTo(2).done(EMPTY_STORE.toBuilder().setHashRevision(0).build());
    callTo(3).done(EMPTY_STORE.toBuilder().setHashRevision(0).build());
    assertThat(outcome.get().orElseThrow()).contains("its revision is 0 instead of 1");
  }

  @Test
  void aVoterThatIsBehindGetsTimeWhileItAdvances() throws Exception {
    for (int i = 0; i < 9; i++) {
      WriteTxn txn = store.begin();
      txn.put(new byte[] {1}, new byte[0], 0);
      txn.end();
    }
    store.publish();
    // The pauses between the calls are 50, 100 and 200 ms.
    var outcome = start(1, Duration.ofMillis(300));
    callTo(3).done(EMPTY_STORE.toBuilder().setHashRevision(99).build());
    for (int revision = 1; revision <= 4; revision++) {
      callTo(2).done(EMPTY_STORE.toBuilder().setHashRevision(revision).build());
    }
    assertThat(calls.get(2L).poll(30, TimeUnit.SECONDS)).isNotNull();
    assertThat(outcome).isNotDone();
  }

  @Test
  void aLearnerDoesNotCountItself() throws Exception {
    var outcome = start(4, Duration.ofHours(1));
    callTo(1).done(EMPTY_STORE);
    callTo(2).done(EMPTY_STORE.toBuilder().setHash(7).build());
    callTo(3).done(EMPTY_STORE.toBuilder().setHash(7).build());
    assertThat(outcome.get()).isPresent();
  }
}
