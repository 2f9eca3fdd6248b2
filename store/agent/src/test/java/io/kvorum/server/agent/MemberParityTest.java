package io.kvorum.server.agent;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Channel;
import io.grpc.reflection.v1.ServerReflectionGrpc;
import io.grpc.reflection.v1.ServerReflectionRequest;
import io.kvorum.client.Calls;
import io.kvorum.client.Headers;
import io.kvorum.protocol.etcdserverpb.AuthGrpc;
import io.kvorum.protocol.etcdserverpb.AuthenticateRequest;
import io.kvorum.protocol.etcdserverpb.ClusterGrpc;
import io.kvorum.protocol.etcdserverpb.Member;
import io.kvorum.protocol.etcdserverpb.MemberAddRequest;
import io.kvorum.protocol.etcdserverpb.MemberListRequest;
import io.kvorum.protocol.v1.UsageGrpc;
import io.kvorum.protocol.v1.UsageRequest;
import io.kvorum.server.base.Await;
import io.kvorum.server.runtime.LoneMember;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.assertj.core.util.introspection.FieldSupport;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What works on a member works through an agent. */
class MemberParityTest {
  @TempDir static Path temp;
  private static LoneMember member;
  private static int memberPort;
  private static TestAgent agent;
  private static Channel admitted;

  @BeforeAll
  static void start() throws Exception {
    member = new LoneMember(temp.resolve("member"), "--strict-reconfig-check=false");
    memberPort = URI.create(member.url).getPort();
    Path tokens = Files.writeString(temp.resolve("tokens"), "token");
    agent = new TestAgent("--endpoints=" + member.url, "--local-token-file=" + tokens);
    admitted = Headers.withToken(agent.channel, "token");
  }

  @AfterAll
  static void stop() throws Exception {
    agent.close();
    member.close();
  }

  /** Every method that a port serves has this series from the start. */
  private static List<String> methods(int port) throws Exception {
    return TestAgent.get(port, "/metrics", "token")
        .body()
        .lines()
        .filter(line -> line.startsWith("grpc_server_started_total"))
        .map(line -> line.substring(0, line.indexOf('}')))
        .toList();
  }

  @Test
  void bothServeTheSameMethods() throws Exception {
    assertThat(methods(agent.port)).isNotEmpty().hasSameElementsAs(methods(memberPort));
  }

  private static List<String> paths(Object owner, String routes) {
    return Stream.of(".exact", ".prefixes")
        .map(table ->
            (Map<?, ?>) FieldSupport.EXTRACTION.fieldValue(routes + table, Map.class, owner))
        .flatMap(table -> table.keySet().stream().map(Object::toString))
        .toList();
  }

  @Test
  void routesDifferOnlyInConsensusAndDiscovery() {
    List<String> ofMember = paths(member, "server.ports.all");
    List<String> ofAgent = paths(agent, "agent.ports.all");
    assertThat(ofMember)
        .filteredOn(path -> !ofAgent.contains(path))
        .containsOnly("/debug/vars", "/livez/progress", "/readyz/progress");
    assertThat(ofAgent)
        .filteredOn(path -> !ofMember.contains(path))
        .containsOnly("/prometheus/targets");
  }

  @Test
  void theVersionIsThatOfAMemberAndNeedsNoToken() throws Exception {
    Await.until(
        "the cluster has a version",
        () -> !TestAgent.get(memberPort, "/version", "").body().contains("not_decided"));
    assertThat(TestAgent.get(agent.port, "/version", "").body())
        .isEqualTo(TestAgent.get(memberPort, "/version", "").body());
  }

  @Test
  void kvorumsServicesNeedTheLocalToken() {
    UsageRequest request = UsageRequest.getDefaultInstance();
    assertThat(UsageGrpc.newBlockingStub(admitted).tree(request).hasHeader()).isTrue();
    assertThatThrownBy(() -> UsageGrpc.newBlockingStub(agent.channel).tree(request))
        .hasMessageContaining("user name is empty");
  }

  @Test
  void dataThatLooksLikeAHeaderIsNoRevision() throws Exception {
    // The response repeats the host in its first field. As a header, it would have revision 100.
    var request = ServerReflectionRequest.newBuilder().setHost("\030d").setListServices("").build();
    var response =
        Calls.unary(
            admitted,
            ServerReflectionGrpc.getServerReflectionInfoMethod(),
            request,
            TimeUnit.SECONDS.toNanos(30));
    assertThat(response.get().getListServicesResponse().toString()).contains("etcdserverpb.KV");
    var login = AuthenticateRequest.newBuilder().setPassword("token").build();
    assertThat(AuthGrpc.newBlockingStub(admitted).authenticate(login).getHeader().getRevision())
        .isLessThan(100);
    assertThat(TestAgent.get(agent.port, "/metrics", "token").body())
        .containsPattern("upstream_revision [01]\n");
  }

  private static List<Member> members(Channel channel) {
    return ClusterGrpc.newBlockingStub(channel)
        .memberList(MemberListRequest.getDefaultInstance())
        .getMembersList();
  }

  @Test
  void advertisingChangesOnlyTheClientUrls() throws Exception {
    Await.until(
        "the member has published its URL",
        () -> members(member.channel).getFirst().getClientURLsCount() > 0);
    try (TestAgent advertising =
            new TestAgent("--endpoints=" + member.url, "--advertise-client-url=localhost:9");
        HttpClient http = HttpClient.newHttpClient()) {
      ClusterGrpc.newBlockingStub(advertising.channel)
          .memberAdd(
              MemberAddRequest.newBuilder()
                  .addPeerURLs(LoneMember.freeUrl())
                  .setIsLearner(true)
                  .build());
      List<Member> real = members(member.channel);
      assertThat(members(admitted)).isEqualTo(real);
      assertThat(members(Headers.withMemberUrls(advertising.channel))).isEqualTo(real);
      assertThat(members(advertising.channel))
          .hasToString(real.toString().replace(member.url, "http://localhost:9"));
      URI list = URI.create("http://127.0.0.1:" + advertising.port + "/v3/cluster/member/list");
      var post = HttpRequest.newBuilder(list).POST(HttpRequest.BodyPublishers.ofString("{}"));
      assertThat(http.send(post.build(), HttpResponse.BodyHandlers.ofString()).body())
          .contains("http://localhost:9")
          .doesNotContain(member.url);
    }
  }
}
