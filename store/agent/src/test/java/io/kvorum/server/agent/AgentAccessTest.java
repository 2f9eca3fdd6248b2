package io.kvorum.server.agent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.kvorum.client.EtcdError;
import io.kvorum.protocol.etcdserverpb.AuthGrpc;
import io.kvorum.protocol.etcdserverpb.AuthUserChangePasswordRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserDeleteRequest;
import io.kvorum.protocol.etcdserverpb.AuthenticateRequest;
import io.kvorum.protocol.etcdserverpb.AuthenticateResponse;
import io.kvorum.protocol.etcdserverpb.PutRequest;
import io.kvorum.protocol.etcdserverpb.RangeRequest;
import io.kvorum.protocol.etcdserverpb.WatchCreateRequest;
import io.kvorum.protocol.etcdserverpb.WatchGrpc;
import io.kvorum.protocol.etcdserverpb.WatchRequest;
import io.kvorum.protocol.etcdserverpb.WatchResponse;
import io.kvorum.server.base.Observers;
import io.kvorum.server.front.EventLoops;
import io.kvorum.server.runtime.LoneMember;
import io.kvorum.server.runtime.PermissionWorld;
import io.netty.channel.epoll.EpollDomainSocketChannel;
import io.netty.channel.unix.DomainSocketAddress;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Who may call an agent, and what an agent's user may do. */
@Timeout(120)
class AgentAccessTest {
  private static final String NOT_MINE = "PERMISSION_DENIED: etcdserver: permission denied";
  private static final String NO_TOKEN = "INVALID_ARGUMENT: etcdserver: user name is empty";
  private static final String BAD_TOKEN = "UNAUTHENTICATED: etcdserver: invalid auth token";

  @TempDir Path temp;
  private LoneMember member;

  @BeforeEach
  void start() throws Exception {
    member = new LoneMember(temp.resolve("m0"));
  }

  @AfterEach
  void stop() throws Exception {
    member.close();
  }

