package io.kvorum.server.process;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.stub.MetadataUtils;
import io.kvorum.protocol.authpb.Permission;
import io.kvorum.protocol.etcdserverpb.AuthEnableRequest;
import io.kvorum.protocol.etcdserverpb.AuthGrpc;
import io.kvorum.protocol.etcdserverpb.AuthRoleAddRequest;
import io.kvorum.protocol.etcdserverpb.AuthRoleGrantPermissionRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserAddRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserGrantRoleRequest;
import io.kvorum.protocol.etcdserverpb.AuthenticateRequest;
import io.kvorum.protocol.etcdserverpb.DeleteRangeRequest;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.LeaseGrantRequest;
import io.kvorum.protocol.etcdserverpb.LeaseGrpc;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.TxnRequest;
import io.kvorum.protocol.etcdserverpb.WatchRequest;
import io.kvorum.protocol.v3electionpb.CampaignRequest;
import io.kvorum.protocol.v3electionpb.ElectionGrpc;
import io.kvorum.protocol.v3electionpb.LeaderRequest;
import io.kvorum.protocol.v3electionpb.LeaderResponse;
import io.kvorum.protocol.v3lockpb.LockGrpc;
import io.kvorum.protocol.v3lockpb.LockRequest;
import io.kvorum.protocol.v3lockpb.LockResponse;
import io.kvorum.server.base.Await;
import io.kvorum.server.front.LocalPort;
import io.kvorum.server.recipe.ElectionService;
import io.kvorum.server.recipe.LockService;
import io.kvorum.server.runtime.LoneMember;
import io.kvorum.server.share.HeapBudget;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Many waiters for one lock, at a lock service whose requests to its member are counted. */
@Tag("integration")
class LongLinesTest {
  private static final long SECONDS = 60;
  private static final RangeRequest COUNT =
      RangeRequest.newBuilder()
          .setKey(copyFromUtf8("line/"))
          .setRangeEnd(copyFromUtf8("line0"))
          .setCountOnly(true)
          .build();

  private final AtomicInteger sortedReads = new AtomicInteger();
  private final AtomicInteger watches = new AtomicInteger();
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private final LocalPort port = new LocalPort("long-lines");
  private LoneMember member;
  private KVGrpc.KVBlockingStub kv;

  /** Counts the watches, and the reads that visit every key of a line. */
  private final class Counter implements ClientInterceptor {
    @Override
    public <Q, R> ClientCall<Q, R> interceptCall(
        MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
      return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
        @Override
        public void sendMessage(Q request) {
          if (request instanceof RangeRequest range) {
            count(range);
          } else if (request instanceof TxnRequest txn) {
            txn.getSuccessList().forEach(op -> count(op.getRequestRange()));
          } else if (request instanceof WatchRequest watch && watch.hasCreateRequest()) {
            watches.incrementAndGet();
          }
          super.sendMessage(request);
        }
      };
    }

