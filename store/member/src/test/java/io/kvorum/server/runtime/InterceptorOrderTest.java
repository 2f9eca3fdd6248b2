package io.kvorum.server.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import io.kvorum.client.Headers;
import io.kvorum.protocol.etcdserverpb.AuthEnableRequest;
import io.kvorum.protocol.etcdserverpb.AuthGrpc;
import io.kvorum.protocol.etcdserverpb.AuthUserAddRequest;
import io.kvorum.protocol.etcdserverpb.AuthUserGrantRoleRequest;
import io.kvorum.protocol.etcdserverpb.AuthenticateRequest;
import io.kvorum.protocol.etcdserverpb.ClusterGrpc;
import io.kvorum.protocol.etcdserverpb.DefragmentRequest;
import io.kvorum.protocol.etcdserverpb.MaintenanceGrpc;
import io.kvorum.protocol.etcdserverpb.MemberAddRequest;
import io.kvorum.protocol.v1.LoadGrpc;
import io.kvorum.protocol.v1.TopRequest;
import io.kvorum.server.base.Await;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks what the order means for the clients of a real member with authentication. */
class InterceptorOrderTest {
  @TempDir Path temp;
  private LoneMember member;
  private Channel root;

  @BeforeEach
  void start() throws Exception {
    member =
        new LoneMember(
            temp.resolve("m0"), "--audit-log-path=" + temp.resolve("audit.log"), "--bcrypt-cost=4");
    member.awaitFeatureLevel();
    AuthGrpc.AuthBlockingStub auth = AuthGrpc.newBlockingStub(member.channel);
    auth.userAdd(AuthUserAddRequest.newBuilder().setName("root").setPassword("secret").build());
    auth.userGrantRole(
        AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("root").build());
    auth.authEnable(AuthEnableRequest.getDefaultInstance());
    AuthenticateRequest login =
        AuthenticateRequest.newBuilder().setName("root").setPassword("secret").build();
    root = with(Headers.TOKEN, auth.authenticate(login).getToken());
  }

  @AfterEach
  void stop() throws Exception {
    member.close();
  }

  @Test
  void aCallThatAuthenticationRefusesIsAuditedAndCountsAsLoad() throws Exception {
    assertThat(refusal(member.channel)).contains("user name is empty");

    Await.until(
        "the audit log has the call",
        () -> Files.readString(temp.resolve("audit.log")).contains("Maintenance/Defragment"));
    Await.until(
        "the load has the call",
        () ->
            LoadGrpc.newBlockingStub(root)
                .top(TopRequest.getDefaultInstance())
                .getMethodsList()
                .stream()
                .anyMatch(
                    row -> row.getMethod().contains("Defragment") && row.getErrorsPerSecond() > 0));
  }

  @Test
  void aMemberWithoutALeaderSaysSoBeforeItChecksCredentials() throws Exception {
    Channel anonymous = with(Headers.HAS_LEADER, "true");
    assertThat(refusal(anonymous)).contains("user name is empty");

    // The second member never starts, so the first one loses its majority.
    ClusterGrpc.newBlockingStub(root)
        .memberAdd(MemberAddRequest.newBuilder().addPeerURLs(LoneMember.freeUrl()).build());

    Await.until(
        "the member reports that it has no leader",
        () -> refusal(anonymous).contains("etcdserver: no leader"));
  }

  private Channel with(Metadata.Key<String> key, String value) {
    Metadata headers = new Metadata();
    headers.put(key, value);
    return ClientInterceptors.intercept(
        member.channel, MetadataUtils.newAttachHeadersInterceptor(headers));
  }

  /** Returns the error of a call that needs the role root. */
  private static String refusal(Channel channel) {
    return assertThatThrownBy(() ->
            MaintenanceGrpc.newBlockingStub(channel)
                .withDeadlineAfter(30, TimeUnit.SECONDS)
                .defragment(DefragmentRequest.getDefaultInstance()))
        .actual()
        .getMessage();
  }
}
