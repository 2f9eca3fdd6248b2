package io.kvorum.server.runtime;

import com.google.protobuf.ByteString;
import io.grpc.Context;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.StreamObserver;
import io.kvorum.protocol.etcdserverpb.ClusterGrpc;
import io.kvorum.protocol.etcdserverpb.CompactionRequest;
import io.kvorum.protocol.etcdserverpb.CompactionResponse;
import io.kvorum.protocol.etcdserverpb.Compare;
import io.kvorum.protocol.etcdserverpb.DeleteRangeRequest;
import io.kvorum.protocol.etcdserverpb.DeleteRangeResponse;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.LeaseGrantRequest;
import io.kvorum.protocol.etcdserverpb.LeaseGrantResponse;
import io.kvorum.protocol.etcdserverpb.LeaseGrpc;
import io.kvorum.protocol.etcdserverpb.LeaseKeepAliveRequest;
import io.kvorum.protocol.etcdserverpb.LeaseKeepAliveResponse;
import io.kvorum.protocol.etcdserverpb.LeaseRevokeRequest;
import io.kvorum.protocol.etcdserverpb.LeaseRevokeResponse;
import io.kvorum.protocol.etcdserverpb.MaintenanceGrpc;
import io.kvorum.protocol.etcdserverpb.MemberListRequest;
import io.kvorum.protocol.etcdserverpb.MemberListResponse;
import io.kvorum.protocol.etcdserverpb.MoveLeaderRequest;
import io.kvorum.protocol.etcdserverpb.MoveLeaderResponse;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.PutResponse;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.RangeResponse;
import io.kvorum.protocol.etcdserverpb.RequestOp;
import io.kvorum.protocol.etcdserverpb.SnapshotRequest;
import io.kvorum.protocol.etcdserverpb.SnapshotResponse;
import io.kvorum.protocol.etcdserverpb.StatusRequest;
import io.kvorum.protocol.etcdserverpb.StatusResponse;
import io.kvorum.protocol.etcdserverpb.TxnRequest;
import io.kvorum.protocol.etcdserverpb.TxnResponse;
import io.kvorum.protocol.etcdserverpb.WatchCreateRequest;
import io.kvorum.protocol.etcdserverpb.WatchGrpc;
import io.kvorum.protocol.etcdserverpb.WatchRequest;
import io.kvorum.protocol.etcdserverpb.WatchResponse;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;

/** The load of a training run or a warm-up: what clients do most, often enough to be worth compiling, each kind for a bounded number of calls and a bounded time. */
public final class TrainingLoad implements AutoCloseable {
  private static final int IN_FLIGHT = 64;
  private static final int FEW_IN_FLIGHT = 4;
  private static final int BATCH = 100;
  private static final int KEYS = 5_000;

  /** Gives all keys as many digits. */
  private static final int KEY_DIGITS = 10_000_000;

  private static final int PUTS = 12_000;
  private static final int READS = 5_000;
  private static final int PAGES = 60;
  private static final int OTHERS = 1_000;
  private static final int ROUND = 300;
  private static final int GATEWAY_CALLS = 100;
  private static final int WATCHERS = 20;
  private static final long READY_SECONDS = 60;
  private static final long PHASE_SECONDS = 6;

  /** A few calls of each kind load the same classes, which is enough for a JVM that runs without the optimizing compiler, as in the tests' images. */
  public static final int MOST_CALLS = Integer.getInteger("kvorum.training.calls", Integer.MAX_VALUE);

  private final ManagedChannel channel;
  private final BooleanSupplier goOn;
  private final ByteString value = ByteString.copyFrom(new byte[256]);

  public TrainingLoad(int port) {
    this(NettyChannelBuilder.forAddress("127.0.0.1", port).usePlaintext().build(), () -> true);
  }

  /**
   * @param channel closed with this load
   * @param goOn asked before each call of a kind
   */
  public TrainingLoad(ManagedChannel channel, BooleanSupplier goOn) {
    this.channel = channel;
    this.goOn = goOn;
  }

  /**
   * A little of each kind, mostly few at a time, so that what runs once for a batch runs often.
   *
   * @return revisions that it made
   */
  public long round() throws InterruptedException {
    long before = awaitLeader().getHeader().getRevision();
    KVGrpc.KVStub kv = KVGrpc.newStub(channel);
    KVGrpc.KVStub timed = kv.withDeadlineAfter(READY_SECONDS, TimeUnit.SECONDS);
    BiConsumer<Integer, StreamObserver<PutResponse>> put = (i, done) -> kv.put(PutRequest.newBuilder().setKey(key(i)).setValue(value).build(), done);
    many(ROUND, 1, put);
    many(4 * ROUND, IN_FLIGHT, put);
    try (Context.CancellableContext watching = Context.current().withCancellation()) {
      watching.run(this::watch);
      this.<TxnResponse>many(ROUND / 2, FEW_IN_FLIGHT, (i, done) -> timed.txn(txn(i), done));
      this.<DeleteRangeResponse>many(ROUND / 10, (i, done) -> kv.deleteRange(DeleteRangeRequest.newBuilder().setKey(key(i)).build(), done));
    }
    this.<RangeResponse>many(ROUND, FEW_IN_FLIGHT, (i, done) -> timed.range(RangeRequest.newBuilder().setKey(key(i)).build(), done));
    this.<RangeResponse>many(2, (i, done) -> kv.range(RangeRequest.newBuilder().setKey(key(0)).setRangeEnd(key(KEYS)).setLimit(ROUND).build(), done));
    this.<TxnResponse>many(2, (i, done) -> kv.txn(batch(i), done));
    leases(ROUND / 10);
    asKubernetes(ROUND / 6);
    return awaitLeader().getHeader().getRevision() - before;
  }

