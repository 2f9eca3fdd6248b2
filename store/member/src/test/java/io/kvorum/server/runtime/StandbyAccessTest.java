package io.kvorum.server.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.grpc.Channel;
import io.kvorum.client.Connection;
import io.kvorum.client.Credentials;
import io.kvorum.client.Headers;
import io.kvorum.protocol.etcdserverpb.AuthEnableRequest;
import io.kvorum.protocol.etcdserverpb.AuthGrpc;
import io.kvorum.protocol.etcdserverpb.AuthRoleAddRequest;
import io.kvorum.protocol.etcdserverpb.AuthRoleListRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserAddRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserGrantRoleRequest;
import io.kvorum.protocol.etcdserverpb.ClusterGrpc;
import io.kvorum.protocol.etcdserverpb.LeaseGrpc;
import io.kvorum.protocol.etcdserverpb.LeaseLeasesRequest;
import io.kvorum.protocol.etcdserverpb.MemberAddRequest;
import io.kvorum.protocol.v1.PromoteRequest;
import io.kvorum.protocol.v1.PromoteResponse;
import io.kvorum.protocol.v1.StandbyGrpc;
import io.kvorum.protocol.v1.StandbyStatus;
import io.kvorum.protocol.v1.StandbyStatusRequest;
import io.kvorum.server.base.Await;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A standby of a protected cluster is protected before it has that cluster's users. */
@Tag("integration")
class StandbyAccessTest {
  private static final String PASSWORD = "of the source";
  private static final String ANONYMOUS = "user name is empty";

  @TempDir Path temp;

  private LoneMember standbyOf(String url) throws Exception {
    return LoneMember.starting(
        temp.resolve("standby"),
        "--standby-of=" + url,
        "--standby-user=root",
        "--standby-password-file=" + Files.writeString(temp.resolve("password"), PASSWORD));
  }

  private static StandbyStatus status(Channel channel) {
    return StandbyGrpc.newBlockingStub(channel)
        .withWaitForReady()
        .status(StandbyStatusRequest.getDefaultInstance())
        .getStatus();
  }

  private static Connection root(LoneMember member, String password) {
    return new Connection(
        member.channel, new Credentials.User("root", () -> password), Duration.ofSeconds(30));
  }

  private static int addLearner(Channel channel) {
    return ClusterGrpc.newBlockingStub(channel)
        .memberAdd(
            MemberAddRequest.newBuilder()
                .addPeerURLs(LoneMember.freeUrl())
                .setIsLearner(true)
                .build())
        .getMembersCount();
  }

  private static void assertClosed(LoneMember standby) {
    assertThat(status(standby.channel).getHasData()).isFalse();
    assertThatThrownBy(() -> addLearner(standby.channel)).hasMessageContaining(ANONYMOUS);
    assertThatThrownBy(() -> root(standby, "wrong").call(StandbyAccessTest::addLearner))
        .hasMessageContaining(ANONYMOUS);
    assertThatThrownBy(() -> addLearner(Headers.withToken(standby.channel, "wrong")))
        .hasMessageContaining("invalid auth token");
    assertThatThrownBy(() ->
            LeaseGrpc.newBlockingStub(standby.channel)
                .leaseLeases(LeaseLeasesRequest.getDefaultInstance()))
        .hasMessageContaining("UNAVAILABLE");
  }

  private static void enableAuth(LoneMember source) {
    var auth = AuthGrpc.newBlockingStub(source.channel);
    auth.userAdd(AuthUserAddRequest.newBuilder().setName("root").setPassword(PASSWORD).build());
    auth.userGrantRole(
        AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("root").build());
    auth.authEnable(AuthEnableRequest.getDefaultInstance());
  }

  @Test
  void withoutCredentialsItClosesOnceTheSourceHasAskedForThem() throws Exception {
    try (LoneMember source = new LoneMember(temp.resolve("source"), "--bcrypt-cost=4")) {
      enableAuth(source);
      try (LoneMember standby =
          LoneMember.starting(temp.resolve("standby"), "--standby-of=" + source.url)) {
        Await.until(
            "the source refuses", () -> status(standby.channel).toString().contains(ANONYMOUS));
        assertClosed(standby);
      }
    }
  }

  @Test
  void onlyTheSourcesLoginAdministersItBeforeAndAfterTheFirstSeed() throws Exception {
    try (LoneMember source = new LoneMember(temp.resolve("source"), "--bcrypt-cost=4");
        SilentProxy link = new SilentProxy(URI.create(source.url).getPort())) {
      enableAuth(source);
      link.hold();
      String url = "http://127.0.0.1:" + link.port();
      try (LoneMember standby = standbyOf(url)) {
        assertClosed(standby);
      }
      try (LoneMember standby = standbyOf(url)) {
        assertClosed(standby);
        Connection root = root(standby, PASSWORD);
        assertThat(roles(root)).isEmpty();

        link.release();
        Await.until("the first seed ends", () -> root.call(StandbyAccessTest::status).getHasData());
        assertThatThrownBy(() -> addLearner(standby.channel)).hasMessageContaining(ANONYMOUS);
        root(source, PASSWORD)
            .call(channel ->
                AuthGrpc.newBlockingStub(channel)
                    .roleAdd(AuthRoleAddRequest.newBuilder().setName("later").build()));
        Await.until("a later role is copied", () -> roles(root).contains("later"));
        PromoteResponse promoted =
            root.call(channel ->
                StandbyGrpc.newBlockingStub(channel).promote(PromoteRequest.getDefaultInstance()));
        assertThat(promoted.getStatus().getState()).isEqualTo(StandbyStatus.State.PROMOTED);
      }
    }
  }

  private static List<String> roles(Connection root) {
    return root.call(channel ->
            AuthGrpc.newBlockingStub(channel).roleList(AuthRoleListRequest.getDefaultInstance()))
        .getRolesList();
  }

  @Test
  void itGrowsWithoutItsSourceAndLimitsFailedLogins() throws Exception {
    try (LoneMember standby = standbyOf(LoneMember.freeUrl())) {
      assertClosed(standby);
      assertThat(root(standby, PASSWORD).call(StandbyAccessTest::addLearner).intValue())
          .isEqualTo(2);
      Channel wrong = Headers.withToken(standby.channel, "wrong");
      assertThat(
              Stream.generate(() -> catchThrowable(() -> addLearner(wrong)))
                  .limit(500)
                  .anyMatch(refusal -> refusal.getMessage().contains("too many requests")))
          .isTrue();
    }
  }
}