    private void count(RangeRequest range) {
      if (range.getSortTarget() == RangeRequest.SortTarget.CREATE) {
        sortedReads.incrementAndGet();
      }
    }
  }

  @BeforeEach
  void start(@TempDir Path temp) throws Exception {
    member = new LoneMember(temp.resolve("m0"), "--unsafe-no-fsync", "--max-txn-ops=300");
    kv = KVGrpc.newBlockingStub(member.channel);
    Channel counted = ClientInterceptors.intercept(member.channel, new Counter());
    var locks = new LockService(() -> counted, threads, new HeapBudget(Long.MAX_VALUE));
    var elections = new ElectionService(() -> counted, threads, new HeapBudget(Long.MAX_VALUE));
    port.start(List.of(locks.bindService(), elections.bindService()), List.of(), null);
  }

  @AfterEach
  void stop() throws Exception {
    port.close();
    threads.close();
    member.close();
  }

  private long grant() {
    var grant = LeaseGrantRequest.newBuilder().setTTL(600).build();
    return LeaseGrpc.newBlockingStub(member.channel).leaseGrant(grant).getID();
  }

  private Future<LockResponse> lock(long lease) {
    var request = LockRequest.newBuilder().setName(copyFromUtf8("line")).setLease(lease).build();
    return LockGrpc.newFutureStub(port.channel()).lock(request);
  }

  /** Returns once the waiter has its key. */
  private Future<LockResponse> enter() {
    long before = kv.range(COUNT).getCount();
    Future<LockResponse> waiter = lock(grant());
    Await.until("the waiter has a key", () -> kv.range(COUNT).getCount() > before);
    return waiter;
  }

  private static PutRequest put(String key) {
    return PutRequest.newBuilder().setKey(copyFromUtf8(key)).build();
  }

  private void delete(ByteString key) {
    kv.deleteRange(DeleteRangeRequest.newBuilder().setKey(key).build());
  }

  /** Every second key is put directly, as by another member or by a client's own recipe. */
  @Test
  void aLineIsServedInOrderWithoutAReadOfAllKeysForEachWaiter() throws Exception {
    List<Future<LockResponse>> waiters = new ArrayList<>();
    for (int i = 0; i < 50; i++) {
      kv.put(put("line/other" + i));
      waiters.add(enter());
    }
    for (int i = 0; i < waiters.size(); i++) {
      assertThat(waiters.subList(i, waiters.size())).noneMatch(Future::isDone);
      delete(copyFromUtf8("line/other" + i));
      LockResponse owner = waiters.get(i).get(SECONDS, TimeUnit.SECONDS);
      var whenItOwned = COUNT.toBuilder().setRevision(owner.getHeader().getRevision()).build();
      assertThat(kv.range(whenItOwned).getCount()).isEqualTo(2L * (waiters.size() - i) - 1);
      delete(owner.getKey());
    }
    assertThat(sortedReads.get()).isBetween(1, 2);
  }

  @Test
  void aWaiterAlsoWaitsForTheKeysThatOneReadDoesNotReturn() throws Exception {
    TxnRequest.Builder sameRevision = TxnRequest.newBuilder();
    for (int i = 0; i < 300; i++) {
      sameRevision.addSuccessBuilder().setRequestPut(put("line/other" + (1_000 + i)));
    }
    kv.txn(sameRevision.build());
    Future<LockResponse> waiter = enter();
    Await.until("the waiter watches a key", () -> watches.get() == 1);
    ByteString last = copyFromUtf8("line/other1299");
    kv.deleteRange(
        DeleteRangeRequest.newBuilder().setKey(copyFromUtf8("line/o")).setRangeEnd(last).build());
    long deleted = kv.range(COUNT).getHeader().getRevision();
    Await.until("the waiter watches the last key", () -> watches.get() == 2 || waiter.isDone());
    assertThat(waiter).isNotDone();
    delete(last);
    assertThat(waiter.get(SECONDS, TimeUnit.SECONDS).getHeader().getRevision())
        .isGreaterThan(deleted);
  }

  @Test
  void theLeaderIsFoundWithoutAReadOfAllKeysWhileACandidateWaits() throws Exception {
    int candidates = 20;
    for (int i = candidates; i > 0; i--) {
      kv.put(put("line/other" + i).toBuilder().setValue(copyFromUtf8("v" + i)).build());
    }
    ByteString name = copyFromUtf8("line");
    var campaign = CampaignRequest.newBuilder().setName(name).setLease(grant()).build();
    var waiter = ElectionGrpc.newFutureStub(port.channel()).campaign(campaign);
    Await.until("the candidate watches a key", () -> watches.get() == 1);
    var elections = ElectionGrpc.newBlockingStub(port.channel());
    var request = LeaderRequest.newBuilder().setName(name).build();
    Iterator<LeaderResponse> observed = elections.observe(request);

    for (int i = candidates; i > 0; i--) {
      ByteString key = copyFromUtf8("line/other" + i);
      var stored = kv.range(RangeRequest.newBuilder().setKey(key).build());
      var expected =
          LeaderResponse.newBuilder().setHeader(stored.getHeader()).setKv(stored.getKvs(0)).build();
      assertThat(observed.next()).isEqualTo(expected);
      assertThat(elections.leader(request)).isEqualTo(expected);
      assertThat(sortedReads).hasValue(1);
      delete(key);
    }

    ByteString own = waiter.get(SECONDS, TimeUnit.SECONDS).getLeader().getKey();
    assertThat(observed.next().getKv().getKey()).isEqualTo(own);
  }

  private Channel loggedIn(String user) {
    var login = AuthenticateRequest.newBuilder().setName(user).setPassword("secret").build();
    Metadata headers = new Metadata();
    headers.put(
        Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER),
        AuthGrpc.newBlockingStub(member.channel).authenticate(login).getToken());
    return ClientInterceptors.intercept(
        port.channel(), MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  @Test
  void aUserWhoMayReadOnlyTheLeadersKeyIsNotToldThatItLeads() {
    kv.put(put("line/other"));
    long lease = grant();
    var auth = AuthGrpc.newBlockingStub(member.channel);
    for (String name : List.of("root", "shop")) {
      auth.userAdd(AuthUserAddRequest.newBuilder().setName(name).setPassword("secret").build());
      auth.roleAdd(AuthRoleAddRequest.newBuilder().setName(name).build());
      auth.userGrantRole(AuthUserGrantRoleRequest.newBuilder().setUser(name).setRole(name).build());
    }
    var oneKey = Permission.newBuilder().setKey(copyFromUtf8("line/other"));
    auth.roleGrantPermission(
        AuthRoleGrantPermissionRequest.newBuilder().setName("shop").setPerm(oneKey).build());
    auth.authEnable(AuthEnableRequest.getDefaultInstance());
    ByteString name = copyFromUtf8("line");
    var campaign = CampaignRequest.newBuilder().setName(name).setLease(lease).build();
    var waiter = ElectionGrpc.newFutureStub(loggedIn("root")).campaign(campaign);
    Await.until("the candidate watches a key", () -> watches.get() == 1);

    var shop = ElectionGrpc.newBlockingStub(loggedIn("shop"));
    assertThatThrownBy(() -> shop.leader(LeaderRequest.newBuilder().setName(name).build()))
        .hasMessageContaining("permission denied");
    assertThat(sortedReads).hasValue(1);
    waiter.cancel(true);
  }
}
