package io.kvorum.server.peer;

import static io.kvorum.server.peer.TestPeer.CLUSTER;
import static io.kvorum.server.peer.TestPeer.await;
import static io.kvorum.server.peer.TestPeer.member;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.files.FailPoint;
import io.kvorum.mvcc.WorkStep;
import io.kvorum.protocol.internal.MachineState;
import io.kvorum.raft.Membership;
import io.kvorum.raft.Message;
import io.kvorum.raft.SnapshotMeta;
import io.kvorum.server.base.FreePorts;
import io.kvorum.server.cluster.History;
import io.kvorum.server.cluster.Member;
import io.kvorum.server.kernel.WorkProgress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Real files over real loopback sockets, from member 1 to member 2. */
class SnapshotTransferTest {
  private static final int MEBIBYTE = 1 << 20;

  @TempDir Path directory;

  private final StubStore source = new StubStore();
  private final StubStore target = new StubStore();
  private final AtomicReference<FailPoint> senderPoint = new AtomicReference<>(FailPoint.NONE);
  private final AtomicReference<FailPoint> receiverPoint = new AtomicReference<>(FailPoint.NONE);
  private TestPeer one;
  private TestPeer two;

  private void start() throws Exception {
    List<Member> members = List.of(member(1, FreePorts.one()), member(2, FreePorts.one()));
    Files.createDirectories(directory.resolve("one"));
    Files.createDirectories(directory.resolve("two"));
    one = peer(1, members, source, "one", senderPoint);
    two = peer(2, members, target, "two", receiverPoint);
    await("connected", () -> one.isConnected(two));
  }

  private TestPeer peer(long id, List<Member> members, StubStore store, String name, AtomicReference<FailPoint> point)
      throws IOException {
    int port = Integer.parseInt(members.get((int) id - 1).peerUrls().getFirst().replaceAll(".*:", ""));
    return new TestPeer(CLUSTER, id, port, members, store.store(), directory.resolve(name), p -> point.get().reached(p));
  }

  @AfterEach
  void close() {
    one.close();
    two.close();
  }

  private static byte[] random(int seed, int length) {
    byte[] bytes = new byte[length];
    new Random(seed).nextBytes(bytes);
    return bytes;
  }

  /** Consensus announces index 6; the newest checkpoint is at 7. */
  private void announce() {
    SnapshotMeta meta = new SnapshotMeta(6, 4, new Membership(new TreeSet<>(Set.of(1L)), new TreeSet<>()));
    one.transport.send(List.of(new Message(Message.Type.SNAPSHOT, 1, 2, 9, 0, 0, 6, false, 0, 0, List.of(), meta)));
  }

  private void awaitReports(int count) throws InterruptedException {
    await("reported", () -> one.node.snapshotReports.size() == count);
  }

  private List<String> namesIn(Path path) throws IOException {
    try (Stream<Path> files = Files.list(path)) {
      return files.map(f -> f.getFileName().toString()).sorted().toList();
    }
  }

  @Test
  void aMemberThatAcceptsNoConnectionsFetchesTheSnapshot() throws Exception {
    source.files.put("segment", random(1, 9 * MEBIBYTE));
    start();
    await("connected in both directions", () -> two.isConnected(one));
    two.stopListening();

    announce();
    awaitReports(1);

    assertThat(one.node.snapshotReports).containsExactly(true);
    assertThat(two.node.snapshotDirectories.getFirst().resolve("segment")).hasBinaryContent(source.files.get("segment"));
  }

  @ParameterizedTest
  @CsvSource({"0, 20, false", "20, 0, false", "0, 10, true", "10, 10, true", "21, 21, true"})
  void aSnapshotIsRefusedIfItsCallOrItsContentNamesAnotherHistory(long inCall, long inContent, boolean installed) throws Exception {
    source.files.put("manifest-state", MachineState.newBuilder().setClusterId(CLUSTER).setHistoryId(inContent).build().toByteArray());
    start();
    one.history = new History(inCall, inCall);
    two.history = new History(10, 10);
    announce();
    awaitReports(1);
    assertThat(one.node.snapshotReports).containsExactly(installed);
    assertThat(two.node.snapshotDirectories).hasSize(installed ? 1 : 0);
  }

