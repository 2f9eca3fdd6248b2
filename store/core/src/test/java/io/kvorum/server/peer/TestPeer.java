package io.kvorum.server.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerStreamTracer;
import io.grpc.netty.NettyServerBuilder;
import io.kvorum.files.FailPoint;
import io.kvorum.files.WriteGuard;
import io.kvorum.mvcc.MvccStore;
import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryType;
import io.kvorum.raft.Message;
import io.kvorum.server.base.Await;
import io.kvorum.server.cluster.Genesis;
import io.kvorum.server.cluster.History;
import io.kvorum.server.cluster.Member;
import io.kvorum.server.cluster.Members;
import io.kvorum.server.front.EventLoops;
import io.kvorum.server.front.ExtensionFrames;
import io.kvorum.server.front.GrpcPort;
import io.kvorum.server.front.PortTls;
import io.kvorum.server.kernel.WorkProgress;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.nio.NioEventLoopGroup;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;

/** One member's peer side on a real loopback socket, around a fake consensus. */
final class TestPeer implements AutoCloseable {
  static final int FRAMED_BYTES_MAX = 21 << 20;

  final AtomicLong nanos = new AtomicLong();
  final WorkProgress progress = new WorkProgress(nanos::get, point -> {});
  static final long CLUSTER = 0xc1;

  final long id;
  final int port;
  final FakeNode node = new FakeNode();
  final Members members;
  final PeerTransport transport;
  final AtomicInteger removals = new AtomicInteger();
  private final EventLoopGroup loop = new NioEventLoopGroup(1);
  volatile History history = History.UNKNOWN;
  private final PeerIdentity identity;
  private final SnapshotReceiver receiver;
  private final SnapshotSender sender;
  private final EventLoops ports;
  private Server server;
  private GrpcPort grpcPort;

  /** The gRPC messages of all streams of Raft messages to this member. */
  final AtomicInteger grpcMessages = new AtomicInteger();

  TestPeer(long cluster, long id, int port, List<Member> members, MvccStore store, Path directory, FailPoint failPoint)
      throws IOException {
    this(cluster, id, port, members, store, directory, failPoint, null);
  }

  /** @param ports the loops of a port as a member has it; null for a plain gRPC server, which offers no extension frames */
  TestPeer(long cluster, long id, int port, List<Member> members, MvccStore store, Path directory, FailPoint failPoint, EventLoops ports)
      throws IOException {
    this.ports = ports;
    this.id = id;
    this.port = port;
    this.members = new Members(new Genesis(cluster, id, members, members));
    this.identity = new PeerIdentity(cluster, id, () -> List.of("http://127.0.0.1:" + port), Genesis.UNKNOWN_STATE, () -> history);
    PeerChannels channels = new NettyPeerChannels(loop, NioSocketChannel.class, null);
    transport = new PeerTransport(identity, channels, loop, new AdmitAll(), 300, removals::incrementAndGet);
    receiver = directory == null ? null : new SnapshotReceiver(directory, store, node, failPoint, progress, _ -> {}, () -> history, WriteGuard.NONE);
    serve();
    sender = new SnapshotSender(identity, transport, channels, store, node, failPoint);
    transport.start(node, List.of(), sender);
    this.members.listen(transport);
  }

  TestPeer(long cluster, long id, int port, List<Member> members) throws IOException {
    this(cluster, id, port, members, null, null, FailPoint.NONE);
  }

  static Member member(long id, int port) {
    return new Member(id, "m" + id, List.of("http://127.0.0.1:" + port), List.of(), false, 1);
  }

  void serve() throws IOException {
    PeerService service = new PeerService(identity, members, transport, node, receiver, null, null, null, (chain, index) -> {});
    if (ports != null) {
      var bounds = new GrpcPort.Bounds(PeerService.MESSAGE_BYTES_MAX, 0, Integer.MAX_VALUE, 1_000, true, 0, 0, false);
      grpcPort = GrpcPort.open(new InetSocketAddress("127.0.0.1", port), ports, List.of(service.definition()), List.of(frameLimit()), counter(), null, PortTls.NONE, bounds, null);
      return;
    }
    server =
        NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", port))
            .bossEventLoopGroup(loop)
            .workerEventLoopGroup(loop)
            .channelType(NioServerSocketChannel.class)
            .directExecutor()
            .addStreamTracerFactory(counter())
            .addService(service.definition())
            .build()
            .start();
  }

  /** The first offer on a connection sets its limit. The real one is 1 GiB, which a test cannot send quickly. */
  private ServerInterceptor frameLimit() {
    return new ServerInterceptor() {
      @Override
      public <Q, R> ServerCall.Listener<Q> interceptCall(ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
        if (call.getMethodDescriptor().getBareMethodName().equals("Messages")) {
          call.getAttributes().get(ExtensionFrames.KEY).offer(FRAMED_BYTES_MAX, _ -> {});
        }
        return next.startCall(call, headers);
      }
    };
  }

  private ServerStreamTracer.Factory counter() {
    return new ServerStreamTracer.Factory() {
      @Override
      public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
        return new ServerStreamTracer() {
          @Override
          public void inboundMessage(int number) {
            grpcMessages.addAndGet(method.endsWith("/Messages") ? 1 : 0);
          }
        };
      }
    };
  }

  /** Open streams continue. */
  void stopListening() {
    server.shutdown();
  }

  void stopServing() throws InterruptedException {
    if (grpcPort != null) {
      grpcPort.close(0);
      return;
    }
    server.shutdownNow();
    assertThat(server.awaitTermination(30, TimeUnit.SECONDS)).isTrue();
    // NIO closes the listening socket only at the event loop's next selection.
    await("the port is free", () -> {
      try (var _ = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
        return true;
      } catch (IOException inUse) {
        return false;
      }
    });
  }

  static Message message(long from, long to, long index) {
    return new Message(Message.Type.HEARTBEAT, from, to, 1, 0, index, 0, false, 0, 0, List.of(), null);
  }

  static Message append(long from, long to, long index, byte[] data) {
    return new Message(
        Message.Type.APPEND, from, to, 1, 1, index, 0, false, 0, 0, List.of(new Entry(1, index + 1, EntryType.NORMAL, 9, data)), null);
  }

  boolean isConnected(TestPeer other) {
    return transport.connectedMillis(other.id) >= 0;
  }

  static void await(String what, BooleanSupplier condition) throws InterruptedException {
    Await.until(what, 30, condition::getAsBoolean);
  }

  @Override
  public void close() {
    transport.close();
    sender.close();
    if (grpcPort != null) {
      grpcPort.close(0);
    } else {
      server.shutdownNow();
    }
    if (receiver != null) {
      receiver.close();
    }
    loop.shutdownGracefully(0, 100, TimeUnit.MILLISECONDS).awaitUninterruptibly(5, TimeUnit.SECONDS);
  }
}
