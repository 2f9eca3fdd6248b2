package io.kvorum.server.process;

import static io.kvorum.server.process.SmallHeapMember.assertExhausted;
import static io.kvorum.server.process.SmallHeapMember.delete;
import static io.kvorum.server.process.SmallHeapMember.key;
import static io.kvorum.server.process.SmallHeapMember.range;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.Context;
import io.kvorum.protocol.etcdserverpb.AlarmMember;
import io.kvorum.protocol.etcdserverpb.AlarmRequest;
import io.kvorum.protocol.etcdserverpb.AuthEnableRequest;
import io.kvorum.protocol.etcdserverpb.AuthGrpc;
import io.kvorum.protocol.etcdserverpb.AuthUserAddRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserGrantRoleRequest;
import io.kvorum.protocol.etcdserverpb.AuthenticateRequest;
import io.kvorum.protocol.etcdserverpb.Compare;
import io.kvorum.protocol.etcdserverpb.DeleteRangeRequest;
import io.kvorum.protocol.etcdserverpb.LeaseGrantRequest;
import io.kvorum.protocol.etcdserverpb.LeaseGrpc;
import io.kvorum.protocol.etcdserverpb.LeaseLeasesRequest;
import io.kvorum.protocol.etcdserverpb.LeaseTimeToLiveRequest;
import io.kvorum.protocol.etcdserverpb.MaintenanceGrpc;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.SnapshotRequest;
import io.kvorum.protocol.etcdserverpb.TxnRequest;
import io.kvorum.protocol.etcdserverpb.TxnResponse;
import io.kvorum.protocol.internal.LogRequest;
import io.kvorum.protocol.internal.LogRequestHeader;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.function.IntToLongFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tries the limits of the manual at their exact values, one below and one above, on a member with
 * the smallest documented heap. What it has accepted must be there after a kill.
 */
class ExactLimitsIT {
  private static final int KIB = 1 << 10;
  private static final int MIB = 1 << 20;
  private static final int DEFAULT_REQUEST_BYTES = 1_536 * KIB;
  private static final String REQUEST_TOO_LARGE =
      "INVALID_ARGUMENT: etcdserver: request is too large";
  private static final int OPERATIONS_MAX = 128;
  private static final long TTL_MAX = 9_000_000_000L;
  private static final int PASSWORD_BYTES_MAX = 72;
  private static final String TOO_LARGE = "kvorum: response is too large";

  @TempDir Path temp;
  private SmallHeapMember member;

  private void start(String... flags) throws Exception {
    member = new SmallHeapMember(temp, SmallHeapMember.SMALLEST_DOCUMENTED_HEAP, flags);
  }

  @AfterEach
  void close() throws InterruptedException {
    member.close();
  }

  private void killAndCompareHashes() throws Exception {
    member.assertUnharmed();
    long revision = member.processes.status(0).getHeader().getRevision();
    int hash = member.processes.hash(0, revision);
    member.processes.kill(0);
    member.start();
    // A linearizable read waits until the log is replayed.
    assertThat(member.kv().range(range("none").build()).getHeader().getRevision())
        .isEqualTo(revision);
    assertThat(member.processes.hash(0, revision)).isEqualTo(hash);
  }

  private static ByteString zeros(int bytes) {
    return ByteString.copyFrom(new byte[bytes]);
  }

  private static PutRequest put(ByteString key, int valueBytes) {
    return PutRequest.newBuilder().setKey(key).setValue(zeros(valueBytes)).build();
  }

  private static RangeRequest get(ByteString key) {
    return RangeRequest.newBuilder().setKey(key).build();
  }

  /** Returns the length of a field with which its message has the wanted size. */
  private static int lengthFor(long size, int guess, IntToLongFunction sizeWith) {
    int length = Math.toIntExact(guess + size - sizeWith.applyAsLong(guess));
    assertThat(sizeWith.applyAsLong(length)).isEqualTo(size);
    return length;
  }

  /** As in etcd, the limit applies to the log entry, whose id begins with bits of the member's. */
  private long entryBytes(PutRequest put) {
    long id = member.processes.status(0).getHeader().getMemberId() << 48;
    LogRequestHeader.Builder header = LogRequestHeader.newBuilder().setId(id);
    return LogRequest.newBuilder().setHeader(header).setPut(put).build().getSerializedSize();
  }

