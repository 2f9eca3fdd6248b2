package io.kvorum.server.agent;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static io.kvorum.server.agent.copy.WatchClient.on;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.stub.MetadataUtils;
import io.kvorum.client.Headers;
import io.kvorum.protocol.authpb.Permission;
import io.kvorum.protocol.etcdserverpb.AuthEnableRequest;
import io.kvorum.protocol.etcdserverpb.AuthGrpc;
import io.kvorum.protocol.etcdserverpb.AuthRoleAddRequest;
import io.kvorum.protocol.etcdserverpb.AuthRoleDeleteRequest;
import io.kvorum.protocol.etcdserverpb.AuthRoleGrantPermissionRequest;
import io.kvorum.protocol.etcdserverpb.AuthRoleRevokePermissionRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserAddRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserChangePasswordRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserDeleteRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserGrantRoleRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserRevokeRoleRequest;
import io.kvorum.protocol.etcdserverpb.AuthenticateRequest;
import io.kvorum.protocol.etcdserverpb.KVGrpc;
import io.kvorum.protocol.etcdserverpb.MaintenanceGrpc;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.SnapshotRequest;
import io.kvorum.protocol.etcdserverpb.WatchResponse;
import io.kvorum.protocol.v3electionpb.CampaignRequest;
import io.kvorum.protocol.v3electionpb.ElectionGrpc;
import io.kvorum.protocol.v3electionpb.LeaderRequest;
import io.kvorum.protocol.v3lockpb.LockGrpc;
import io.kvorum.protocol.v3lockpb.LockRequest;
import io.kvorum.server.agent.copy.WatchClient;
import io.kvorum.server.runtime.LoneMember;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Open streams at a real member, and through agents, when their user loses access. */
@Timeout(60)
class RevokedAccessTest {
  private static final String DENIED = "etcdserver: permission denied";

  @TempDir Path temp;
  private LoneMember member;

  private void startWithoutAuth(String tokens) throws Exception {
    member =
        new LoneMember(
            temp.resolve("m"),
            "--bcrypt-cost=4",
            "--auth-token=" + tokens,
            "--election-timeout=100",
            "--heartbeat-interval=10");
    AuthGrpc.AuthBlockingStub auth = AuthGrpc.newBlockingStub(member.channel);
    for (String name : List.of("root", "web")) {
      auth.userAdd(AuthUserAddRequest.newBuilder().setName(name).setPassword(name).build());
      auth.roleAdd(AuthRoleAddRequest.newBuilder().setName(name).build());
      auth.userGrantRole(AuthUserGrantRoleRequest.newBuilder().setUser(name).setRole(name).build());
    }
    auth.roleGrantPermission(grant("a", Permission.Type.READWRITE));
    auth.roleGrantPermission(grant("b", Permission.Type.READWRITE));
  }

  private void enableAuth() {
    AuthGrpc.newBlockingStub(member.channel).authEnable(AuthEnableRequest.getDefaultInstance());
  }

  private void start(String tokens) throws Exception {
    startWithoutAuth(tokens);
    enableAuth();
  }

  @AfterEach
  void stop() throws Exception {
    member.close();
  }

  private static AuthRoleGrantPermissionRequest grant(String prefix, Permission.Type type) {
    return AuthRoleGrantPermissionRequest.newBuilder()
        .setName("web")
        .setPerm(
            Permission.newBuilder()
                .setPermType(type)
                .setKey(copyFromUtf8(prefix + "/"))
                .setRangeEnd(copyFromUtf8(prefix + "0")))
        .build();
  }

  private String token(String user) {
    return AuthGrpc.newBlockingStub(member.channel)
        .authenticate(AuthenticateRequest.newBuilder().setName(user).setPassword(user).build())
        .getToken();
  }

