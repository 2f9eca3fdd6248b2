package io.kvorum.server.watch;

import static io.kvorum.server.watch.CoreRig.on;
import static io.kvorum.server.watch.CoreRig.put;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import io.kvorum.mvcc.Change;
import io.kvorum.mvcc.MvccOptions;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.mvcc.WriteTxn;
import io.kvorum.mvcc.store.VersionedStore;
import io.kvorum.protocol.etcdserverpb.ResponseHeader;
import io.kvorum.protocol.etcdserverpb.WatchCreateRequest;
import io.kvorum.protocol.etcdserverpb.WatchResponse;
import io.kvorum.server.auth.Principal;
import io.kvorum.server.base.Await;
import io.kvorum.server.base.Limits;
import io.kvorum.server.kv.ColdStore;
import io.kvorum.server.metrics.MetricsText;
import io.kvorum.server.share.HeapBudget;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The hub with its thread, and a writer in the raft thread's place. */
class WatchHubTest {
  private static final Limits LIMITS = new Limits(1_572_864, 128, 100, 1_000, 0, 600_000);

  @TempDir Path directory;
  private MvccStore store;
  private WatchHub hub;

  @BeforeEach
  void start() throws Exception {
    store = VersionedStore.open(directory, MvccOptions.DEFAULT);
    hub = new WatchHub(store, r -> ResponseHeader.newBuilder().setRevision(r).build(), LIMITS, System::nanoTime, new Random(1));
    hub.start();
  }

  @AfterEach
  void stop() {
    hub.close();
    store.close();
  }

  /** Takes everything; can be made to keep the watch thread in a call. */
  private static class Sink implements WatchSink {
    final BlockingQueue<WatchResponse> received = new LinkedBlockingQueue<>();
    volatile Thread sender;

    @Override
    public boolean isReady() {
      return true;
    }

    @Override
    public void send(WatchMessage message) {
      sender = Thread.currentThread();
      received.add(message.toResponse());
    }

    @Override
    public void request(int count) {}

    @Override
    public void close(Status status) {}

    WatchResponse next() throws InterruptedException {
      WatchResponse response = received.poll(30, TimeUnit.SECONDS);
      assertThat(response).isNotNull();
      return response;
    }
  }

  private void write(CoreRig.Op op) {
    WriteTxn txn = store.begin();
    op.run(txn);
    List<Change> changes = txn.end();
    store.publish();
    hub.published(store.revision(), changes);
  }

  @Test
  void batchesAreSkippedOnlyWhileNobodyWatches() throws Exception {
    AtomicBoolean stopped = new AtomicBoolean();
    Thread writer =
        Thread.ofPlatform()
            .start(
                () -> {
                  while (!stopped.get()) {
                    write(put("a", "v"));
                  }
                });
    try {
      for (int round = 0; round < 300; round++) {
        Sink sink = new Sink();
        WatchStream stream = hub.open(sink);
        hub.create(stream, on("a").build(), Principal.UNRESTRICTED, null);
        WatchResponse created = sink.next();
        assertThat(created.getCreated()).isTrue();
        long expected = created.getHeader().getRevision() + 1;
        for (int i = 0; i < 3; i++) {
          for (var event : sink.next().getEventsList()) {
            assertThat(event.getKv().getModRevision()).isEqualTo(expected++);
          }
        }
        hub.closed(stream);
      }
    } finally {
      stopped.set(true);
      writer.join();
    }
  }

  @Test
  void tellsHowLongResponsesTake() throws Exception {
    Sink sink = new Sink();
    WatchStream stream = hub.open(sink);
    hub.create(stream, on("a").build(), Principal.UNRESTRICTED, null);
    assertThat(sink.next().getCreated()).isTrue();
    write(put("a", "v"));
    assertThat(sink.next().getEventsCount()).isEqualTo(1);
    // Answered by the watch thread, so what it has done before is counted.
    hub.progress(stream);
    sink.next();
    MetricsText text = new MetricsText();
    hub.collect(text);
    String loop = "etcd_debugging_server_watch_send_loop_";
    assertThat(text.toString())
        .contains(loop + "watch_stream_duration_seconds_count 1\n", loop + "watch_stream_duration_per_event_seconds_count 1\n")
        .containsPattern(loop + "control_stream_duration_seconds_count [12]\n")
        .contains(loop + "progress_duration_seconds_count 0\n");
  }