  @ParameterizedTest
  @ValueSource(ints = {DEFAULT_REQUEST_BYTES, 10 * MIB})
  void aValueMayFillARequest(int limit) throws Exception {
    start(
        limit == DEFAULT_REQUEST_BYTES
            ? new String[0]
            : new String[] {"--max-request-bytes=" + limit});
    int valueBytes = lengthFor(limit, limit, bytes -> entryBytes(put(key("v", 0), bytes)));
    for (int below = 0; below <= 1; below++) {
      member.kv().put(put(key("v", below), valueBytes - below));
    }
    assertThatThrownBy(() -> member.kv().put(put(key("v", 2), valueBytes + 1)))
        .hasMessage(REQUEST_TOO_LARGE);

    if (limit > DEFAULT_REQUEST_BYTES) {
      assertExhausted("the key needs", () -> member.kv().put(put(zeros(valueBytes), 0)));
    }

    int messageMax = limit + 512 * KIB;
    int longest = lengthFor(messageMax, messageMax - 8, n -> get(zeros(n)).getSerializedSize());
    assertThat(member.kv().range(get(zeros(longest - 1))).getCount()).isZero();
    assertThat(member.kv().range(get(zeros(longest))).getCount()).isZero();
    assertExhausted(
        "larger than max (" + (messageMax + 1) + " vs. " + messageMax + ")",
        () -> member.kv().range(get(zeros(longest + 1))));

    killAndCompareHashes();
    for (int below = 0; below <= 1; below++) {
      assertThat(member.kv().range(get(key("v", below))).getKvs(0).getValue().size())
          .isEqualTo(valueBytes - below);
    }
    member.assertUnharmed();
  }

  @Test
  void keysTransactionsLeasesPasswordsAndHeadersEndAtTheirLimits() throws Exception {
    start("--bcrypt-cost=4");
    tryKeys();
    tryOperations();
    tryHeaders();
    LeaseGrpc.LeaseBlockingStub leases = LeaseGrpc.newBlockingStub(member.channel());
    AuthGrpc.AuthBlockingStub auth = AuthGrpc.newBlockingStub(member.channel());
    for (int below = 0; below <= 1; below++) {
      leases.leaseGrant(grant(TTL_MAX - below));
      auth.userAdd(user(PASSWORD_BYTES_MAX - below));
    }
    assertThatThrownBy(() -> leases.leaseGrant(grant(TTL_MAX + 1)))
        .hasMessage("OUT_OF_RANGE: etcdserver: too large lease TTL");
    assertThatThrownBy(() -> auth.userAdd(user(PASSWORD_BYTES_MAX + 1)))
        .hasMessageContaining("password length exceeds 72 bytes");

    killAndCompareHashes();
    assertThat(member.count("ops")).isEqualTo(2 * OPERATIONS_MAX - 1);
    assertThat(leases.leaseLeases(LeaseLeasesRequest.getDefaultInstance()).getLeasesCount())
        .isEqualTo(2);
    for (long ttl = TTL_MAX - 1; ttl <= TTL_MAX; ttl++) {
      var alive = leases.leaseTimeToLive(LeaseTimeToLiveRequest.newBuilder().setID(ttl).build());
      assertThat(alive.getGrantedTTL()).isEqualTo(ttl);
      assertThat(alive.getTTL()).isGreaterThan(TTL_MAX - 3_600);
    }
    auth.userAdd(AuthUserAddRequest.newBuilder().setName("root").setPassword("x").build());
    auth.userGrantRole(
        AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("root").build());
    auth.authEnable(AuthEnableRequest.getDefaultInstance());
    for (int bytes = PASSWORD_BYTES_MAX - 1; bytes <= PASSWORD_BYTES_MAX; bytes++) {
      var login = AuthenticateRequest.newBuilder().setName(user(bytes).getName());
      assertThat(auth.authenticate(login.setPassword("p".repeat(bytes)).build()).getToken())
          .isNotEmpty();
      var lastByteDiffers = login.setPassword("p".repeat(bytes - 1) + "q").build();
      assertThatThrownBy(() -> auth.authenticate(lastByteDiffers))
          .hasMessageContaining("authentication failed");
    }
  }

  private static LeaseGrantRequest grant(long ttl) {
    return LeaseGrantRequest.newBuilder().setID(ttl).setTTL(ttl).build();
  }

  private static AuthUserAddRequest user(int passwordBytes) {
    return AuthUserAddRequest.newBuilder()
        .setName("user" + passwordBytes)
        .setPassword("p".repeat(passwordBytes))
        .build();
  }

  private void tryKeys() {
    int limit = DEFAULT_REQUEST_BYTES;
    int keyBytes = lengthFor(limit, limit, bytes -> entryBytes(put(zeros(bytes), 0)));
    member.kv().put(put(zeros(keyBytes - 1), 0));
    member.kv().put(put(zeros(keyBytes), 0));
    assertThatThrownBy(() -> member.kv().put(put(zeros(keyBytes + 1), 0)))
        .hasMessage(REQUEST_TOO_LARGE);
  }

