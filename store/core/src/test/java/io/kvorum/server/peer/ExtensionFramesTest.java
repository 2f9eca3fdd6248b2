package io.kvorum.server.peer;

import static io.kvorum.server.peer.TestPeer.CLUSTER;
import static io.kvorum.server.peer.TestPeer.append;
import static io.kvorum.server.peer.TestPeer.await;
import static io.kvorum.server.peer.TestPeer.member;
import static io.kvorum.server.peer.TestPeer.message;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.files.FailPoint;
import io.kvorum.protocol.internal.MemberContext;
import io.kvorum.protocol.internal.PeerGrpc;
import io.kvorum.protocol.internal.ProbeRequest;
import io.kvorum.protocol.internal.RaftMessages;
import io.kvorum.raft.MembershipChange;
import io.kvorum.raft.Message;
import io.kvorum.server.base.FreePorts;
import io.kvorum.server.cluster.Member;
import io.kvorum.server.front.EventLoops;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Raft messages that reach a member's real port beside the gRPC call that admits their sender. */
class ExtensionFramesTest {
  private static final int FRAME_BYTES = (16 << 10) - 17;
  private static final int SETTINGS = 4;
  private static final int PING = 6;
  private static final int EXTENSION = 0xf7;

  private final EventLoops ports = EventLoops.single("test-peer-port");
  private final List<TestPeer> peers = new ArrayList<>();
  private final List<Member> both = new ArrayList<>();
  private final CompletableFuture<Void> resumed = new CompletableFuture<>();
  private final TestPeer sender;
  private final int receiverPort;

  ExtensionFramesTest() throws IOException {
    int senderPort = FreePorts.one();
    receiverPort = FreePorts.one();
    both.addAll(List.of(member(1, senderPort), member(2, receiverPort)));
    sender = new TestPeer(CLUSTER, 1, senderPort, both);
    peers.add(sender);
  }

  @AfterEach
  void close() {
    peers.forEach(TestPeer::close);
    ports.close();
  }

  private TestPeer receiver(EventLoops loops) throws Exception {
    TestPeer peer = new TestPeer(CLUSTER, 2, receiverPort, both, null, null, FailPoint.NONE, loops);
    peers.add(peer);
    await("a connection", () -> sender.isConnected(peer));
    return peer;
  }

  /** Returns when the receiver's event loop has stopped reading. */
  private void pauseReceiver() throws Exception {
    CompletableFuture<Void> paused = new CompletableFuture<>();
    ports
        .group()
        .execute(() -> {
          paused.complete(null);
          resumed.join();
        });
    paused.get(30, SECONDS);
  }

  private void assertArrives(TestPeer receiver, byte[] data) throws InterruptedException {
    receiver.node.received.clear();
    sender.transport.send(List.of(append(1, 2, 5, data)));
    await(data.length + " bytes", () -> !receiver.node.received.isEmpty());
    assertThat(receiver.node.received.getFirst().entries().getFirst().data()).isEqualTo(data);
  }

  @Test
  void messagesOfEverySizeAroundAFrameArriveInOrderWithoutGrpc() throws Exception {
    TestPeer receiver = receiver(ports);
    Random random = new Random(1);
    // One message at a time, so that the batch has its size.
    for (int size = FRAME_BYTES - 60; size <= FRAME_BYTES - 20; size++) {
      for (int frames = 0; frames < 2; frames++) {
        byte[] data = new byte[size + frames * (FRAME_BYTES - 9)];
        random.nextBytes(data);
        assertArrives(receiver, data);
      }
    }
    assertArrives(receiver, new byte[20 << 20]);

    receiver.node.received.clear();
    IntStream.range(0, 2_000)
        .forEach(
            i -> sender.transport.send(List.of(append(1, 2, i, new byte[random.nextInt(9_000)]))));
    await("all messages", () -> receiver.node.received.size() == 2_000);
    assertThat(receiver.node.received).extracting(Message::index).isSorted();
    assertThat(receiver.grpcMessages).hasValue(0);
    assertThat(sender.node.unreachable).isEmpty();
  }