  @ParameterizedTest
  @CsvSource({"4, 1, 1, true", "1, 4, 1, true", "5, 1, 1, false", "3, 2, 1, false", "1, 5, 1, false", "1, 1, 40000, false"})
  void theWriterDeliversOnlySmallBatchesToFewWatchers(int watchers, int keys, int valueBytes, boolean direct) throws Exception {
    Sink sink = watch(on("a", "b"));
    for (int i = 1; i < watchers; i++) {
      watch(on("a", "b"));
    }
    awaitIdle(sink.sender);
    write(txn -> IntStream.range(0, keys).forEach(i -> put("a" + i, "x".repeat(valueBytes)).run(txn)));
    assertThat(sink.next().getEventsCount()).isEqualTo(keys);
    assertThat(sink.sender == Thread.currentThread()).isEqualTo(direct);
  }

  @ParameterizedTest
  @CsvSource({"100, false, true", "40000, false, false", "100, true, false"})
  void theWriterLeavesLargePreviousValuesAndTheGatewayToTheWatchThread(int previousBytes, boolean inProcess, boolean direct) throws Exception {
    write(put("a", "x".repeat(previousBytes)));
    Sink sink =
        new Sink() {
          @Override
          public boolean isInProcess() {
            return inProcess;
          }
        };
    hub.create(hub.open(sink), on("a").setPrevKv(true).build(), Principal.UNRESTRICTED, null);
    assertThat(sink.next().getCreated()).isTrue();
    awaitIdle(sink.sender);
    write(put("a", "v"));
    assertThat(sink.next().getEvents(0).getPrevKv().getValue()).hasSize(previousBytes);
    assertThat(sink.sender == Thread.currentThread()).isEqualTo(direct);
  }

  @Test
  void anEventThatFindsNoBufferIsSentWithoutAnotherWrite() throws Exception {
    AtomicBoolean refusesOnce = new AtomicBoolean();
    Sink sink =
        new Sink() {
          @Override
          public boolean reserve(long bytes) {
            return !refusesOnce.getAndSet(false);
          }
        };
    hub.create(hub.open(sink), on("a").build(), Principal.UNRESTRICTED, null);
    assertThat(sink.next().getCreated()).isTrue();
    awaitIdle(sink.sender);
    refusesOnce.set(true);
    write(put("a", "v"));
    assertThat(sink.next().getEventsCount()).isOne();
    assertThat(refusesOnce).isFalse();
  }

  @Test
  void aFailedDeliveryEndsTheStreamsAndNotTheWriter() throws Exception {
    CompletableFuture<Status> ended = new CompletableFuture<>();
    Sink broken =
        new Sink() {
          @Override
          public void send(WatchMessage message) {
            super.send(message);
            if (message.eventCount() > 0) {
              throw new IllegalArgumentException("planted");
            }
          }

          @Override
          public void close(Status status) {
            ended.complete(status);
          }
        };
    hub.create(hub.open(broken), on("a").build(), Principal.UNRESTRICTED, null);
    assertThat(broken.next().getCreated()).isTrue();
    awaitIdle(broken.sender);
    write(put("a", "v"));
    assertThat(ended.get(30, TimeUnit.SECONDS).getCode()).isEqualTo(Status.Code.UNAVAILABLE);
    Sink next = watch(on("a"));
    write(put("a", "w"));
    assertThat(next.next().getEvents(0).getKv().getModRevision()).isEqualTo(store.revision());
  }

  /** Requires two checks in a row, because a watch thread can be woken once more for commands that it has already run. */
  private void awaitIdle(Thread watchThread) throws Exception {
    AtomicInteger checks = new AtomicInteger();
    Await.until("the watch thread is idle", 30, () -> {
      boolean parked = LockSupport.getBlocker(watchThread) == hub && watchThread.getState() == Thread.State.TIMED_WAITING;
      return checks.updateAndGet(inARow -> parked ? inARow + 1 : 0) > 1;
    });
  }