  private void tryOperations() {
    for (int count = OPERATIONS_MAX - 1; count <= OPERATIONS_MAX + 1; count++) {
      TxnRequest.Builder puts = TxnRequest.newBuilder();
      for (int i = 0; i < count; i++) {
        puts.addSuccessBuilder().setRequestPut(put(key("ops/" + count, i), 1));
      }
      TxnRequest.Builder compares = TxnRequest.newBuilder();
      compares.addAllCompare(
          Collections.nCopies(count, Compare.newBuilder().setKey(key("none", 0)).build()));
      TxnRequest.Builder failure = TxnRequest.newBuilder().addAllFailure(puts.getSuccessList());
      // A nested transaction has what its parent's longest list leaves.
      TxnRequest.Builder nested = TxnRequest.newBuilder();
      nested.addSuccessBuilder().setRequestTxn(puts.clone().removeSuccess(0));
      for (TxnRequest.Builder txn : List.of(puts, compares, failure, nested)) {
        if (count <= OPERATIONS_MAX) {
          assertThat(member.kv().txn(txn.build()).getSucceeded()).isTrue();
        } else {
          assertThatThrownBy(() -> member.kv().txn(txn.build()))
              .hasMessage("INVALID_ARGUMENT: etcdserver: too many operations in txn request");
        }
      }
    }
  }

  private void tryHeaders() throws IOException {
    String start = "GET /version HTTP/1.1\r\nHost: localhost\r\n";
    int filler = MIB + 4 * KIB - (start + "a: \r\n\r\n").length();
    for (int more = -1; more <= 1; more++) {
      String expected = more <= 0 ? "HTTP/1.1 200" : "HTTP/1.1 431";
      assertThat(statusOf(start + "a: " + "b".repeat(filler + more) + "\r\n\r\n"))
          .as("%+d bytes", more)
          .isEqualTo(expected);
      assertThat(statusOf(start + "a: b\r\n".repeat(10_000 - 2 + more) + "\r\n"))
          .as("%+d lines", more)
          .isEqualTo(expected);
    }
  }

  private String statusOf(String request) throws IOException {
    try (var socket =
        new Socket(InetAddress.getLoopbackAddress(), member.processes.clientPort(0))) {
      socket.getOutputStream().write(request.getBytes(US_ASCII));
      return new String(socket.getInputStream().readNBytes("HTTP/1.1 200".length()), US_ASCII);
    }
  }

  /** As in etcd, a put costs 256 bytes beside its key and value, and must stay below the quota. */
  @Test
  void aPutThatWouldReachTheQuotaIsRefused() throws Exception {
    start("--quota-backend-bytes=" + MIB);
    // An almost empty database reports a minimum size.
    member.kv().put(put(key("quota", 1), 8 * KIB));
    ByteString key = key("quota", 0);
    int reaching = (int) (MIB - member.processes.status(0).getDbSize() - 256 - key.size());
    var maintenance = MaintenanceGrpc.newBlockingStub(member.channel());
    for (int above = 1; above >= 0; above--) {
      PutRequest refused = put(key, reaching + above);
      assertExhausted("database space exceeded", () -> member.kv().put(refused));
      AlarmMember alarm = maintenance.alarm(AlarmRequest.getDefaultInstance()).getAlarms(0);
      maintenance.alarm(
          AlarmRequest.newBuilder()
              .setAction(AlarmRequest.AlarmAction.DEACTIVATE)
              .setMemberID(alarm.getMemberID())
              .setAlarm(alarm.getAlarm())
              .build());
    }
    member.kv().put(put(key, reaching - 1));

    killAndCompareHashes();
    assertThat(member.kv().range(get(key)).getKvs(0).getValue().size()).isEqualTo(reaching - 1);
  }

  @Test
  void responsesEndAtTheirSharesOfTheHeap() throws Exception {
    start("--max-txn-ops=" + SmallHeapMember.OPS_PER_TXN);
    long heapBytes = heapBytes();
    tryRange(heapBytes / 2);
    tryTransaction(heapBytes / 4);
    trySnapshots();
    trySortedRange((int) (heapBytes / 4 / 240));
    killAndCompareHashes();
    member.assertUnharmed();
  }

  private long heapBytes() throws IOException {
    var metrics = URI.create("http://127.0.0.1:" + member.processes.clientPort(0) + "/metrics");
    try (var in = metrics.toURL().openStream()) {
      Matcher heap =
          Pattern.compile("\nkvorum_heap_max_bytes (\\S+)")
              .matcher(new String(in.readAllBytes(), US_ASCII));
      assertThat(heap.find()).isTrue();
      return (long) Double.parseDouble(heap.group(1));
    }
  }

