package io.kvorum.server.load;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Attributes;
import io.grpc.ForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.kvorum.protocol.etcdserverpb.AuthGrpc;
import io.kvorum.protocol.etcdserverpb.AuthenticateRequest;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.LeaseGrantRequest;
import io.kvorum.protocol.etcdserverpb.LeaseGrpc;
import io.kvorum.protocol.etcdserverpb.LeaseKeepAliveRequest;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.RequestOp;
import io.kvorum.protocol.etcdserverpb.TxnRequest;
import io.kvorum.protocol.etcdserverpb.WatchGrpc;
import io.kvorum.protocol.etcdserverpb.WatchRequest;
import io.kvorum.protocol.internal.ClientDemand;
import io.kvorum.protocol.internal.Demands;
import io.kvorum.server.config.AdmissionConfig;
import io.kvorum.server.front.CallOrigin;
import io.kvorum.server.share.Client;
import io.kvorum.server.share.Ledger;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class PacedCallTest {
  private static final int LOOP = 1_000;

  private final EmbeddedChannel timer = new EmbeddedChannel();
  private final Admission admission =
      new Admission(2, 1 << 20, 7_000, timer.eventLoop(), Runnable::run, Runnable::run);
  private final ConnectionState state =
      new ConnectionState(
          Caller.of(new Ledger(), new CallOrigin("grpc", "10.0.0.1:5", "", ""), Attributes.EMPTY));
  private boolean shopIsActive = true;
  private int requested;
  private int closed;

  PacedCallTest() {
    timer.freezeTime();
    admission.configure(new AdmissionConfig(1, Map.of()));
  }

  /** Starts a call. The id of a lease is its number of keys. */
  private <Q, R> ServerCall<Q, R> start(MethodDescriptor<Q, R> method, Q request) {
    if (shopIsActive) {
      admission.addDemands(
          Demands.newBuilder()
              .addClients(
                  ClientDemand.newBuilder()
                      .setClient(Client.ofUser("shop").toProto())
                      .setNanos(FairQueue.ACTIVE_NANOS_MAX))
              .build());
    }
    MeteredCall<Q, R> metered =
        new MeteredCall<>(
            null, new Transport<>(), MeteredMethod.of(method), state.latestCaller, null);
    PacedCall<Q, R> call = new PacedCall<>(metered, admission, lease -> lease, null, state);
    call.request(1);
    call.listener(new ServerCall.Listener<>() {}).onMessage(request);
    return call;
  }

  private <Q> void repeat(int count, MethodDescriptor<Q, ?> method, Q request, Status result) {
    IntStream.range(0, count).forEach(_ -> start(method, request).close(result, new Metadata()));
  }

  private void passMillis(long millis) {
    timer.advanceTimeBy(millis, TimeUnit.MILLISECONDS);
    timer.runScheduledPendingTasks();
  }

  private void grantAndWatch() {
    repeat(
        LOOP, LeaseGrpc.getLeaseGrantMethod(), LeaseGrantRequest.getDefaultInstance(), Status.OK);
    repeat(LOOP, WatchGrpc.getWatchMethod(), WatchRequest.getDefaultInstance(), Status.OK);
  }

  @Test
  void aLoneClientIsNeverDelayed() {
    shopIsActive = false;
    grantAndWatch();
    assertThat(requested).isEqualTo(2 * LOOP);
  }

  @Test
  void loopsOfGrantsAndWatchesWaitAboutASecondAtMost() {
    grantAndWatch();
    assertThat(requested).isBetween(2, LOOP);
    passMillis(1_020);
    assertThat(requested).isEqualTo(2 * LOOP);
  }

  @Test
  void onlyLeakedKeepAliveStreamsWaitAndRenewalsNever() {
    grantAndWatch();
    requested = 0;
    var method = LeaseGrpc.getLeaseKeepAliveMethod();
    var renewal = LeaseKeepAliveRequest.getDefaultInstance();
    ServerCall<?, ?> first = start(method, renewal);
    IntStream.range(1, PacedCall.UNPACED_KEEP_ALIVE_STREAMS).forEach(_ -> start(method, renewal));
    assertThat(requested).isEqualTo(PacedCall.UNPACED_KEEP_ALIVE_STREAMS);
    passMillis(1_020);
    requested = 0;
    IntStream.range(0, LOOP).forEach(_ -> start(method, renewal));
    assertThat(requested).isLessThan(LOOP);
    requested = 0;
    IntStream.range(0, LOOP).forEach(_ -> first.request(1));
    assertThat(requested).isEqualTo(LOOP);
  }

  @Test
  void wrongPasswordsDelayNeitherTheRightOneNorAnotherUserOfTheAddress() {
    var method = AuthGrpc.getAuthenticateMethod();
    var buggy = AuthenticateRequest.newBuilder().setName("buggy").build();
    repeat(LOOP, method, buggy, Status.INVALID_ARGUMENT);
    int early = closed;
    assertThat(early).isLessThan(LOOP);
    repeat(1, method, buggy, Status.OK);
    repeat(1, method, buggy.toBuilder().setName("root").build(), Status.INVALID_ARGUMENT);
    assertThat(closed).isEqualTo(early + 2);
    passMillis(4_020);
    assertThat(closed).isEqualTo(LOOP + 2);
  }

  @Test
  void onlyPutsOnALargeLeaseWait() {
    PutRequest.Builder put = PutRequest.newBuilder().setLease(PacedCall.UNPACED_LEASE_KEYS);
    repeat(LOOP, KVGrpc.getPutMethod(), put.build(), Status.OK);
    assertThat(closed).isEqualTo(LOOP);
    put.setLease(PacedCall.UNPACED_LEASE_KEYS + 1);
    TxnRequest txn =
        TxnRequest.newBuilder().addSuccess(RequestOp.newBuilder().setRequestPut(put)).build();
    repeat(LOOP, KVGrpc.getTxnMethod(), txn, Status.OK);
    assertThat(closed).isLessThan(2 * LOOP);
  }

  private final class Transport<Q, R>
      extends ForwardingServerCall.SimpleForwardingServerCall<Q, R> {
    Transport() {
      super(null);
    }

    @Override
    public void request(int messages) {
      requested += messages;
    }

    @Override
    public void close(Status status, Metadata trailers) {
      closed++;
    }
  }
}