  @Test
  void aBatchWithoutRoomIsFoundInHistory() throws Exception {
    CountDownLatch inCall = new CountDownLatch(1);
    CountDownLatch goOn = new CountDownLatch(1);
    Sink stuck =
        new Sink() {
          @Override
          public void send(WatchMessage message) {
            super.send(message);
            if (message.toResponse().getEventsCount() > 0) {
              inCall.countDown();
              try {
                assertThat(goOn.await(30, TimeUnit.SECONDS)).isTrue();
              } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
              }
            }
          }
        };
    hub.create(hub.open(stuck), on("a").build(), Principal.UNRESTRICTED, null);
    assertThat(stuck.next().getCreated()).isTrue();
    String megabyte = "x".repeat(1 << 20);
    write(put("a", megabyte));
    assertThat(inCall.await(30, TimeUnit.SECONDS)).isTrue();
    int writes = (int) (hub.memory().shares().watchQueueBytes() >> 20) + 6;
    for (int i = 0; i < writes; i++) {
      write(put("a", megabyte));
    }
    goOn.countDown();
    for (long expected = 2; expected <= writes + 2; ) {
      for (var event : stuck.next().getEventsList()) {
        assertThat(event.getKv().getModRevision()).isEqualTo(expected++);
      }
    }
    assertThat(stuck.received).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"true, 1", "false, 1", "true, 3000", "false, 3000"})
  void aWatcherThatWaitsForTheDiskDelaysNoOther(boolean replays, int keys) throws Exception {
    hub.close();
    ColdStore cold = new ColdStore(store);
    hub = new WatchHub(cold.store, r -> ResponseHeader.newBuilder().setRevision(r).build(), LIMITS, System::nanoTime, new Random(1));
    hub.start();
    write(txn -> IntStream.range(0, keys).forEach(i -> put("a" + i, "old").run(txn)));
    CompletableFuture<Void> reading = new CompletableFuture<>();
    CompletableFuture<Void> released = new CompletableFuture<>();
    cold.duringDiskRead =
        () -> {
          if (reading.complete(null)) {
            released.join();
          }
        };
    Sink slow = watch(replays ? on("a", "b").setStartRevision(2) : on("a", "b").setPrevKv(true));
    try {
      if (!replays) {
        write(txn -> txn.deleteRange(CoreRig.raw("a"), CoreRig.raw("b")));
      }
      reading.get(30, TimeUnit.SECONDS);
      assertThat(cold.diskReadThreads).doesNotContain("watch");
      Sink live = watch(on("b"));
      write(put("b", "new"));
      assertThat(live.next().getEventsCount()).isOne();
      assertThat(watch(on("b").setStartRevision(store.revision())).next().getEventsCount()).isOne();
      assertThat(slow.received).isEmpty();
    } finally {
      released.complete(null);
    }
    assertThat(slow.next().getEventsList()).hasSize(keys).allMatch(event -> (replays ? event.getKv() : event.getPrevKv()).getValue().toStringUtf8().equals("old"));
    write(put("a", "later"));
    assertThat(slow.next().getEvents(0).getKv().getModRevision()).isEqualTo(store.revision());
    assertThat(cold.diskReadThreads).doesNotContain("watch");
  }

  private Sink watch(WatchCreateRequest.Builder request) throws InterruptedException {
    Sink sink = new Sink();
    hub.create(hub.open(sink), request.build(), Principal.UNRESTRICTED, null);
    assertThat(sink.next().getCreated()).isTrue();
    return sink;
  }

  @Test
  void historyLoadsCountAgainstTheHeapUntilTheyEnd() throws Exception {
    HeapBudget heap = new HeapBudget(4 << 20);
    LongSupplier otherLoad = heap.limit(() -> 4 << 20, () -> 0, 1);
    long idle = otherLoad.getAsLong();
    CompletableFuture<Void> disk = new CompletableFuture<>();
    HistoryLoader.newThreads(heap).execute(disk::join);
    assertThat(otherLoad.getAsLong()).isLessThan(idle);
    disk.complete(null);
    Await.until("the load has ended", 30, () -> otherLoad.getAsLong() == idle);
  }
}