  /** The value of the last key takes up the rest. */
  private void tryRange(long limit) {
    int values = (int) (limit / MIB);
    member.fill("large", values, MIB - KIB, 0);
    member.kv().put(put(key("large", values), 16 * KIB));
    int exact =
        (int) (16 * KIB + limit - member.kv().range(range("large").build()).getSerializedSize());
    for (int more = -1; more <= 0; more++) {
      member.kv().put(put(key("large", values), exact + more));
      assertThat(member.kv().range(range("large").build()).getSerializedSize())
          .isEqualTo(limit + more);
    }
    member.kv().put(put(key("large", values), exact + 1));
    assertExhausted(TOO_LARGE, () -> member.kv().range(range("large").build()));
  }

  /** Reads the values of {@link #tryRange}, in a transaction that also writes. */
  private void tryTransaction(long limit) {
    int values = (int) (limit / MIB);
    ByteString last = key("txn", 0);
    member.kv().put(put(last, 16 * KIB));
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    txn.addSuccessBuilder().setRequestRange(range("large").setLimit(values));
    txn.addSuccessBuilder().setRequestRange(get(last));
    txn.addSuccessBuilder().setRequestDeleteRange(delete("none"));
    int exact = (int) (16 * KIB + limit - pairBytes(member.kv().txn(txn.build())));
    for (int more = -1; more <= 0; more++) {
      member.kv().put(put(last, exact + more));
      assertThat(pairBytes(member.kv().txn(txn.build()))).isEqualTo(limit + more);
    }
    member.kv().put(put(last, exact + 1));
    assertExhausted(TOO_LARGE, () -> member.kv().txn(txn.build()));
  }

  private static long pairBytes(TxnResponse response) {
    return response.getResponsesList().stream()
        .flatMap(op -> op.getResponseRange().getKvsList().stream())
        .mapToLong(pair -> pair.getSerializedSize() + 160)
        .sum();
  }

  /** The values of {@link #tryRange} keep each snapshot from ending while nobody reads it. */
  private void trySnapshots() {
    var maintenance = MaintenanceGrpc.newBlockingStub(member.channel());
    try (Context.CancellableContext calls = Context.current().withCancellation()) {
      Runnable begin = () -> maintenance.snapshot(SnapshotRequest.getDefaultInstance()).next();
      for (int i = 0; i < 4; i++) {
        calls.run(begin);
      }
      assertThatThrownBy(() -> calls.run(begin)).hasMessageContaining("too many requests");
    }
  }

  private void trySortedRange(int keysMax) {
    member.fill("small", keysMax + 1, 0, 0);
    RangeRequest.Builder sorted =
        range("small")
            .setSortTarget(RangeRequest.SortTarget.MOD)
            .setSortOrder(RangeRequest.SortOrder.DESCEND);
    assertExhausted(TOO_LARGE, () -> member.kv().range(sorted.build()));
    for (int keys = keysMax; keys >= keysMax - 1; keys--) {
      sorted.setRangeEnd(key("small", keys));
      assertThat(member.kv().range(sorted.build()).getKvsCount()).isEqualTo(keys);
    }
  }

  @Test
  void theKeysOfALeaseAreListedUpToAQuarterOfTheHeap() throws Exception {
    start();
    LeaseGrpc.LeaseBlockingStub leases =
        LeaseGrpc.newBlockingStub(member.channel()).withMaxInboundMessageSize(Integer.MAX_VALUE);
    long lease = leases.leaseGrant(grant(3_600)).getID();
    var list = LeaseTimeToLiveRequest.newBuilder().setID(lease).setKeys(true).build();
    long left = heapBytes() / 4;
    int keys = 0;
    for (; left > MIB; keys++) {
      ByteString key = key("leased", keys).concat(zeros(128 * KIB));
      member.kv().put(PutRequest.newBuilder().setKey(key).setLease(lease).build());
      left -= 2L * key.size() + 64;
    }
    int exact = (int) (left - 64) / 2;
    for (int more = 1; more >= -1; more--) {
      ByteString last = zeros(exact + more);
      member.kv().put(PutRequest.newBuilder().setKey(last).setLease(lease).build());
      if (more > 0) {
        assertExhausted(TOO_LARGE, () -> leases.leaseTimeToLive(list));
      } else {
        assertThat(leases.leaseTimeToLive(list).getKeysCount()).isEqualTo(keys + 1);
      }
      if (more >= 0) {
        member.kv().deleteRange(DeleteRangeRequest.newBuilder().setKey(last).build());
      }
    }

    killAndCompareHashes();
    assertThat(leases.leaseTimeToLive(list).getKeysCount()).isEqualTo(keys + 1);
    member.assertUnharmed();
  }
}
