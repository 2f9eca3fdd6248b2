package io.kvorum.server.mirror;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.kvorum.client.Cluster;
import io.kvorum.client.ConnectionLimits;
import io.kvorum.client.Credentials;
import io.kvorum.client.EtcdError;
import io.kvorum.client.Tls;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.LeaseGrantRequest;
import io.kvorum.protocol.etcdserverpb.LeaseGrantResponse;
import io.kvorum.protocol.etcdserverpb.LeaseGrpc;
import io.kvorum.protocol.etcdserverpb.LeaseTimeToLiveRequest;
import io.kvorum.protocol.etcdserverpb.LeaseTimeToLiveResponse;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.RangeResponse;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests rare responses of etcd, taken from its source code. */
class RemoteTest {
  private final Queue<Status> refusals = new ArrayDeque<>();
  private final ByteArrayOutputStream err = new ByteArrayOutputStream();
  private long timeToLive;
  private long granted;
  private Server server;
  private Remote remote;

  @BeforeEach
  void begin() throws IOException {
    server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(
                new KVGrpc.KVImplBase() {
                  @Override
                  public void range(RangeRequest request, StreamObserver<RangeResponse> answer) {
                    RemoteTest.this.answer(answer, RangeResponse.newBuilder().setCount(7).build());
                  }
                })
            .addService(
                new LeaseGrpc.LeaseImplBase() {
                  @Override
                  public void leaseTimeToLive(
                      LeaseTimeToLiveRequest request,
                      StreamObserver<LeaseTimeToLiveResponse> answer) {
                    RemoteTest.this.answer(
                        answer,
                        LeaseTimeToLiveResponse.newBuilder()
                            .setID(request.getID())
                            .setTTL(timeToLive)
                            .setGrantedTTL(60)
                            .build());
                  }

                  @Override
                  public void leaseGrant(
                      LeaseGrantRequest request, StreamObserver<LeaseGrantResponse> answer) {
                    granted = request.getID();
                    RemoteTest.this.answer(
                        answer, LeaseGrantResponse.newBuilder().setID(request.getID()).build());
                  }
                })
            .build()
            .start();
    remote =
        new Remote(
            "source",
            Cluster.of(
                List.of("127.0.0.1:" + server.getPort()), Tls.DEFAULT, new Credentials.Nobody()),
            ConnectionLimits.NONE,
            new PrintStream(err, true, StandardCharsets.UTF_8));
  }

  @AfterEach
  void end() {
    remote.close();
    server.shutdownNow();
  }

  private <T> void answer(StreamObserver<T> observer, T answer) {
    Status refusal = refusals.poll();
    if (refusal != null) {
      observer.onError(refusal.asRuntimeException());
    } else {
      observer.onNext(answer);
      observer.onCompleted();
    }
  }

  @ParameterizedTest
  @EnumSource(
      names = {
        "TOO_MANY_REQUESTS",
        "REVISION_OF_AUTH_STORE_IS_OLD",
        "INVALID_AUTH_TOKEN",
        "NOT_PRIMARY_LESSOR",
        "LEADER_CHANGED"
      })
  void what_passes_by_itself_is_waited_for(EtcdError error) throws Exception {
    refusals.addAll(List.of(error.status(), error.status()));
    assertThat(remote.kv(kv -> kv.range(RangeRequest.getDefaultInstance())).getCount())
        .isEqualTo(7);
    assertThat(err.toString(StandardCharsets.UTF_8))
        .contains("mirror: source: " + error.text() + "; trying again");
  }

  @Test
  void other_refusals_are_final() {
    refusals.add(EtcdError.PERMISSION_DENIED.status());
    assertThatThrownBy(() -> remote.kv(kv -> kv.range(RangeRequest.getDefaultInstance())))
        .isInstanceOf(Remote.RefusedException.class)
        .hasMessage("source: etcdserver: permission denied");
  }

  @Test
  void a_lease_in_its_last_second_is_mirrored_and_one_that_is_gone_is_not() throws Exception {
    MirroredLeases leases = new MirroredLeases(remote, remote, System::nanoTime);
    timeToLive = -1;
    assertThat(leases.forKey(5)).isZero();
    assertThat(granted).isZero();
    timeToLive = 0;
    assertThat(leases.forKey(5)).isEqualTo(5);
    assertThat(granted).isEqualTo(5);
  }
}
