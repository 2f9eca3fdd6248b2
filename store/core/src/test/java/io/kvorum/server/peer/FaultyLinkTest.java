package io.kvorum.server.peer;

import static io.kvorum.server.peer.TestPeer.CLUSTER;
import static io.kvorum.server.peer.TestPeer.append;
import static io.kvorum.server.peer.TestPeer.member;
import static io.kvorum.server.peer.TestPeer.message;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.files.FailPoint;
import io.kvorum.raft.Message;
import io.kvorum.server.base.Await;
import io.kvorum.server.base.FreePorts;
import io.kvorum.server.front.EventLoops;
import io.kvorum.server.logging.LogCapture;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The two connections to a peer, on a link that is narrow or drops them silently. */
@Tag("integration")
class FaultyLinkTest {
  private static final int CONTROL = 0;
  private static final int BULK = 1;

  private final EventLoops ports = EventLoops.single("test-peer-port");
  private FaultyProxy proxy;
  private TestPeer sender;
  private TestPeer receiver;

  private void connect(boolean frames, int connectionsMax) throws Exception {
    int senderPort = FreePorts.one();
    int port = FreePorts.one();
    proxy = new FaultyProxy(port);
    proxy.connectionsMax = connectionsMax;
    var both = List.of(member(1, senderPort), member(2, proxy.port()));
    receiver =
        new TestPeer(CLUSTER, 2, port, both, null, null, FailPoint.NONE, frames ? ports : null);
    // Nobody listens at the sender's URL, so no call from the receiver restarts its dialing.
    sender = new TestPeer(CLUSTER, 1, FreePorts.one(), both);
    assertEntriesArrive();
  }

  @AfterEach
  void close() throws Exception {
    sender.close();
    receiver.close();
    proxy.close();
    ports.close();
  }

  /** Gives up before gRPC's keepalive would end a silent connection. */
  private static void await(String what, BooleanSupplier condition) throws Exception {
    Await.until(what, 12, condition::getAsBoolean);
  }

  private void assertEntriesArrive() throws Exception {
    sender.transport.loop().submit(() -> {}).get();
    await("a connection", () -> sender.isConnected(receiver));
    sender.transport.send(List.of(append(1, 2, 5, new byte[10])));
    await("the entries", () -> !receiver.node.received.isEmpty());
    receiver.node.received.clear();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aHeartbeatOvertakesEntriesThatTakeSeveralTimeoutsToArrive(boolean frames) throws Exception {
    connect(frames, Integer.MAX_VALUE);
    proxy.pauseMillis = 30;
    sender.transport.send(List.of(append(1, 2, 6, new byte[1 << 20])));
    await("a part", () -> proxy.connections.stream().anyMatch(c -> c.requestBytes.get() > 30_000));

    sender.transport.send(List.of(message(1, 2, 7)));

    await("both messages", () -> receiver.node.received.size() == 2);
    assertThat(receiver.node.received).extracting(Message::index).containsExactly(7L, 6L);
    assertThat(sender.node.unreachable).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aDroppedControlConnectionIsReplaced(boolean bothDirections) throws Exception {
    connect(true, Integer.MAX_VALUE);
    proxy.connections.get(CONTROL).dropsRequests = true;
    proxy.connections.get(CONTROL).dropsResponses = bothDirections;

    await("the loss is reported", () -> sender.node.unreachable.contains(2L));

    assertEntriesArrive();
    assertThat(sender.node.peersClosed).isEmpty();
  }

  @Test
  void aDroppedBulkConnectionIsReplacedWithoutAnElection() throws Exception {
    connect(true, Integer.MAX_VALUE);
    proxy.connections.get(BULK).drop();

    await("the loss is reported", () -> sender.node.unreachable.contains(2L));

    assertEntriesArrive();
    assertThat(sender.node.peersClosed).isEmpty();
    assertThat(receiver.node.peersClosed).isEmpty();
  }

  @Test
  void entriesShareTheOnlyConnectionThatAProxyAllows() throws Exception {
    connect(true, 1);

    assertEntriesArrive();
    assertThat(sender.node.unreachable).isEmpty();
  }

  @Test
  void aFrozenProxyIsReported() throws Exception {
    connect(true, 2);
    try (LogCapture log = new LogCapture(PeerLink.class)) {
      proxy.connections.forEach(FaultyProxy.Connection::drop);
      assertThat(log.awaitOne("remote peer is silent")).contains("" + proxy.port());
    }
  }

  @Test
  void aPausedPeerKeepsItsConnections() throws Exception {
    connect(true, Integer.MAX_VALUE);
    var resumed = new CompletableFuture<Void>();
    ports.group().execute(resumed::join);
    try {
      await("a test of each connection", () -> proxy.connections.size() >= 4);
    } finally {
      resumed.complete(null);
    }

    await("their end", () -> proxy.connections.stream().skip(2).allMatch(c -> c.ended));
    assertEntriesArrive();
    assertThat(sender.node.unreachable).isEmpty();
    assertThat(receiver.node.peersClosed).isEmpty();
  }
}
