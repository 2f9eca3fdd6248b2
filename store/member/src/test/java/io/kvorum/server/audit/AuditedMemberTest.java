package io.kvorum.server.audit;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import io.kvorum.client.Headers;
import io.kvorum.protocol.authpb.Permission;
import io.kvorum.protocol.etcdserverpb.AuthEnableRequest;
import io.kvorum.protocol.etcdserverpb.AuthGrpc;
import io.kvorum.protocol.etcdserverpb.AuthRoleAddRequest;
import io.kvorum.protocol.etcdserverpb.AuthRoleGrantPermissionRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserAddRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserChangePasswordRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserGrantRoleRequest;
import io.kvorum.protocol.etcdserverpb.AuthenticateRequest;
import io.kvorum.protocol.etcdserverpb.ClusterGrpc;
import io.kvorum.protocol.etcdserverpb.Compare;
import io.kvorum.protocol.etcdserverpb.DeleteRangeRequest;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.LeaseGrantRequest;
import io.kvorum.protocol.etcdserverpb.LeaseGrpc;
import io.kvorum.protocol.etcdserverpb.LeaseRevokeRequest;
import io.kvorum.protocol.etcdserverpb.MemberRemoveRequest;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.RequestOp;
import io.kvorum.protocol.etcdserverpb.TxnRequest;
import io.kvorum.protocol.etcdserverpb.WatchCreateRequest;
import io.kvorum.protocol.etcdserverpb.WatchGrpc;
import io.kvorum.protocol.etcdserverpb.WatchRequest;
import io.kvorum.protocol.v1.LeasesGrpc;
import io.kvorum.protocol.v1.PromoteRequest;
import io.kvorum.protocol.v1.PutWithLeaseRequest;
import io.kvorum.protocol.v1.Quota;
import io.kvorum.protocol.v1.QuotaSetRequest;
import io.kvorum.protocol.v1.QuotasGrpc;
import io.kvorum.protocol.v1.StandbyGrpc;
import io.kvorum.protocol.v3electionpb.CampaignRequest;
import io.kvorum.protocol.v3electionpb.ElectionGrpc;
import io.kvorum.protocol.v3lockpb.LockGrpc;
import io.kvorum.protocol.v3lockpb.LockRequest;
import io.kvorum.server.base.Await;
import io.kvorum.server.front.CallOrigin;
import io.kvorum.server.runtime.LoneMember;
import io.kvorum.server.runtime.MemberFlags;
import io.kvorum.server.runtime.Server;
import io.kvorum.server.runtime.directory.StartException;
import io.kvorum.server.tls.Authority;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.WebSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The audit log of real members. Most tests share one member, and use keys of their own. */
@Tag("integration")
class AuditedMemberTest {
  private static final String SECRET = "top-secret";
  private static final String LOOPBACK = "127\\.0\\.0\\.1:\\d+";

  @TempDir static Path shared;
  private static Path log;
  private static LoneMember member;
  private static HttpClient http;
  private static String aliceToken;
  private static Channel alice;
  private static Channel root;

  @TempDir Path temp;

  @BeforeAll
  static void start() throws Exception {
    log = shared.resolve("audit.log");
    member = new LoneMember(shared.resolve("m0"), "--audit-log-path=" + log, "--bcrypt-cost=4");
    member.awaitFeatureLevel();
    http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    AuthGrpc.AuthBlockingStub auth = AuthGrpc.newBlockingStub(member.channel);
    for (String name : List.of("root", "alice", "bob")) {
      auth.userAdd(AuthUserAddRequest.newBuilder().setName(name).setPassword(SECRET).build());
      auth.roleAdd(AuthRoleAddRequest.newBuilder().setName(name).build());
      auth.userGrantRole(AuthUserGrantRoleRequest.newBuilder().setUser(name).setRole(name).build());
    }
    auth.userGrantRole(
        AuthUserGrantRoleRequest.newBuilder().setUser("bob").setRole("root").build());
    Permission.Builder app =
        Permission.newBuilder()
            .setPermType(Permission.Type.READWRITE)
            .setKey(copyFromUtf8("/app/"))
            .setRangeEnd(copyFromUtf8("/app0"));
    auth.roleGrantPermission(
        AuthRoleGrantPermissionRequest.newBuilder().setName("alice").setPerm(app).build());
    auth.authEnable(AuthEnableRequest.getDefaultInstance());
    aliceToken = logIn("alice", SECRET);
    alice = with(aliceToken, new Metadata());
    root = with(logIn("root", SECRET), new Metadata());
  }

