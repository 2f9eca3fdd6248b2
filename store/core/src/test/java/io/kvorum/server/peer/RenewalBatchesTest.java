package io.kvorum.server.peer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Context;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.kvorum.client.EtcdError;
import io.kvorum.protocol.etcdserverpb.LeaseKeepAliveRequest;
import io.kvorum.protocol.etcdserverpb.LeaseKeepAliveResponse;
import io.kvorum.protocol.etcdserverpb.LeaseLeasesRequest;
import io.kvorum.protocol.etcdserverpb.LeaseLeasesResponse;
import io.kvorum.protocol.etcdserverpb.LeaseTimeToLiveRequest;
import io.kvorum.protocol.etcdserverpb.LeaseTimeToLiveResponse;
import io.kvorum.protocol.internal.LeaseRenewals;
import io.kvorum.protocol.internal.LeaseRenewed;
import io.kvorum.protocol.internal.PeerGrpc;
import io.kvorum.server.base.Completion;
import io.kvorum.server.lease.LeaseLeader;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Both sides of forwarded renewals over a socket. A lease's TTL is ten times its id. */
@Timeout(60)
class RenewalBatchesTest implements RenewalBatches.Calls, LeaseLeader {
  private static final long LEADER = 7;
  private static final long SLOW = -2;
  private static final long FAILING = -3;

  private final Queue<Runnable> turns = new ArrayDeque<>();
  private final Queue<Runnable> delays = new ArrayDeque<>();
  private final RenewalBatches batches = new RenewalBatches(this, turns::add, delays::add);
  private final List<String> calls = new CopyOnWriteArrayList<>();
  private final CompletableFuture<Completion<LeaseKeepAliveResponse>> slow =
      new CompletableFuture<>();
  private volatile ServerCallStreamObserver<LeaseRenewed> served;
  private Server server;
  private ManagedChannel channel;

  @BeforeEach
  void start() throws IOException {
    var service =
        new PeerGrpc.PeerImplBase() {
          @Override
          public void leaseRenewMany(LeaseRenewals request, StreamObserver<LeaseRenewed> answers) {
            served = (ServerCallStreamObserver<LeaseRenewed>) answers;
            RenewalBatchResponder.serve(RenewalBatchesTest.this, request, served);
          }
        };
    server =
        NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
            .directExecutor()
            .addService(service)
            .build()
            .start();
    channel = NettyChannelBuilder.forAddress("127.0.0.1", server.getPort()).usePlaintext().build();
  }

  @AfterEach
  void stop() throws InterruptedException {
    channel.shutdownNow().awaitTermination(30, TimeUnit.SECONDS);
    server.shutdownNow().awaitTermination();
  }

  @Override
  public void one(
      long leader, LeaseKeepAliveRequest request, Completion<LeaseKeepAliveResponse> done) {
    calls.add("one to " + leader);
    renew(request, done);
  }

  @Override
  public void many(long leader, LeaseRenewals request, StreamObserver<LeaseRenewed> answers) {
    calls.add(request.getIdsCount() + " to " + leader);
    PeerGrpc.newStub(channel).leaseRenewMany(request, answers);
  }

  @Override
  public void renew(LeaseKeepAliveRequest request, Completion<LeaseKeepAliveResponse> done) {
    if (request.getID() == SLOW) {
      slow.complete(done);
    } else if (request.getID() == FAILING) {
      done.failed(EtcdError.NOT_PRIMARY_LESSOR.exception());
    } else {
      done.done(renewed(request.getID(), 10 * request.getID()));
    }
  }

  @Override
  public void timeToLive(LeaseTimeToLiveRequest request, Completion<LeaseTimeToLiveResponse> done) {
    throw new UnsupportedOperationException();
  }

  @Override
  public void leases(LeaseLeasesRequest request, Completion<LeaseLeasesResponse> done) {
    throw new UnsupportedOperationException();
  }

  private static LeaseKeepAliveResponse renewed(long id, long ttl) {
    return LeaseKeepAliveResponse.newBuilder().setID(id).setTTL(ttl).build();
  }

  /** Completes with the response, or with the status code of the failure. */
  private static CompletableFuture<Object> ask(RenewalBatches batches, long leader, long id) {
    return ask(batches, leader, id, false);
  }

  private static CompletableFuture<Object> ask(
      RenewalBatches batches, long leader, long id, boolean mayWait) {
    CompletableFuture<Object> outcome = new CompletableFuture<>();
    batches.renew(
        leader,
        LeaseKeepAliveRequest.newBuilder().setID(id).build(),
        mayWait,
        Completion.of(outcome::complete, reason -> outcome.complete(reason.getStatus().getCode())));
    return outcome;
  }

  private List<CompletableFuture<Object>> inOneTurn(long... ids) {
    var outcomes = LongStream.of(ids).mapToObj(id -> ask(batches, LEADER, id)).toList();
    assertThat(turns).hasSize(1);
    turns.remove().run();
    return outcomes;
  }

