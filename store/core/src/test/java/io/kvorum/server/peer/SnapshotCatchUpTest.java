package io.kvorum.server.peer;

import static io.kvorum.server.peer.TestPeer.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.files.FailPoint;
import io.kvorum.server.base.FreePorts;
import io.kvorum.server.cluster.Genesis;
import io.kvorum.server.cluster.Member;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A follower of three real members has fallen behind the leader's log, and needs a snapshot. */
@Tag("integration")
class SnapshotCatchUpTest {
  private static final String OFFER = "peer.snapshot.offer-received";
  private static final String CHUNK = "peer.snapshot.chunk-written";
  private static final int VALUE_BYTES = 4_000;

  @TempDir Path directory;
  private final Map<Long, RealMember> running = new TreeMap<>();
  private final Map<Long, Integer> ports = new TreeMap<>();
  private final List<Member> founders = new ArrayList<>();
  private final Random random = new Random(1);
  private final List<String> reached = new CopyOnWriteArrayList<>();
  private final CountDownLatch paused = new CountDownLatch(1);
  private final CountDownLatch resume = new CountDownLatch(1);
  private long lagging;
  private volatile boolean holdsMerges;

  @BeforeEach
  void found() throws Exception {
    for (long id = 1; id <= 3; id++) {
      ports.put(id, FreePorts.one());
      String url = "http://127.0.0.1:" + ports.get(id);
      founders.add(new Member(id, "m" + id, List.of(url), List.of(), false, 0));
    }
    for (long id = 1; id <= 3; id++) {
      start(id, this::holdMerge);
    }
    lagging = leader().id % 3 + 1;
  }

  @AfterEach
  void stop() {
    resume.countDown();
    running.values().forEach(RealMember::close);
  }

  private void holdMerge(String point) {
    if (holdsMerges && point.equals("mvcc.rewrite.before-swap")) {
      awaitResume();
    }
  }

  private void awaitResume() {
    try {
      resume.await();
    } catch (InterruptedException stopped) {
      throw new IllegalStateException(stopped);
    }
  }

  private void start(long id, FailPoint failPoint) throws IOException {
    Genesis genesis = new Genesis(0xabc, id, founders, founders);
    running.put(id, new RealMember(genesis, ports.get(id), home(id), failPoint));
  }

  private Path home(long id) {
    return directory.resolve("m" + id);
  }

  private RealMember leader() throws InterruptedException {
    await("a leader", () -> running.values().stream().anyMatch(m -> m.node.status().isLeader()));
    return running.values().stream()
        .filter(m -> m.node.status().isLeader())
        .findAny()
        .orElseThrow();
  }

  private void write(int firstKey, int keys) throws Exception {
    RealMember leader = leader();
    for (int batch = 0; batch < keys; batch += 50) {
      List<CompletableFuture<Object>> puts = new ArrayList<>();
      for (int i = 0; i < 50; i++) {
        byte[] value = new byte[VALUE_BYTES];
        random.nextBytes(value);
        puts.add(leader.put("key" + (firstKey + batch + i), value));
      }
      CompletableFuture.allOf(puts.toArray(CompletableFuture[]::new)).get(30, TimeUnit.SECONDS);
    }
  }

  private void awaitEqual() throws Exception {
    await(
        "equal revisions",
        () -> running.values().stream().map(m -> m.store.revision()).distinct().count() == 1);
    assertThat(running.values().stream().map(RealMember::hash).distinct()).hasSize(1);
  }

  /** Starts the lagging member, and returns when its disk has stopped at this chunk. */
  private void startAndPauseAt(int chunk) throws Exception {
    AtomicInteger chunks = new AtomicInteger();
    start(
        lagging,
        point -> {
          reached.add(point);
          if (point.equals(CHUNK) && chunks.incrementAndGet() == chunk) {
            paused.countDown();
            awaitResume();
          }
        });
    assertThat(paused.await(30, TimeUnit.SECONDS)).isTrue();
  }

  private long count(String point) {
    return reached.stream().filter(point::equals).count();
  }

  private void fallBehind() throws Exception {
    running.remove(lagging).close();
    write(0, 1_000);
  }

  @Test
  void oneSnapshotIsEnoughAlthoughTheLeaderWritesAndCompactsDuringIt() throws Exception {
    fallBehind();
    startAndPauseAt(2);

    write(0, 500);
    leader().compact().get(30, TimeUnit.SECONDS);
    leader().store.physicalCompaction().get(30, TimeUnit.SECONDS);
    write(500, 200);
    resume.countDown();

    awaitEqual();
    assertThat(count(OFFER)).isEqualTo(1);
  }

  @Test
  void aRestartedFollowerDoesNotFetchItsSegmentsAgain() throws Exception {
    // Only finished segments are kept, and a merged one could hold most of this small database.
    holdsMerges = true;
    fallBehind();
    startAndPauseAt(28);
    running.remove(lagging).close();

    start(lagging, FailPoint.NONE);
    awaitEqual();

    assertThat(running.get(lagging).downloadedBytes()).isBetween(1L, 1_000L * VALUE_BYTES * 3 / 4);
  }

  @Test
  void theNextLeaderFinishesWhatADeadLeaderBegan() throws Exception {
    fallBehind();
    startAndPauseAt(5);

    running.remove(leader().id).close();
    resume.countDown();

    awaitEqual();
    write(0, 50);
    awaitEqual();
    assertThat(count(OFFER)).isGreaterThan(1);
  }

  @Test
  void aFollowerWithMostOfTheDataNeedsAtMostHalfAsMuchSpaceAgain() throws Exception {
    write(0, 2_500);
    awaitEqual();
    running.remove(lagging).close();
    // The leader rewrites every segment, as each loses some records.
    for (int key = 0; key < 2_500; key += 10) {
      leader().put("key" + key, new byte[VALUE_BYTES]).get(30, TimeUnit.SECONDS);
    }
    leader().compact().get(30, TimeUnit.SECONDS);
    leader().store.defragment().get(30, TimeUnit.SECONDS);
    write(0, 100);
    AtomicLong peak = new AtomicLong();

    start(
        lagging,
        point -> {
          reached.add(point);
          if (point.startsWith("peer.snapshot") || point.startsWith("mvcc.install")) {
            peak.accumulateAndGet(dataBytes(home(lagging).toFile()), Math::max);
          }
        });
    awaitEqual();

    assertThat(count(OFFER)).isEqualTo(1);
    assertThat(peak.get()).isLessThan(leader().store.sizeInUseBytes() * 3 / 2);
  }

  /** Counts all files but the preallocated ones, whose size does not grow with the data. */
  private static long dataBytes(File file) {
    File[] children = file.listFiles();
    if (children == null) {
      return file.getName().startsWith("active-") ? 0 : file.length();
    }
    return Arrays.stream(children).mapToLong(SnapshotCatchUpTest::dataBytes).sum();
  }
}