  private static void get(Channel channel, String key) {
    AgentTest.kv(channel).range(RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).build());
  }

  private static Channel with(Channel channel, String token) {
    return ClientInterceptors.intercept(channel, PermissionWorld.token(token));
  }

  private static int uid() throws IOException {
    return (int) Files.getAttribute(Path.of("/proc/self"), "unix:uid");
  }

  @Test
  void the_user_is_the_agents_whatever_token_a_caller_brings() throws Exception {
    Map<String, String> tokens = new PermissionWorld(member.channel, "secret").build();
    try (TestAgent agent = new TestAgent("--endpoints=" + member.url, "--user=keeper:keeper")) {
      get(agent.channel, "a");
      for (String token : new String[] {null, tokens.get("root"), "nonsense"}) {
        Channel channel = token == null ? agent.channel : with(agent.channel, token);
        get(channel, "b");
        assertThatThrownBy(() -> get(channel, "secret-key")).hasMessage(NOT_MINE);
        assertThatThrownBy(() -> AuthGrpc.newBlockingStub(channel).userDelete(AuthUserDeleteRequest.newBuilder().setName("reader").build())).hasMessage(NOT_MINE);
      }
      assertThatThrownBy(() -> AuthGrpc.newBlockingStub(agent.channel).authenticate(login("root", "root")))
          .hasMessage("FAILED_PRECONDITION: etcdserver: authentication is not enabled");
    }
  }

  private static AuthenticateRequest login(String name, String password) {
    return AuthenticateRequest.newBuilder().setName(name).setPassword(password).build();
  }

  @Test
  void a_changed_password_is_read_again_and_a_user_who_is_gone_is_refused() throws Exception {
    Map<String, String> tokens = new PermissionWorld(member.channel, "secret").build();
    AuthGrpc.AuthBlockingStub admin = AuthGrpc.newBlockingStub(with(member.channel, tokens.get("root")));
    Path password = Files.writeString(temp.resolve("password"), "keeper\n");
    try (TestAgent agent = new TestAgent("--endpoints=" + member.url, "--user=keeper", "--password-file=" + password)) {
      get(agent.channel, "a");
      // Takes the user's tokens away as well.
      admin.userChangePassword(AuthUserChangePasswordRequest.newBuilder().setName("keeper").setPassword("other").build());
      Files.writeString(password, "other");
      get(agent.channel, "a");
      admin.userChangePassword(AuthUserChangePasswordRequest.newBuilder().setName("keeper").setPassword("third").build());
      Files.writeString(password, "third");
      try (PermissionWorld.Stream watch = new PermissionWorld.Stream(agent.channel, null)) {
        watch.watch("a");
        WatchResponse created = watch.next();
        assertThat(created.getCreated() && !created.getCanceled()).as(created.toString()).isTrue();
      }
      admin.userDelete(AuthUserDeleteRequest.newBuilder().setName("keeper").build());
      String gone = "INVALID_ARGUMENT: etcdserver: authentication failed, invalid user ID or password";
      assertThatThrownBy(() -> get(agent.channel, "a")).hasMessage(gone);
      assertThatThrownBy(() -> AgentTest.kv(agent.channel).range(RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("a")).setSerializable(true).build()))
          .hasMessage(gone);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"--mirror=a", "--listen-metrics-urls=http://127.0.0.1:0"})
  void clients_are_told_to_retry_until_the_first_login_has_succeeded(String option) throws Exception {
    new PermissionWorld(member.channel, "secret").build();
    Path password = Files.writeString(temp.resolve("password"), "not yet");
    try (TestAgent agent = new TestAgent("--endpoints=" + member.url, "--user=keeper", "--password-file=" + password, option)) {
      String retry = "UNAVAILABLE: kvorum agent: the cluster has not accepted the agent's user and password yet";
      assertThatThrownBy(() -> get(agent.channel, "a")).hasMessageStartingWith(retry);
      assertThatThrownBy(() -> AgentTest.kv(agent.channel).range(RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("a")).setSerializable(true).build()))
          .hasMessageStartingWith(retry);
      assertThatThrownBy(() -> AgentTest.kv(agent.channel).put(PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("a")).build())).hasMessageStartingWith(retry);
      CompletableFuture<Object> watched = new CompletableFuture<>();
      WatchGrpc.newStub(agent.channel)
          .watch(
              Observers.of(
                  watched::complete,
                  failure -> watched.complete(failure.getMessage()),
                  () -> watched.complete("completed")))
          .onNext(WatchRequest.newBuilder().setCreateRequest(WatchCreateRequest.newBuilder().setKey(ByteString.copyFromUtf8("a"))).build());
      assertThat(watched.get(30, TimeUnit.SECONDS).toString()).startsWith(retry);

      Files.writeString(password, "keeper");
      get(agent.channel, "a");
    }
  }

  @Test
  void a_password_that_stays_wrong_gets_the_error_of_the_cluster() {
    AtomicLong nanos = new AtomicLong(-5);
    PendingLogin pending = new PendingLogin(() -> false, nanos::get);
    Status refusal = EtcdError.AUTHENTICATION_FAILED.status();
    Status denial = EtcdError.PERMISSION_DENIED.status();

    assertThat(pending.forClient(denial)).isSameAs(denial);
    assertThat(pending.forClient(refusal).getCode()).isEqualTo(Status.Code.UNAVAILABLE);
    assertThat(pending.forClient(denial).getCode()).isEqualTo(Status.Code.UNAVAILABLE);
    nanos.addAndGet(PendingLogin.ROLE_PATIENCE.toNanos());
    assertThat(pending.forClient(denial)).isSameAs(denial);
    nanos.addAndGet(PendingLogin.PATIENCE.toNanos());
    assertThat(pending.forClient(refusal)).isSameAs(refusal);
  }

  @Test
  void tokens_let_in_until_they_are_taken_away() throws Exception {
    Path file = Files.writeString(temp.resolve("tokens"), "first-token\n");
    try (TestAgent agent = new TestAgent("--endpoints=" + member.url, "--local-token-file=" + file)) {
      assertThatThrownBy(() -> get(agent.channel, "a")).hasMessage(NO_TOKEN);
      assertThatThrownBy(() -> get(with(agent.channel, "other"), "a")).hasMessage(BAD_TOKEN);
      AuthGrpc.AuthBlockingStub auth = AuthGrpc.newBlockingStub(agent.channel);
      assertThatThrownBy(() -> auth.authenticate(login("any", "other")))
          .hasMessage("INVALID_ARGUMENT: etcdserver: authentication failed, invalid user ID or password");
      AuthenticateResponse granted = auth.authenticate(login("any", "first-token"));
      get(with(agent.channel, granted.getToken()), "a");
      assertThat(http(agent, "/metrics", null)).isEqualTo(401);
      assertThat(http(agent, "/metrics", "Bearer first-token")).isEqualTo(200);
      assertThat(http(agent, "/v3/kv/range", null)).isEqualTo(400);
      assertThat(http(agent, "/v3/kv/range", "other")).isEqualTo(401);
      assertThat(http(agent, "/v3/kv/range", "first-token")).isEqualTo(200);

      try (PermissionWorld.Stream watch = new PermissionWorld.Stream(agent.channel, "first-token")) {
        watch.watch("a");
        assertThat(watch.next().getCreated()).isTrue();
        Files.writeString(file, "second-token\n");
        assertThat(watch.next().getCancelReason()).isEqualTo(BAD_TOKEN);
      }
      assertThatThrownBy(() -> get(with(agent.channel, "first-token"), "a")).hasMessage(BAD_TOKEN);
      get(with(agent.channel, "second-token"), "a");
    }
  }

  private static int http(TestAgent agent, String path, String authorization) throws Exception {
    HttpRequest.Builder request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + agent.port + path));
    if (path.startsWith("/v3")) {
      request.POST(HttpRequest.BodyPublishers.ofString("{\"key\":\"YQ==\"}"));
    }
    if (authorization != null) {
      request.header("Authorization", authorization);
    }
    return HttpClient.newHttpClient().send(request.build(), HttpResponse.BodyHandlers.ofString()).statusCode();
  }

  @Test
  @EnabledOnOs(value = OS.LINUX, disabledReason = "it needs /proc and epoll")
  void only_processes_of_the_named_users_come_in() throws Exception {
    try (TestAgent mine = new TestAgent("--endpoints=" + member.url, "--allowed-uids=" + uid());
        TestAgent anothers = new TestAgent("--endpoints=" + member.url, "--allowed-uids=" + (uid() + 1))) {
      get(mine.channel, "a");
      assertThat(http(mine, "/v3/kv/range", null)).isEqualTo(200);
      ThrowingCallable refused = () -> get(anothers.channel, "a");
      assertThatThrownBy(refused).hasMessage(NOT_MINE);
      assertThat(http(anothers, "/v3/kv/range", null)).isEqualTo(403);
      assertThat(http(anothers, "/metrics", null)).isEqualTo(403);
    }
  }

  @Test
  @EnabledOnOs(value = OS.LINUX, disabledReason = "it needs /proc and epoll")
  void a_unix_socket_knows_its_callers() throws Exception {
    for (boolean allowed : new boolean[] {true, false}) {
      Path socket = temp.resolve("agent" + allowed + ".sock");
      int admitted = allowed ? uid() : uid() + 1;
      try (TestAgent agent = new TestAgent("--endpoints=" + member.url, "--listen-client-urls=unix://" + socket, "--allowed-uids=" + admitted);
          EventLoops loops = EventLoops.single("test")) {
        assertThat(agent.port).isZero();
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(socket))).isEqualTo(allowed ? "rw-------" : "rw-rw-rw-");
        ManagedChannel channel =
            NettyChannelBuilder.forAddress(new DomainSocketAddress(socket.toString()))
                .eventLoopGroup(loops.group())
                .channelType(EpollDomainSocketChannel.class)
                .usePlaintext()
                .build();
        if (allowed) {
          get(channel, "a");
        } else {
          assertThatThrownBy(() -> get(channel, "a")).hasMessage(NOT_MINE);
        }
        channel.shutdownNow().awaitTermination(5, TimeUnit.SECONDS);
      }
    }
  }

  @Test
  @EnabledOnOs(value = OS.LINUX, disabledReason = "it needs /proc and epoll")
  void a_unix_socket_is_its_owners_alone_unless_others_are_named() throws Exception {
    Path socket = temp.resolve("agent.sock");
    try (TestAgent agent = new TestAgent("--endpoints=" + member.url, "--listen-client-urls=unix://" + socket)) {
      assertThat(agent.port).isZero();
      assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(socket))).isEqualTo("rw-------");
    }
  }
}