  @AfterAll
  static void stopAndFindNoSecret() throws Exception {
    http.shutdownNow();
    member.close();
    await(log, "AuditLogStopped");
    assertThat(Files.readString(log))
        .doesNotContain(SECRET, base64(SECRET).substring(0, 12), "$2a$", aliceToken);
  }

  private static String logIn(String name, String password) {
    return AuthGrpc.newBlockingStub(member.channel)
        .authenticate(AuthenticateRequest.newBuilder().setName(name).setPassword(password).build())
        .getToken();
  }

  private static Channel with(String token, Metadata headers) {
    headers.put(Headers.TOKEN, token);
    return ClientInterceptors.intercept(
        member.channel, MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  private static String base64(String text) {
    return Base64.getEncoder().encodeToString(copyFromUtf8(text).toByteArray());
  }

  private static PutRequest put(String key) {
    return PutRequest.newBuilder().setKey(copyFromUtf8(key)).setValue(copyFromUtf8(SECRET)).build();
  }

  private static RangeRequest get(String key) {
    return RangeRequest.newBuilder().setKey(copyFromUtf8(key)).build();
  }

  private static RequestOp putOp(String key) {
    return RequestOp.newBuilder().setRequestPut(put(key)).build();
  }

  private static List<JsonObject> lines(Path file, String... texts) throws IOException {
    String all = Files.exists(file) ? Files.readString(file) : "";
    return all.substring(0, all.lastIndexOf('\n') + 1)
        .lines()
        .filter(line -> List.of(texts).stream().allMatch(line::contains))
        .map(line -> JsonParser.parseString(line).getAsJsonObject())
        .toList();
  }

  /** Returns the first line that contains all the texts. */
  private static JsonObject await(Path file, String... texts) throws Exception {
    Await.until("a line with " + List.of(texts), () -> !lines(file, texts).isEmpty());
    return lines(file, texts).getFirst();
  }

  /** Checks the members that the expected object names. */
  private static void assertHas(JsonObject line, String expected) {
    JsonElement members = JsonParser.parseString(expected);
    assertThat(line.asMap()).containsAllEntriesOf(members.getAsJsonObject().asMap());
  }

  private static String metrics(LoneMember of) throws Exception {
    HttpRequest request = HttpRequest.newBuilder(URI.create(of.url + "/metrics")).build();
    return http.send(request, HttpResponse.BodyHandlers.ofString()).body();
  }

  @Test
  void aPutNamesItsUserAndTheRealAddress() throws Exception {
    Metadata claimed = new Metadata();
    new CallOrigin("http", "made-up", "", "CN=root").passOn(claimed);
    KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(with(aliceToken, claimed));
    long revision = kv.put(put("/app/put")).getHeader().getRevision();
    JsonObject line = await(log, "/app/put");
    assertHas(
        line,
        "{log:audit, member:m0, method:'etcdserverpb.KV/Put', user:alice, via:grpc, result:ok,"
            + " operations:[{op:put, key:'/app/put'}], revision:"
            + revision
            + "}");
    assertThat(line.get("address").getAsString()).matches(LOOPBACK);
    assertThat(line.keySet()).doesNotContain("certificate");
  }

  @Test
  void aNamedPersonNeverReplacesTheUser() throws Exception {
    KVGrpc.newBlockingStub(Headers.onBehalfOf(alice, "root\u00e9")).put(put("/app/person"));
    assertHas(await(log, "/app/person"), "{user:alice, on_behalf_of:'root\u00e9'}");
  }

  @Test
  void aRefusedTransactionListsItsFirstOperationsAndCountsAll() throws Exception {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (int i = 0; i < 20_000; i++) {
      txn.addSuccess(putOp("import/" + i));
    }
    assertThatThrownBy(() -> KVGrpc.newBlockingStub(member.channel).txn(txn.build()))
        .hasMessageContaining("too many operations");
    JsonObject line = await(log, "import/0");
    assertHas(line, "{result:refused, operations_total:20000}");
    assertThat(line.getAsJsonArray("operations")).hasSize(10);
  }

  @Test
  void theGatewayAndWebSocketsKeepTheCaller() throws Exception {
    String body = "{\"key\":\"%s\",\"value\":\"" + base64(SECRET) + "\"}";
    http.send(
        HttpRequest.newBuilder(URI.create(member.url + "/v3beta/kv/put"))
            .header("Authorization", aliceToken)
            .header("Grpc-Metadata-Kvorum-Call-Origin-Bin", base64("grpc\nmade-up\n\n"))
            .POST(HttpRequest.BodyPublishers.ofString(body.replace("%s", base64("/app/http"))))
            .build(),
        HttpResponse.BodyHandlers.discarding());
    http.newWebSocketBuilder()
        .header("Cookie", "token=" + aliceToken)
        .buildAsync(
            URI.create(member.url.replace("http", "ws") + "/v3/lock/lock"),
            new WebSocket.Listener() {})
        .get()
        .sendText("{\"name\":\"" + base64("/app/websocket") + "\"}", true);
    JsonObject overHttp = await(log, "/app/http");
    assertHas(overHttp, "{user:alice, via:http, result:ok}");
    JsonObject overSocket = await(log, "/app/websocket/", "KV/Txn");
    assertHas(overSocket, "{user:alice, via:websocket, result:ok, part_of:'v3lockpb.Lock/Lock'}");
    assertThat(List.of(overHttp, overSocket))
        .allMatch(line -> line.get("address").getAsString().matches(LOOPBACK));
  }

  @Test
  void aTransactionListsOnlyTheOperationsThatRan() throws Exception {
    KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(alice);
    kv.put(put("/app/txn/old"));
    TxnRequest.Builder nested =
        TxnRequest.newBuilder()
            .addSuccess(putOp("/app/txn/nested"))
            .addFailure(putOp("/app/txn/skipped-inside"));
    kv.txn(
        TxnRequest.newBuilder()
            .addCompare(
                Compare.newBuilder()
                    .setKey(copyFromUtf8("/app/txn/old"))
                    .setTarget(Compare.CompareTarget.VALUE)
                    .setResult(Compare.CompareResult.NOT_EQUAL)
                    .setValue(copyFromUtf8(SECRET)))
            .addSuccess(putOp("/app/txn/skipped"))
            .addFailure(RequestOp.newBuilder().setRequestRange(get("/app/txn/old")))
            .addFailure(RequestOp.newBuilder().setRequestTxn(nested))
            .addFailure(
                RequestOp.newBuilder()
                    .setRequestDeleteRange(
                        DeleteRangeRequest.newBuilder()
                            .setKey(copyFromUtf8("/app/txn/o"))
                            .setRangeEnd(copyFromUtf8("/app/txn/p"))
                            .setPrevKv(true)))
            .build());
    assertHas(
        await(log, "/app/txn/nested"),
        "{succeeded:false, result:ok, operations:[{op:put, key:'/app/txn/nested'},"
            + " {op:delete, key:'/app/txn/o', range_end:'/app/txn/p', deleted:1}]}");
  }

  @Test
  void readsAreRecordedOnlyWhenTheyAreDenied() throws Exception {
    KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(alice);
    kv.range(get("/app/read"));
    RequestOp.Builder read = RequestOp.newBuilder().setRequestRange(get("/app/read"));
    kv.txn(TxnRequest.newBuilder().addSuccess(read).build());
    assertThatThrownBy(() -> kv.range(get("/other/read"))).hasMessageContaining("denied");
    var watch = WatchGrpc.newBlockingV2Stub(alice).watch();
    WatchCreateRequest.Builder create =
        WatchCreateRequest.newBuilder().setKey(copyFromUtf8("/other/watch"));
    watch.write(WatchRequest.newBuilder().setCreateRequest(create).build());
    assertThat(watch.read().getCanceled()).isTrue();
    watch.cancel("done", null);
    assertHas(await(log, "/other/read"), "{user:alice, result:refused, code:PERMISSION_DENIED}");
    assertHas(await(log, "/other/watch"), "{user:alice, method:'etcdserverpb.Watch/Watch'}");
    assertThat(lines(log, "/app/read")).isEmpty();
    assertThat(lines(log, "KV/Txn"))
        .noneMatch(
            line -> line.get("result").getAsString().equals("ok") && !line.has("operations"));
  }

  @Test
  void refusedChangesAndLoginsSayWhatWasTried() throws Exception {
    assertThatThrownBy(() -> logIn("mallory", SECRET)).hasMessageContaining("authentication");
    assertThatThrownBy(() -> KVGrpc.newBlockingStub(alice).put(put("/other/put")))
        .hasMessageContaining("denied");
    MemberRemoveRequest removal = MemberRemoveRequest.newBuilder().setID(0xabc).build();
    assertThatThrownBy(() -> ClusterGrpc.newBlockingStub(alice).memberRemove(removal))
        .hasMessageContaining("denied");
    JsonObject login = await(log, "mallory");
    assertHas(login, "{result:refused, details:{user:mallory}}");
    assertThat(login.keySet()).doesNotContain("user");
    assertHas(await(log, "Authenticate", "alice"), "{result:ok, user:alice}");
    assertHas(await(log, "/other/put"), "{user:alice, result:refused}");
    assertHas(
        await(log, "MemberRemove"),
        "{user:alice, result:refused, error:'etcdserver: permission denied',"
            + " details:{member_id:abc}}");
  }

  @Test
  void changesOfUsersAndRolesNameTheirTargetAndACallerWhoseTokenTheyEnd() throws Exception {
    AuthGrpc.newBlockingStub(with(logIn("bob", SECRET), new Metadata()))
        .userChangePassword(
            AuthUserChangePasswordRequest.newBuilder().setName("bob").setPassword(SECRET).build());
    assertHas(await(log, "UserChangePassword"), "{user:bob, result:ok, details:{user:bob}}");
    assertHas(
        await(log, "RoleGrantPermission"),
        "{details:{role:alice, key:'/app/', range_end:'/app0', permission:READWRITE}}");
  }

  @Test
  void revocationsAndExpiriesNameTheDeletedKeys() throws Exception {
    LeaseGrpc.LeaseBlockingStub leases = LeaseGrpc.newBlockingStub(root);
    leases.leaseGrant(LeaseGrantRequest.newBuilder().setID(0xa1).setTTL(600).build());
    KVGrpc.newBlockingStub(root).put(put("/revoked").toBuilder().setLease(0xa1).build());
    leases.leaseRevoke(LeaseRevokeRequest.newBuilder().setID(0xa1).build());
    LeasesGrpc.newBlockingStub(root)
        .putWithLease(
            PutWithLeaseRequest.newBuilder()
                .setKey(copyFromUtf8("/expired"))
                .setLease(0xa2)
                .setTtl(1)
                .build());
    assertHas(
        await(log, "LeaseRevoke"),
        "{user:root, deleted:1, details:{lease:a1}, operations:[{op:delete, key:'/revoked'}]}");
    assertHas(await(log, "PutWithLease"), "{operations:[{op:put, key:'/expired', lease:a2}]}");
    assertHas(
        await(log, "LeaseExpired", "/expired"),
        "{via:member, result:ok, details:{lease:a2}, operations:[{op:delete, key:'/expired'}]}");
  }

  @Test
  void quotasAndPromotionsAreRecorded() throws Exception {
    Quota.Builder quota = Quota.newBuilder().setPrefix(copyFromUtf8("/quota/")).setMaxKeys(1);
    QuotasGrpc.newBlockingStub(root).set(QuotaSetRequest.newBuilder().setQuota(quota).build());
    KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(root);
    kv.put(put("/quota/first"));
    assertThatThrownBy(() -> kv.put(put("/quota/second"))).hasMessageContaining("quota");
    PromoteRequest promotion = PromoteRequest.newBuilder().setForce(true).build();
    assertThatThrownBy(() -> StandbyGrpc.newBlockingStub(alice).promote(promotion))
        .hasMessageContaining("denied");
    assertHas(
        await(log, "Quotas/Set"),
        "{user:root, result:ok, details:{prefix:'/quota/', max_bytes:0, max_keys:1}}");
    assertHas(await(log, "/quota/second"), "{result:refused, code:RESOURCE_EXHAUSTED}");
    assertHas(await(log, "Standby/Promote"), "{user:alice, result:refused, details:{force:true}}");
  }

  @Test
  void anElectionIsRecordedWithTheChangesThatItMakes() throws Exception {
    ElectionGrpc.newBlockingStub(alice)
        .campaign(
            CampaignRequest.newBuilder()
                .setName(copyFromUtf8("/app/election"))
                .setValue(copyFromUtf8(SECRET))
                .build());
    JsonObject campaign = await(log, "\"method\":\"v3electionpb.Election/Campaign");
    assertHas(campaign, "{user:alice, result:ok, details:{name:'/app/election'}}");
    JsonObject change = await(log, "/app/election/");
    assertHas(change, "{user:alice, via:grpc, part_of:'v3electionpb.Election/Campaign'}");
    assertThat(change.get("address")).isEqualTo(campaign.get("address"));
  }

  @Test
  void aCancelledCallHasAnUnknownOutcome() throws Exception {
    LockRequest lock = LockRequest.newBuilder().setName(copyFromUtf8("/app/lock")).build();
    long lease =
        LeaseGrpc.newBlockingStub(root)
            .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(600).build())
            .getID();
    LockGrpc.newBlockingStub(root).lock(lock.toBuilder().setLease(lease).build());
    var waiting = LockGrpc.newFutureStub(alice).lock(lock);
    await(log, "/app/lock/", "alice", "\"put\"");
    waiting.cancel(true);
    assertHas(await(log, "\"/app/lock\"", "alice"), "{result:unknown}");
    assertHas(await(log, "/app/lock/", "alice", "\"delete\""), "{result:ok}");
  }

  @Test
  void aWriteThatCannotCommitHasAnUnknownOutcome() throws Exception {
    Path own = temp.resolve("audit.log");
    List<LoneMember> members = new ArrayList<>(LoneMember.pair(temp, "--audit-log-path=" + own));
    try (LoneMember first = members.getFirst()) {
      members.getLast().close();
      TxnRequest txn =
          TxnRequest.newBuilder().addSuccess(putOp("a")).addFailure(putOp("b")).build();
      // A call whose deadline passes before it arrives is not recorded, so it is repeated.
      Await.until(
          "the call is recorded",
          () -> {
            var kv = KVGrpc.newBlockingStub(first.channel).withDeadlineAfter(1, TimeUnit.SECONDS);
            assertThatThrownBy(() -> kv.txn(txn)).hasMessageContaining("DEADLINE_EXCEEDED");
            return !lines(own, "KV/Txn").isEmpty();
          });
      assertHas(
          await(own, "KV/Txn"),
          "{result:unknown, operations:[{op:put, key:a, branch:success},"
              + " {op:put, key:b, branch:failure}]}");
    }
  }

  @Test
  void theCertificateAndTheRootUserFromThePasswordFileAreRecorded() throws Exception {
    Authority authority = new Authority("ca");
    authority.issue("member", "127.0.0.1").write(temp.resolve("cert"), temp.resolve("key"));
    Authority.write(temp.resolve("ca"), Authority.pem(authority.certificate));
    Authority.Issued client = authority.issue("root");
    Path own = temp.resolve("audit.log");
    String url = LoneMember.freeUrl().replace("http", "https");
    String peer = LoneMember.freeUrl();
    String[] flags = {
      "--audit-log-path=" + own,
      "--bcrypt-cost=4",
      "--client-cert-auth",
      "--cert-file=" + temp.resolve("cert"),
      "--key-file=" + temp.resolve("key"),
      "--trusted-ca-file=" + temp.resolve("ca")
    };
    var config = MemberFlags.config("m0", temp.resolve("m0"), url, peer, "m0=" + peer, flags);
    ManagedChannel channel =
        NettyChannelBuilder.forAddress("127.0.0.1", URI.create(url).getPort())
            .sslContext(
                GrpcSslContexts.forClient()
                    .trustManager(authority.certificate)
                    .keyManager(client.key(), client.certificate())
                    .build())
            .build();
    try (Server server = Server.start(config, Optional.of(SECRET))) {
      server.serving().get();
      KVGrpc.newBlockingStub(channel).put(put("k"));
    } finally {
      channel.shutdownNow();
    }
    JsonObject line = await(own, "KV/Put");
    assertHas(line, "{user:root, result:ok}");
    assertThat(line.get("certificate").getAsString()).contains("CN=root");
    assertHas(await(own, "UserAdd"), "{via:member, details:{user:root, no_password:false}}");
    assertThat(Files.readString(own)).doesNotContain(SECRET, "$2a$");
  }

  @Test
  void changesAreRefusedWhileTheLogCannotBeWrittenIfThatIsAskedFor() throws Exception {
    Path directory = temp.resolve("audit");
    Path own = directory.resolve("audit.log");
    try (LoneMember strict =
        new LoneMember(
            temp.resolve("m0"), "--audit-log-path=" + own, "--audit-log-on-failure=refuse")) {
      KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(strict.channel);
      await(own, "AuditLogStarted");
      Files.move(directory, temp.resolve("moved"));
      Files.writeString(directory, "a file where the directory was");
      assertThatThrownBy(() -> kv.put(put("queued")))
          .hasMessageContainingAll("UNAVAILABLE", "was applied", "cannot write its audit log");
      Await.until("a write fails", () -> metrics(strict).contains("\nkvorum_audit_failing 1\n"));
      assertThatThrownBy(() -> kv.put(put("refused")))
          .hasMessageContainingAll("UNAVAILABLE", "cannot write its audit log");
      assertThat(kv.range(get("refused")).getCount()).isZero();
      assertThat(metrics(strict)).contains("\nkvorum_audit_refused_requests_total 1\n");
      Files.delete(directory);
      await(own, "queued");
      Await.until("it recovers", () -> metrics(strict).contains("\nkvorum_audit_failing 0\n"));
      kv.put(put("accepted"));
      assertThat(lines(own, "accepted")).hasSize(1);
      LockGrpc.newBlockingStub(strict.channel)
          .lock(LockRequest.newBuilder().setName(copyFromUtf8("locked")).build());
      assertThat(lines(own, "locked")).hasSize(2);
    }
  }

  @Test
  void aMemberDoesNotStartWithoutItsAuditLog() {
    assertThatThrownBy(() -> new LoneMember(temp.resolve("m0"), "--audit-log-path=" + temp))
        .isInstanceOf(StartException.class)
        .hasMessageContainingAll(temp.toString(), "--audit-log-path");
  }
}