  @Test
  void missingFilesAreSentAndTheRealCheckpointIsNamed() throws Exception {
    source.files.put("manifest", random(1, 777));
    source.files.put("segment-a", random(2, 3 * MEBIBYTE + 5));
    source.files.put("segment-b", random(3, SnapshotSender.CHUNK_BYTES));
    source.files.put("segment-empty", new byte[0]);
    source.files.put("segment-known", random(4, MEBIBYTE));
    target.present.add("segment-known");
    start();

    announce();
    awaitReports(1);

    assertThat(one.node.snapshotReports).containsExactly(true);
    Path received = two.node.snapshotDirectories.getFirst();
    assertThat(received.getParent()).isEqualTo(directory.resolve("two"));
    assertThat(received.getFileName().toString()).startsWith("incoming-");
    assertThat(namesIn(received)).containsExactly("manifest", "segment-a", "segment-b", "segment-empty");
    for (String name : namesIn(received)) {
      assertThat(Files.readAllBytes(received.resolve(name))).as(name).isEqualTo(source.files.get(name));
    }
    Message message = two.node.snapshotMessages.getFirst();
    assertThat(message.term()).isEqualTo(9);
    assertThat(message.snapshot())
        .isEqualTo(new SnapshotMeta(7, 5, new Membership(new TreeSet<>(Set.of(1L, 2L)), new TreeSet<>(Set.of(3L)))));
    await("unpinned", () -> source.open.get() == 0);
  }

  @Test
  void aTransferThatAlwaysFailsAtTheSamePlaceAdvancesOnlyOnce() throws Exception {
    source.files.put("a", random(1, 2 * MEBIBYTE));
    start();
    AtomicReference<String> activity = new AtomicReference<>();
    for (int attempt = 1; attempt <= 3; attempt++) {
      AtomicInteger chunks = new AtomicInteger();
      receiverPoint.set(
          point -> {
            if (point.equals("peer.snapshot.chunk-written") && chunks.incrementAndGet() == 3) {
              activity.set(two.progress.sample().activity());
              throw new IllegalStateException("the disk is full");
            }
          });
      announce();
      awaitReports(attempt);
      assertThat(two.progress.sample().workBytes()).isEqualTo(2L * SnapshotSender.CHUNK_BYTES);
    }
    assertThat(activity).hasValue("ReceivingSnapshot");
    receiverPoint.set(FailPoint.NONE);
    announce();
    awaitReports(4);
    assertThat(two.progress.sample().workBytes()).isEqualTo(2L * MEBIBYTE);
    await("the activity has ended", () -> two.progress.sample().activity().isEmpty());
  }

  @Test
  void theReceiverEndsAnInstallationThatDoesNotAdvance() throws Exception {
    source.files.put("a", random(1, MEBIBYTE));
    start();
    receiverPoint.set(
        point -> {
          if (point.equals("peer.snapshot.before-install")) {
            two.progress.sample();
            two.nanos.addAndGet(WorkProgress.STUCK_AFTER.toNanos());
          }
        });
    announce();
    awaitReports(1);
    assertThat(one.node.snapshotReports).containsExactly(false);
  }

  @Test
  void aNewOfferDoesNotDisturbAPendingInstallation() throws Exception {
    source.files.put("a", random(1, 10));
    start();
    two.node.installation = new CompletableFuture<>();
    announce();
    await("handed to consensus", () -> two.node.snapshotMessages.size() == 1);
    two.progress.sample();
    two.nanos.addAndGet(WorkProgress.STUCK_AFTER.toNanos());
    awaitReports(1);
    two.progress.advance(WorkStep.INDEX, 1);

    announce();
    awaitReports(2);
    assertThat(target.chunks).hasValue(1);

    two.node.installation.complete(true);
    announce();
    awaitReports(3);
    assertThat(one.node.snapshotReports).containsExactly(false, false, true);
  }