  /** @param port of the same member, for HTTP */
  public void run(int port) throws InterruptedException, IOException {
    http(port, "/health");
    StreamObserver<WatchRequest> watch = watch();
    KVGrpc.KVStub kv = KVGrpc.newStub(channel);
    this.<PutResponse>many(PUTS, (i, done) -> kv.put(PutRequest.newBuilder().setKey(key(i % KEYS)).setValue(value).build(), done));
    this.<RangeResponse>many(READS, (i, done) -> kv.range(RangeRequest.newBuilder().setKey(key(i % KEYS)).build(), done));
    this.<RangeResponse>many(READS, (i, done) -> kv.range(RangeRequest.newBuilder().setKey(key(i % KEYS)).setSerializable(true).build(), done));
    this.<RangeResponse>many(PAGES, (i, done) -> kv.range(RangeRequest.newBuilder().setKey(key(0)).setRangeEnd(key(KEYS)).setLimit(1_000).build(), done));
    this.<TxnResponse>many(OTHERS, (i, done) -> kv.txn(txn(i), done));
    this.<DeleteRangeResponse>many(OTHERS, (i, done) -> kv.deleteRange(DeleteRangeRequest.newBuilder().setKey(key(i % KEYS)).build(), done));
    this.<TxnResponse>many(PAGES, (i, done) -> kv.txn(batch(i), done));
    leases(Math.min(OTHERS, MOST_CALLS));
    this.<SnapshotResponse>many(2, (i, done) -> MaintenanceGrpc.newStub(channel).snapshot(SnapshotRequest.getDefaultInstance(), done));
    CompactionRequest all = CompactionRequest.newBuilder().setRevision(awaitLeader().getHeader().getRevision()).setPhysical(true).build();
    this.<CompactionResponse>many(1, (i, done) -> kv.compact(all, done));
    this.<MemberListResponse>many(10, (i, done) -> ClusterGrpc.newStub(channel).memberList(MemberListRequest.newBuilder().setLinearizable(true).build(), done));
    for (String path : new String[] {"/metrics", "/version", "/livez", "/readyz?verbose", "/debug/vars", "/none"}) {
      http(port, path);
    }
    for (int i = 0; i < GATEWAY_CALLS; i++) {
      post(port, "/v3/kv/put", "{\"key\":\"YQ==\",\"value\":\"Yg==\"}");
      post(port, "/v3/kv/range", "{\"key\":\"YQ==\"}");
    }
    watch.onCompleted();
  }

  /** An election, if this member leads. */
  public void handLeadershipTo(TrainingLoad other) throws InterruptedException {
    awaitLeader();
    MoveLeaderRequest move = MoveLeaderRequest.newBuilder().setTargetID(other.awaitLeader().getHeader().getMemberId()).build();
    this.<MoveLeaderResponse>many(1, (i, done) -> MaintenanceGrpc.newStub(channel).moveLeader(move, done));
  }

  /** The traffic of a kube-apiserver: first one request at a time, as most clusters have it, and then as many objects again in batches. */
  public void asKubernetes(int objects) throws InterruptedException {
    long revision = awaitLeader().getHeader().getRevision();
    try (Context.CancellableContext watching = Context.current().withCancellation(); ExecutorService callers = Executors.newCachedThreadPool()) {
      ApiServerLoad apiServer = new ApiServerLoad(channel);
      watching.run(() -> apiServer.watchAfter(revision));
      for (int inFlight : new int[] {1, IN_FLIGHT / 4}) {
        many(Math.min(objects, MOST_CALLS / 10), inFlight, (i, done) -> CompletableFuture.runAsync(() -> apiServer.object(i), callers).whenComplete((_, _) -> done.onCompleted()));
      }
    }
  }

  private TxnRequest batch(int i) {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (int k = 0; k < BATCH; k++) {
      txn.addSuccess(RequestOp.newBuilder().setRequestPut(PutRequest.newBuilder().setKey(key(i * BATCH + k)).setValue(value)));
    }
    return txn.build();
  }

  private ByteString key(int i) {
    return ByteString.copyFromUtf8("/registry/training/" + (KEY_DIGITS + i));
  }