  @Test
  void aMessageAboveTheLimitEndsOnlyItsConnection() throws Exception {
    TestPeer receiver = receiver(ports);
    sender.transport.send(List.of(append(1, 2, 5, new byte[TestPeer.FRAMED_BYTES_MAX])));
    await(
        "an outcome",
        () -> !sender.node.unreachable.isEmpty() || !receiver.node.received.isEmpty());
    assertThat(receiver.node.received).isEmpty();

    await("a new connection", () -> sender.isConnected(receiver));
    assertArrives(receiver, new byte[100_000]);
  }

  @Test
  void eachConnectionDecidesAnewAsInAnUpgradeAndARollback() throws Exception {
    for (boolean offers : new boolean[] {false, true, false}) {
      TestPeer receiver = receiver(offers ? ports : null);
      assertArrives(receiver, new byte[100_000]);
      assertThat(receiver.grpcMessages).hasValue(offers ? 0 : 1);

      receiver.stopServing();
      await("the end of the connection", () -> !sender.isConnected(receiver));
    }
  }

  @Test
  void aReceiverThatStopsReadingCostsBoundedMemoryAndIsServedAgain() throws Exception {
    TestPeer receiver = receiver(ports);
    byte[] large = new byte[1 << 20];
    int sent = 0;
    try {
      pauseReceiver();
      // Each message gets its chance to be written, so the outbox fills only if the writes wait.
      while (sender.node.unreachable.isEmpty()) {
        assertThat(sent).as("MiB that the sender holds").isLessThan(128);
        sender.transport.send(List.of(append(1, 2, sent++, large)));
        sender.transport.loop().submit(() -> {}).get(30, SECONDS);
      }
    } finally {
      resumed.complete(null);
    }

    // Calls still work on this connection.
    var _ =
        PeerGrpc.newBlockingStub(sender.transport.channel(2))
            .withDeadlineAfter(30, SECONDS)
            .probe(ProbeRequest.getDefaultInstance());
    int accepted = sent - 1;
    await("all that was accepted", () -> receiver.node.received.size() == accepted);
  }

  @Test
  void aRemovedMemberIsNotHeardAnyMore() throws Exception {
    TestPeer receiver = receiver(ports);
    assertArrives(receiver, new byte[1]);
    receiver.node.received.clear();
    try {
      // The frame is already on its way when the member is removed.
      pauseReceiver();
      sender.transport.send(List.of(message(1, 2, 7)));
      sender.transport.loop().submit(() -> {}).get(30, SECONDS);
      byte[] context = MemberContext.newBuilder().setId(1).build().toByteArray();
      var removal = new MembershipChange(MembershipChange.Kind.REMOVE, 1, context);
      assertThat(receiver.members.apply(removal)).isNull();
    } finally {
      resumed.complete(null);
    }

    await("the sender learns of its removal", () -> sender.removals.get() == 1);
    ports.group().submit(() -> {}).sync();
    assertThat(receiver.node.received).isEmpty();
  }

  @Test
  void framesOfAConnectionThatWasNotAdmittedAreIgnored() throws Exception {
    TestPeer receiver = receiver(ports);
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), receiverPort)) {
      socket.setSoTimeout(30_000);
      var out = new DataOutputStream(socket.getOutputStream());
      out.write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(US_ASCII));
      writeFrame(out, SETTINGS, 0, new byte[0]);
      var batch = RaftMessages.newBuilder().addMessages(MessageCodec.encode(message(1, 2, 7)));
      writeFrame(out, EXTENSION, 1, batch.build().toByteArray());
      writeFrame(out, PING, 0, new byte[8]);

      var in = new DataInputStream(socket.getInputStream());
      for (int type = 0; type != PING; ) {
        int lengthAndType = in.readInt();
        type = lengthAndType & 0xff;
        in.skipNBytes(5 + (lengthAndType >>> 8));
        assertThat(type).isNotEqualTo(EXTENSION);
      }
    }
    assertThat(receiver.node.received).isEmpty();
  }

  private static void writeFrame(DataOutputStream out, int type, int flags, byte[] payload)
      throws IOException {
    out.writeInt(payload.length << 8 | type);
    out.writeByte(flags);
    out.writeInt(0);
    out.write(payload);
  }
}