  private static FailPoint afterTheFirstChunk(CountDownLatch until) {
    return point -> {
      if (point.equals("peer.snapshot.chunk-sent")) {
        try {
          assertThat(until.await(30, TimeUnit.SECONDS)).isTrue();
        } catch (InterruptedException e) {
          Thread.currentThread().interrupt();
        }
      }
    };
  }

  @Test
  void aReceiverThatGoesAwayEndsTheTransfer() throws Exception {
    source.files.put("a", random(1, 8 * MEBIBYTE));
    start();
    CountDownLatch gone = new CountDownLatch(1);
    senderPoint.set(afterTheFirstChunk(gone));
    announce();
    await("under way", () -> target.chunks.get() > 0);

    two.stopServing();
    gone.countDown();

    awaitReports(1);
    assertThat(one.node.snapshotReports).containsExactly(false);
    two.serve();
    announce();
    awaitReports(2);
    assertThat(one.node.snapshotReports).containsExactly(false, true);
    assertThat(Files.readAllBytes(two.node.snapshotDirectories.getFirst().resolve("a"))).isEqualTo(source.files.get("a"));
  }

  @Test
  void damagedBytesAreNotInstalled() throws Exception {
    source.files.put("a", random(1, MEBIBYTE));
    source.damaged = true;
    start();

    announce();
    awaitReports(1);

    assertThat(one.node.snapshotReports).containsExactly(false);
    assertThat(two.node.snapshotMessages).isEmpty();
    assertThat(namesIn(directory.resolve("two"))).isEmpty();
    await("the attempt is closed", () -> target.open.get() == 0);
    source.damaged = false;
    announce();
    awaitReports(2);
    assertThat(one.node.snapshotReports).containsExactly(false, true);
  }

  @Test
  void aRefusedInstallationIsReported() throws Exception {
    source.files.put("a", random(1, 10));
    start();
    two.node.installation = CompletableFuture.completedFuture(false);
    announce();
    awaitReports(1);

    two.node.installation = CompletableFuture.failedFuture(new IOException("no space"));
    announce();
    awaitReports(2);

    assertThat(one.node.snapshotReports).containsExactly(false, false);
    assertThat(two.node.snapshotDirectories).as("each handed over is consensus' own").doesNotHaveDuplicates().hasSize(2);
  }

  @Test
  void anOldCheckpointIsNotSent() throws Exception {
    source.files.put("a", random(1, 10));
    source.index = 5;
    start();

    announce();
    awaitReports(1);

    assertThat(one.node.snapshotReports).containsExactly(false);
    assertThat(namesIn(directory.resolve("two"))).isEmpty();
  }

  @Test
  void oneTransferAtATime() throws Exception {
    source.files.put("a", random(1, 2 * MEBIBYTE));
    start();
    CountDownLatch announced = new CountDownLatch(1);
    senderPoint.set(afterTheFirstChunk(announced));
    List<Integer> opened = new ArrayList<>();

    for (int i = 0; i < 5; i++) {
      announce();
      opened.add(source.open.get());
    }
    announced.countDown();
    awaitReports(1);

    assertThat(opened).allMatch(n -> n <= 1);
    assertThat(two.node.snapshotMessages).hasSize(1);
  }

  @Test
  void closingEndsATransferAndUnpinsTheFiles() throws Exception {
    source.files.put("a", random(1, 8 * MEBIBYTE));
    start();
    senderPoint.set(afterTheFirstChunk(new CountDownLatch(1)));
    announce();
    await("under way", () -> target.chunks.get() > 0);

    one.close();

    assertThat(source.open).hasValue(0);
  }

  @Test
  void leftoversOfACrashAreDeletedAtTheStart() throws Exception {
    Path leftover = Files.createDirectories(directory.resolve("two/incoming-3/sub"));
    Files.write(leftover.resolve("file"), new byte[9]);
    Files.write(Files.createDirectories(directory.resolve("two")).resolve("kept"), new byte[1]);

    start();

    assertThat(namesIn(directory.resolve("two"))).containsExactly("kept");
  }
}