  private StatusResponse awaitLeader() throws InterruptedException {
    MaintenanceGrpc.MaintenanceBlockingStub maintenance = MaintenanceGrpc.newBlockingStub(channel);
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(READY_SECONDS);
    while (System.nanoTime() < deadline) {
      try {
        StatusResponse status = maintenance.withDeadlineAfter(1, TimeUnit.SECONDS).status(StatusRequest.getDefaultInstance());
        if (status.getLeader() != 0) {
          return status;
        }
      } catch (StatusRuntimeException notYet) {
        channel.resetConnectBackoff();
      }
      Thread.sleep(50);
    }
    throw new IllegalStateException("the server of the training run does not serve");
  }

  private TxnRequest txn(int i) {
    ByteString key = key(i % KEYS);
    return TxnRequest.newBuilder()
        .addCompare(Compare.newBuilder().setKey(key).setTarget(Compare.CompareTarget.VERSION).setResult(Compare.CompareResult.GREATER).setVersion(0))
        .addSuccess(RequestOp.newBuilder().setRequestPut(PutRequest.newBuilder().setKey(key).setValue(value).setPrevKv(true)))
        .addSuccess(RequestOp.newBuilder().setRequestRange(RangeRequest.newBuilder().setKey(key)))
        .addFailure(RequestOp.newBuilder().setRequestDeleteRange(DeleteRangeRequest.newBuilder().setKey(key)))
        .build();
  }

  private StreamObserver<WatchRequest> watch() {
    StreamObserver<WatchRequest> watch = WatchGrpc.newStub(channel).watch(new Ignoring<WatchResponse>());
    for (int i = 0; i < WATCHERS; i++) {
      WatchCreateRequest.Builder create = WatchCreateRequest.newBuilder().setKey(key(i * 10));
      if (i % 2 == 0) {
        create.setRangeEnd(key(i * 10 + 10)).setPrevKv(true);
      }
      watch.onNext(WatchRequest.newBuilder().setCreateRequest(create).build());
    }
    return watch;
  }

  private void leases(int count) throws InterruptedException {
    LeaseGrpc.LeaseStub leases = LeaseGrpc.newStub(channel);
    this.<LeaseGrantResponse>many(count, (i, done) -> leases.leaseGrant(LeaseGrantRequest.newBuilder().setID(i + 1).setTTL(60).build(), done));
    Semaphore answers = new Semaphore(0);
    StreamObserver<LeaseKeepAliveRequest> renewals =
        leases.leaseKeepAlive(
            new Ignoring<LeaseKeepAliveResponse>() {
              @Override
              public void onNext(LeaseKeepAliveResponse renewed) {
                answers.release();
              }
            });
    for (int i = 0; i < 2 * count; i++) {
      renewals.onNext(LeaseKeepAliveRequest.newBuilder().setID(i % count + 1).build());
    }
    answers.tryAcquire(2 * count, PHASE_SECONDS, TimeUnit.SECONDS);
    renewals.onCompleted();
    this.<LeaseRevokeResponse>many(count, (i, done) -> leases.leaseRevoke(LeaseRevokeRequest.newBuilder().setID(i + 1).build(), done));
  }

  /** Calls {@code call} {@code times} times with a bounded number under way, but no longer than a phase may last. */
  private <T> void many(int times, BiConsumer<Integer, StreamObserver<T>> call) throws InterruptedException {
    many(times, IN_FLIGHT, call);
  }

  private <T> void many(int times, int inFlight, BiConsumer<Integer, StreamObserver<T>> call) throws InterruptedException {
    Semaphore room = new Semaphore(inFlight);
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(PHASE_SECONDS);
    for (int i = 0; i < Math.min(times, MOST_CALLS) && goOn.getAsBoolean() && System.nanoTime() < deadline; i++) {
      room.acquire();
      call.accept(
          i,
          new Ignoring<T>() {
            @Override
            public void onError(Throwable refused) {
              room.release();
            }

            @Override
            public void onCompleted() {
              room.release();
            }
          });
    }
    room.tryAcquire(inFlight, PHASE_SECONDS, TimeUnit.SECONDS);
  }

  private void http(int port, String path) throws IOException {
    send(port, "GET " + path + " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n");
  }

  private void post(int port, String path, String body) throws IOException {
    send(port, "POST " + path + " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\nContent-Length: " + body.length() + "\r\n\r\n" + body);
  }

  private void send(int port, String request) throws IOException {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      socket.setSoTimeout((int) TimeUnit.SECONDS.toMillis(READY_SECONDS));
      socket.getOutputStream().write(request.getBytes(StandardCharsets.ISO_8859_1));
      socket.getInputStream().readAllBytes();
    }
  }

  @Override
  public void close() {
    channel.shutdownNow();
  }

  static class Ignoring<T> implements StreamObserver<T> {
    @Override
    public void onNext(T answer) {
      // Only the server's work counts.
    }

    @Override
    public void onError(Throwable refused) {
      // As above.
    }

    @Override
    public void onCompleted() {
      // As above.
    }
  }
}