  @Test
  void renewalsOfOneTurnShareCallsOfBoundedSizeAndEachGetsItsOwnAnswer() throws Exception {
    var outcomes = inOneTurn(LongStream.range(0, 2 * 1_024 + 1).toArray());

    for (int id = 0; id < outcomes.size(); id++) {
      assertThat(outcomes.get(id).get()).isEqualTo(renewed(id, 10L * id));
    }
    assertThat(calls).containsExactly("1024 to 7", "1024 to 7", "one to 7");
  }

  @Test
  void renewalsThatMayWaitShareOneDelayedCall() throws Exception {
    ask(batches, LEADER, 1, true);
    var second = ask(batches, LEADER, 2, true);
    assertThat(turns).isEmpty();
    assertThat(delays).hasSize(1);
    delays.remove().run();

    assertThat(second.get()).isEqualTo(renewed(2, 20));
    assertThat(calls).containsExactly("2 to 7");
  }

  @Test
  void aRenewalThatMayNotWaitTakesTheWaitingOnesAlong() throws Exception {
    var waiting = ask(batches, LEADER, 1, true);
    inOneTurn(2);
    assertThat(waiting.get()).isEqualTo(renewed(1, 10));
    delays.remove().run();

    assertThat(calls).containsExactly("2 to 7");
  }

  @Test
  void eachGoesToTheLeaderThatItWasMeantFor() {
    ask(batches, LEADER + 1, 1);
    inOneTurn(2, 3);

    assertThat(calls).containsExactlyInAnyOrder("one to 8", "2 to 7");
  }

  @Test
  void oneThatWaitsOrFailsHoldsUpNoOther() throws Exception {
    var outcomes = inOneTurn(SLOW, 1, FAILING, 1);

    assertThat(outcomes.get(1).get()).isEqualTo(renewed(1, 10));
    assertThat(outcomes.get(2).get()).isEqualTo(Status.Code.UNAVAILABLE);
    assertThat(outcomes.get(3).get()).isEqualTo(renewed(1, 10));
    assertThat(inOneTurn(4, 5).getLast().get()).isEqualTo(renewed(5, 50));
    assertThat(outcomes.getFirst()).isNotDone();
    slow.get().done(renewed(SLOW, 0));
    assertThat(outcomes.getFirst().get()).isEqualTo(renewed(SLOW, 0));
  }

  @Test
  void aCallThatEndsFailsWhatIsLeftAndItsLateAnswerHarmsNobody() throws Exception {
    List<CompletableFuture<Object>> outcomes;
    try (Context.CancellableContext call = Context.current().withCancellation()) {
      outcomes = call.call(() -> inOneTurn(SLOW, 1));
      assertThat(outcomes.getLast().get()).isEqualTo(renewed(1, 10));
    }

    assertThat(outcomes.getFirst().get()).isEqualTo(Status.Code.CANCELLED);
    TestPeer.await("the leader knows it", () -> served.isCancelled());
    slow.get().done(renewed(SLOW, 0));
  }

  @Test
  void aStreamThatHasEndedKeepsNoOtherFromItsOutcome() throws Exception {
    Completion<LeaseKeepAliveResponse> ended =
        Completion.of(
            _ -> {
              throw new IllegalStateException("call is closed");
            },
            _ -> {
              throw new IllegalStateException("call already closed");
            });
    batches.renew(LEADER, LeaseKeepAliveRequest.getDefaultInstance(), false, ended);
    assertThat(inOneTurn(1).getFirst().get()).isEqualTo(renewed(1, 10));

    channel.shutdownNow();
    batches.renew(LEADER, LeaseKeepAliveRequest.getDefaultInstance(), false, ended);
    assertThat(inOneTurn(1).getFirst().get()).isEqualTo(Status.Code.UNAVAILABLE);
  }

  @Test
  void aMemberThatStopsFailsThemAtOnce() {
    Executor stopped =
        _ -> {
          throw new RejectedExecutionException();
        };
    RenewalBatches stopping = new RenewalBatches(this, stopped, stopped);

    assertThat(ask(stopping, LEADER, 1)).isCompletedWithValue(Status.Code.UNAVAILABLE);
    assertThat(ask(stopping, LEADER, 2, true)).isCompletedWithValue(Status.Code.UNAVAILABLE);
  }

  @Test
  void tooManyInOneCallAreRefused() {
    var request = LeaseRenewals.newBuilder().addAllIds(Collections.nCopies(1_025, 1L)).build();

    assertThatThrownBy(() -> PeerGrpc.newBlockingStub(channel).leaseRenewMany(request).next())
        .hasMessage("INVALID_ARGUMENT: 1025 lease renewals in one call; send at most 1024");
  }
}
