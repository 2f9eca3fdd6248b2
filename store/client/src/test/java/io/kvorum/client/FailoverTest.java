package io.kvorum.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Channel;
import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.kvorum.client.Failover.Kind;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.PutResponse;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Sends puts over TCP to a gRPC server that fails the first one after it has received it. */
@Timeout(60)
class FailoverTest extends KVGrpc.KVImplBase {
  private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

  private final AtomicInteger received = new AtomicInteger();
  private final Failover failover =
      new Failover(
          endpoint -> endpoint.connect(Tls.DEFAULT),
          new Credentials.Nobody(),
          Duration.ofSeconds(10));
  private volatile String fault;
  private volatile Socket relayed;
  private Server server;
  private ServerSocket relay;

  @BeforeEach
  void start() throws IOException {
    server =
        NettyServerBuilder.forAddress(new InetSocketAddress(LOOPBACK, 0)).addService(this).build();
    server.start();
    // gRPC cannot close a connection without a GOAWAY frame, so a relay does it.
    relay = new ServerSocket(0, 1, LOOPBACK);
    inBackground(() -> {
      while (true) {
        Socket client = relay.accept();
        relayed = client;
        Socket member = new Socket(LOOPBACK, server.getPort());
        inBackground(() -> client.getInputStream().transferTo(member.getOutputStream()));
        inBackground(() -> member.getInputStream().transferTo(client.getOutputStream()));
      }
    });
  }

  private static void inBackground(Callable<?> task) {
    Thread.startVirtualThread(new FutureTask<>(task));
  }

  @AfterEach
  void stop() throws IOException {
    failover.close();
    relay.close();
    server.shutdownNow();
  }

  @Override
  public void put(PutRequest request, StreamObserver<PutResponse> response) {
    if (received.incrementAndGet() > 1) {
      response.onNext(PutResponse.getDefaultInstance());
      response.onCompleted();
    } else if (fault.equals("DROP")) {
      inBackground(() -> {
        relayed.close();
        return null;
      });
    } else {
      response.onError(EtcdError.valueOf(fault).exception());
    }
  }

  @ParameterizedTest
  @CsvSource({
    "DROP,true",
    "DROP,false",
    "TIMED_OUT,true",
    "LEADER_CHANGED,false",
    "DEADLINE_EXCEEDED,false"
  })
  void aWriteThatMayHaveArrivedIsNotRetried(String failure, boolean withPolicy) {
    fault = failure;
    assertThatThrownBy(() -> send(Kind.WRITE, withPolicy))
        .hasMessageMatching("(?s)(UNAVAILABLE|DEADLINE_EXCEEDED).*");
    assertThat(received).hasValue(1);
  }

  @ParameterizedTest
  @CsvSource({
    "IDEMPOTENT,DROP,true",
    "IDEMPOTENT,DROP,false",
    "WRITE,NO_LEADER,true",
    "WRITE,NO_LEADER,false"
  })
  void aRequestThatCannotBeAppliedTwiceIsRetried(Kind kind, String failure, boolean withPolicy)
      throws Exception {
    fault = failure;
    send(kind, withPolicy);
    assertThat(received).hasValue(2);
  }

  @Test
  void noConnectionIsOpenedAfterTheClose() {
    fault = "NO_LEADER";
    failover.close();

    assertThatThrownBy(() -> send(Kind.WRITE, true)).hasMessageStartingWith("UNAVAILABLE");
    assertThat(received).hasValue(0);
  }

  /** The policy wants to retry everything. */
  private void send(Kind kind, boolean withPolicy) throws IOException, InterruptedException {
    Address first = Address.parse("127.0.0.1:" + relay.getLocalPort(), false);
    Address second = Address.parse("127.0.0.1:" + server.getPort(), false);
    if (withPolicy) {
      failover.call(kind, first, FailoverTest::sendPut, (_, _) -> second);
    } else {
      List<Connection> members = List.of(failover.connection(first), failover.connection(second));
      Failover.inOrder(kind, members, member -> member.call(FailoverTest::sendPut));
    }
  }

  private static PutResponse sendPut(Channel channel) {
    return KVGrpc.newBlockingStub(channel).put(PutRequest.getDefaultInstance());
  }
}