  private Channel as(String user) {
    Metadata headers = new Metadata();
    headers.put(Headers.TOKEN, token(user));
    return ClientInterceptors.intercept(
        member.channel, MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  private AuthGrpc.AuthBlockingStub admin() {
    return AuthGrpc.newBlockingStub(as("root"));
  }

  private long put(String key, String value) {
    return KVGrpc.newBlockingStub(as("root"))
        .put(
            PutRequest.newBuilder().setKey(copyFromUtf8(key)).setValue(copyFromUtf8(value)).build())
        .getHeader()
        .getRevision();
  }

  private void revoke(String what) {
    switch (what) {
      case "user" -> admin().userDelete(AuthUserDeleteRequest.newBuilder().setName("web").build());
      case "role" -> admin().roleDelete(AuthRoleDeleteRequest.newBuilder().setRole("web").build());
      case "membership" ->
          admin()
              .userRevokeRole(
                  AuthUserRevokeRoleRequest.newBuilder().setName("web").setRole("web").build());
      case "permission" ->
          admin()
              .roleRevokePermission(
                  AuthRoleRevokePermissionRequest.newBuilder()
                      .setRole("web")
                      .setKey(copyFromUtf8("a/"))
                      .setRangeEnd(copyFromUtf8("a0"))
                      .build());
      case "reading" -> admin().roleGrantPermission(grant("a", Permission.Type.WRITE));
      case "password" ->
          admin()
              .userChangePassword(
                  AuthUserChangePasswordRequest.newBuilder()
                      .setName("web")
                      .setPassword("new")
                      .build());
      default -> throw new IllegalArgumentException(what);
    }
  }

  private static WatchClient watch(Channel channel, String... keys) throws InterruptedException {
    WatchClient client = new WatchClient(channel);
    for (String key : keys) {
      client.create(on(key));
      assertThat(client.answer().getCancelReason()).isEmpty();
    }
    return client;
  }

  /** The timeout of the class bounds the wait. */
  private static void await(Callable<Boolean> condition) throws Exception {
    while (!condition.call()) {
      Thread.sleep(10);
    }
  }

  private TestAgent agent(String mirror) throws Exception {
    String endpoints = "--endpoints=" + member.url;
    if (mirror.isEmpty()) {
      return new TestAgent(endpoints, "--user=web:web");
    }
    TestAgent agent = new TestAgent(endpoints, "--user=web:web", "--mirror=" + mirror);
    AgentCopyTest.awaitState(agent, "live");
    return agent;
  }

  @ParameterizedTest
  @CsvSource({
    "user,PERMISSION_DENIED",
    "role,PERMISSION_DENIED",
    "membership,PERMISSION_DENIED",
    "permission,PERMISSION_DENIED",
    "reading,PERMISSION_DENIED",
    "password,UNAVAILABLE"
  })
  void onlyTheStreamOfTheAffectedUserEnds(String what, Status.Code code) throws Exception {
    start("simple");
    try (WatchClient web = watch(as("web"), "a/1");
        WatchClient root = watch(as("root"), "a/1")) {
      revoke(what);
      put("a/1", "secret");
      await(() -> root.events(0).size() == 1);
      assertThat(web.events()).isEmpty();
      assertThat(web.ended.get().getCode()).isEqualTo(code);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aPermittedWatchOutlivesItsJwtAndADeniedWatchOfItsStream(boolean forwarded) throws Exception {
    start(
        "jwt,sign-method=HS256,priv-key=" + Files.writeString(temp.resolve("key"), "k".repeat(32)));
    try (TestAgent agent = agent("");
        WatchClient web = watch(forwarded ? agent.channel : as("web"), "a/1", "b/1")) {
      revoke("permission");
      long missed = put("a/1", "secret");
      put("b/1", "permitted");
      await(() -> web.events(1).size() == 1);
      assertThat(web.events(0)).isEmpty();
      WatchResponse cancelled = web.answer();
      assertThat(cancelled.getCancelReason()).endsWith(DENIED);
      assertThat(cancelled.getCompactRevision()).isEqualTo(missed);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"a/", "b/", "a/,b/"})
  void onlyPermittedWatchesResumeAtAnAgentWithACopy(String mirror) throws Exception {
    start("simple");
    try (TestAgent agent = agent(mirror);
        WatchClient web = watch(agent.channel, "a/1", "b/1")) {
      revoke("permission");
      put("a/1", "secret");
      assertThat(web.ended.get().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
      assertThat(web.events()).isEmpty();
      RangeRequest read =
          RangeRequest.newBuilder().setKey(copyFromUtf8("a/1")).setSerializable(true).build();
      assertThatThrownBy(() -> KVGrpc.newBlockingStub(agent.channel).range(read))
          .hasMessageEndingWith(DENIED);
      try (WatchClient resumed = watch(agent.channel, "b/1")) {
        resumed.create(on("a/1"));
        assertThat(resumed.answer().getCancelReason()).endsWith(DENIED);
        put("b/1", "permitted");
        await(() -> resumed.events(0).size() == 1);
      }
    }
  }

  @Test
  void enablingAuthEndsAnonymousWatchesAndAnAgentLogsIn() throws Exception {
    startWithoutAuth("simple");
    try (TestAgent agent = agent("a/");
        WatchClient anonymous = watch(member.channel, "a/1");
        WatchClient shared = watch(agent.channel, "a/1");
        WatchClient relayed = watch(agent.channel, "b/1")) {
      enableAuth();
      assertThat(relayed.ended.get().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
      watch(agent.channel, "b/1").close();
      put("a/1", "secret");
      await(() -> shared.events(0).size() == 1);
      assertThat(anonymous.events()).isEmpty();
      assertThat(anonymous.ended.get().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
    }
  }

  @Test
  void theGatewayReportsTheRefusal() throws Exception {
    start("simple");
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(member.url + "/v3/watch"))
            .version(HttpClient.Version.HTTP_1_1)
            .header("Authorization", token("web"))
            .POST(HttpRequest.BodyPublishers.ofString("{\"create_request\":{\"key\":\"YS8x\"}}"))
            .build();
    try (HttpClient http = HttpClient.newHttpClient();
        Stream<String> body = http.send(request, HttpResponse.BodyHandlers.ofLines()).body()) {
      Iterator<String> lines = body.iterator();
      assertThat(lines.next()).contains("created").doesNotContain("canceled");
      revoke("user");
      put("a/1", "secret");
      assertThat(lines.next()).contains(DENIED);
    }
  }

  @Test
  void observersAndWaitersFail() throws Exception {
    start("simple");
    put("a/leader", "first");
    Channel web = as("web");
    var leaders =
        ElectionGrpc.newBlockingStub(web)
            .observe(LeaderRequest.newBuilder().setName(copyFromUtf8("a")).build());
    leaders.next();
    var lock =
        LockGrpc.newFutureStub(web)
            .lock(LockRequest.newBuilder().setName(copyFromUtf8("a")).build());
    var campaign =
        ElectionGrpc.newFutureStub(web)
            .campaign(CampaignRequest.newBuilder().setName(copyFromUtf8("a")).build());
    await(() -> AgentCopyTest.metric(member.url, "etcd_debugging_mvcc_watcher_total") == 3);
    revoke("permission");
    put("a/leader", "secret");
    assertThatThrownBy(leaders::next).hasMessageEndingWith(DENIED);
    assertThatThrownBy(lock::get).hasMessageEndingWith(DENIED);
    assertThatThrownBy(campaign::get).hasMessageEndingWith(DENIED);
  }

  @Test
  void downloadsStop() throws Exception {
    start("simple");
    admin()
        .userGrantRole(
            AuthUserGrantRoleRequest.newBuilder().setUser("web").setRole("root").build());
    // This is more than the largest flow control window.
    for (int i = 0; i < 16; i++) {
      put("a/" + i, "x".repeat(1 << 20));
    }
    List<Iterator<?>> downloads =
        List.of(
            KVGrpc.newBlockingStub(as("web"))
                .rangeStream(
                    RangeRequest.newBuilder()
                        .setKey(copyFromUtf8("a/"))
                        .setRangeEnd(copyFromUtf8("a0"))
                        .build()),
            MaintenanceGrpc.newBlockingStub(as("web"))
                .snapshot(SnapshotRequest.getDefaultInstance()));
    downloads.forEach(Iterator::next);
    revoke("user");
    for (Iterator<?> download : downloads) {
      assertThatThrownBy(() -> download.forEachRemaining(piece -> {}))
          .hasMessage("PERMISSION_DENIED: " + DENIED);
    }
  }
}
